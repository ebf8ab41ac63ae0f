package inventory

import (
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan/owners"
)

// The kinds of the built-in workloads.
var (
	Deployment  = schema.GroupKind{Group: "apps", Kind: "Deployment"}
	ReplicaSet  = schema.GroupKind{Group: "apps", Kind: "ReplicaSet"}
	StatefulSet = schema.GroupKind{Group: "apps", Kind: "StatefulSet"}
	DaemonSet   = schema.GroupKind{Group: "apps", Kind: "DaemonSet"}
	CronJob     = schema.GroupKind{Group: "batch", Kind: "CronJob"}
	Job         = schema.GroupKind{Group: "batch", Kind: "Job"}
)

// Object identifies an evaluated object.
type Object struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	Namespace  string `json:"namespace"`
	Name       string `json:"name"`
}

// ObjectOf returns the identity of a document's object.
func ObjectOf(document *manifest.Document) Object {
	object := document.Object
	return Object{document.APIVersion, object.Kind, object.Namespace, document.DisplayName()}
}

// KeyOf identifies an object in any version.
func KeyOf(o Object) owners.Key {
	return owners.Key{GroupKind: schema.FromAPIVersionAndKind(o.APIVersion, o.Kind).GroupKind(), Namespace: o.Namespace, Name: o.Name}
}

// PodObject returns the identity of a Pod.
func PodObject(namespace, name string) Object { return Object{"v1", state.Pod.Kind, namespace, name} }
