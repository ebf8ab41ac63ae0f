package workload

import (
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"
)

// This file lists the built-in Kubernetes workload kinds that contain Pod templates.

// Resource describes a built-in workload kind.
type Resource struct {
	schema.GroupVersionKind
	Plural       string // the resource name in API paths, such as deployments
	TemplatePath string // the path of the Pod template, such as spec.template
}

var builtIn = []Resource{
	{schema.GroupVersionKind{Version: "v1", Kind: "ReplicationController"}, "replicationcontrollers", "spec.template"},
	{schema.GroupVersionKind{Group: "apps", Version: "v1", Kind: "Deployment"}, "deployments", "spec.template"},
	{schema.GroupVersionKind{Group: "apps", Version: "v1", Kind: "StatefulSet"}, "statefulsets", "spec.template"},
	{schema.GroupVersionKind{Group: "apps", Version: "v1", Kind: "DaemonSet"}, "daemonsets", "spec.template"},
	{schema.GroupVersionKind{Group: "apps", Version: "v1", Kind: "ReplicaSet"}, "replicasets", "spec.template"},
	{schema.GroupVersionKind{Group: "batch", Version: "v1", Kind: "Job"}, "jobs", "spec.template"},
	{schema.GroupVersionKind{Group: "batch", Version: "v1", Kind: "CronJob"}, "cronjobs", "spec.jobTemplate.spec.template"},
}

// BuiltIn returns the Kubernetes kinds whose controllers create Pods from a template, in a
// fixed order. PodTemplate is not among them, because no controller creates Pods from it.
func BuiltIn() []Resource { return slices.Clone(builtIn) }

// BuiltInKinds returns the group and kind of each element of [BuiltIn].
func BuiltInKinds() []schema.GroupKind {
	kinds := make([]schema.GroupKind, len(builtIn))
	for i, resource := range builtIn {
		kinds[i] = resource.GroupKind()
	}
	return kinds
}

// templatePaths maps each built-in workload kind, and PodTemplate, to the path of its Pod template.
var templatePaths = func() map[schema.GroupKind]string {
	paths := map[schema.GroupKind]string{{Kind: "PodTemplate"}: "template"}
	for _, resource := range builtIn {
		paths[resource.GroupKind()] = resource.TemplatePath
	}
	return paths
}()

// Path returns the path of a kind's Pod template, such as spec.template. It returns "" if
// the kind is neither a built-in workload nor PodTemplate.
func Path(kind schema.GroupKind) string { return templatePaths[kind] }
