package tasks_test

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	jsonpatch "github.com/evanphx/json-patch/v5"
	"github.com/spf13/pflag"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

const veleroAccount = "system:serviceaccount:velero:velero"

// restoreOrder has the resources that the test uses, in Velero's default order. That is alphabetical after services.
var restoreOrder = []string{
	"namespaces", "storageclasses", "persistentvolumeclaims", "serviceaccounts", "secrets", "configmaps", "pods", "replicasets.apps", "services",
	"affinityclasses.cozystack.io", "affinityexemptions.cozystack.io", "clusters.postgresql.cnpg.io", "controllerrevisions.apps",
	"deployments.apps", "helmreleases.helm.toolkit.fluxcd.io", "jobs.batch", "mutatingwebhookconfigurations", "statefulsets.apps",
	"tenants.apps.cozystack.io", "validatingadmissionpolicies", "validatingadmissionpolicybindings", "validatingwebhookconfigurations",
}

// veleroStandIn stands in for the velero commands of a page. Like Velero, it creates each object once, without its
// owners and its status, and skips those that exist. It moves no volume data.
type veleroStandIn struct {
	backup   map[string][]unstructured.Unstructured // by resource
	rejected []error                                // in the last restore
}

// run carries out a velero command on the cluster of the shell.
func (v *veleroStandIn) run(s clusterShell, command string) {
	s.t.Helper()
	flags := pflag.NewFlagSet("velero", pflag.ContinueOnError)
	resources := flags.StringSlice("include-resources", restoreOrder, "")
	excluded := flags.StringSlice("exclude-namespaces", nil, "")
	modifiers := flags.String("resource-modifier-configmap", "", "")
	withClusterResources := flags.Bool("include-cluster-resources", false, "")
	flags.Bool("default-volumes-to-fs-backup", false, "")
	flags.String("from-backup", "", "")
	flags.Bool("wait", false, "")
	objects.Must(s.t, flags.Parse(strings.Fields(strings.ReplaceAll(command, "\\\n", " "))))

	switch flags.Arg(1) + " " + flags.Arg(2) {
	case "backup create":
		v.backUp(s, *withClusterResources)
	case "restore create":
		isIncluded := func(resource string, object unstructured.Unstructured) bool {
			if isClusterResource(object) && len(*excluded) > 0 && !*withClusterResources {
				return false // any filter on namespaces has this effect
			}
			return slices.Contains(*resources, resource) && !slices.Contains(*excluded, cmp.Or(object.GetNamespace(), object.GetName()))
		}
		v.restore(s, isIncluded, readModifiers(s, *modifiers))
	default:
		s.t.Fatalf("the stand-in for Velero cannot run %s", command)
	}
}

func (v *veleroStandIn) backUp(s clusterShell, withClusterResources bool) {
	v.backup = map[string][]unstructured.Unstructured{}
	for _, resource := range restoreOrder {
		s.succeed("kubectl get -A -o json --show-managed-fields " + resource + " >backup.json")
		text, err := os.ReadFile(s.dir + "/backup.json")
		objects.Must(s.t, err)

		var list unstructured.UnstructuredList
		objects.Must(s.t, list.UnmarshalJSON(text))
		v.backup[resource] = slices.DeleteFunc(list.Items, func(object unstructured.Unstructured) bool {
			isExcluded := object.GetLabels()["velero.io/exclude-from-backup"] == "true"
			return isExcluded || hasFinished(object) || isClusterResource(object) && !withClusterResources
		})
	}
}

func isClusterResource(object unstructured.Unstructured) bool {
	return object.GetNamespace() == "" && object.GetKind() != "Namespace"
}

// hasFinished reports whether an object is a completed Pod or Job, which Velero does not restore.
func hasFinished(object unstructured.Unstructured) bool {
	status, _ := object.Object["status"].(map[string]any)
	return status["phase"] == string(corev1.PodSucceeded) || status["completionTime"] != nil
}

func (v *veleroStandIn) restore(s clusterShell, isIncluded func(string, unstructured.Unstructured) bool, modifiers []modifier) {
	config, err := s.server.ControlPlane.ConfigFor(veleroAccount)
	objects.Must(s.t, err)
	velero, err := client.New(config, client.Options{})
	objects.Must(s.t, err)

	v.rejected = nil
	for _, resource := range restoreOrder {
		for _, saved := range v.backup[resource] {
			if !isIncluded(resource, saved) {
				continue
			}

			object := prepareForRestore(&saved)
			for _, m := range modifiers {
				m.apply(s.t, resource, object)
			}
			if err := client.IgnoreAlreadyExists(velero.Create(s.t.Context(), object)); err != nil {
				v.rejected = append(v.rejected, fmt.Errorf("%s %s: %w", resource, client.ObjectKeyFromObject(object), err))
			}
		}
	}
}

// restoredLabel tells the objects that Velero has created from their replacements.
const restoredLabel = "velero.io/restore-name"

// prepareForRestore returns a saved object without the fields that Velero removes.
func prepareForRestore(saved *unstructured.Unstructured) *unstructured.Unstructured {
	object := saved.DeepCopy()
	remove := func(parent string, names ...string) {
		for _, name := range names {
			unstructured.RemoveNestedField(object.Object, append(strings.Fields(parent), name)...)
		}
	}

	remove("", "status")
	remove("metadata", "generateName", "uid", "resourceVersion", "generation", "creationTimestamp", "ownerReferences")
	switch object.GetKind() {
	case "Pod":
		remove("spec", "nodeName", "priority")
	case "Service":
		if address, _, _ := unstructured.NestedString(object.Object, "spec", "clusterIP"); address != corev1.ClusterIPNone {
			remove("spec", "clusterIP", "clusterIPs")
		}
	case "PersistentVolumeClaim": // a file-system restore fills a new volume
		remove("spec", "volumeName")
		remove("metadata", "annotations")
	case "Job":
		for _, parent := range []string{"metadata labels", "spec selector matchLabels", "spec template metadata labels"} {
			remove(parent, "controller-uid", "batch.kubernetes.io/controller-uid")
		}
	}

	object.SetLabels(labels.Merge(object.GetLabels(), labels.Set{restoredLabel: "nightly"}))
	return object
}

// modifier is the part of Velero's resource modifier rules that the manual uses.
type modifier struct {
	Conditions struct {
		GroupResource string
		Namespaces    []string
		Matches       []struct{ Path, Value string }
	}
	MergePatches []struct{ PatchData string }
}

func readModifiers(s clusterShell, configMap string) []modifier {
	if configMap == "" {
		return nil
	}
	var file struct {
		Version               string
		ResourceModifierRules []modifier
	}
	text := s.succeed("kubectl get configmap -n velero -o 'jsonpath={.data.*}' " + configMap)
	objects.Must(s.t, yaml.UnmarshalStrict([]byte(text), &file))
	return file.ResourceModifierRules
}

func (m *modifier) apply(t *testing.T, resource string, object *unstructured.Unstructured) {
	if resource != m.Conditions.GroupResource || !slices.Contains(m.Conditions.Namespaces, object.GetNamespace()) {
		return
	}
	for _, match := range m.Conditions.Matches {
		if value, _, _ := unstructured.NestedString(object.Object, strings.Split(match.Path, "/")[1:]...); value != match.Value {
			return
		}
	}

	text, err := object.MarshalJSON()
	objects.Must(t, err)
	for _, patch := range m.MergePatches {
		text, err = jsonpatch.MergePatch(text, []byte(patch.PatchData))
		objects.Must(t, err)
	}
	objects.Must(t, object.UnmarshalJSON(text))
}
