package e2e_test

import (
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// release describes the HelmRelease of an application of kind Bucket.apps.cozystack.io.
type release struct {
	namespace, name string
	class           string // empty for no class
}

// object returns the HelmRelease as a tenant would write it. No chart is rendered: the tests create
// the workloads themselves, with the labels that Flux would set.
func (r release) object() *unstructured.Unstructured {
	object := objects.Release(r.namespace, r.name, map[string]any{
		"interval": "5m", "chartRef": map[string]any{"kind": "HelmChart", "name": "bucket"},
	})
	labels := r.applicationLabels()
	if r.class != "" {
		labels[policy.ClassLabel] = r.class
	}
	object.SetLabels(labels)
	return object
}

// applicationLabels returns the labels that link the release to its application.
func (r release) applicationLabels() map[string]string {
	return map[string]string{
		lineage.LabelApplicationGroup: "apps.cozystack.io",
		lineage.LabelApplicationKind:  "Bucket",
		lineage.LabelApplicationName:  r.name,
	}
}

// fluxLabels returns the labels that Flux sets on the objects that the release deploys.
func (r release) fluxLabels() map[string]string {
	return map[string]string{lineage.LabelFluxName: r.name, lineage.LabelFluxNamespace: r.namespace}
}

// derivedLabels returns the labels that the webhook sets on the release's Pods.
func (r release) derivedLabels() map[string]string {
	labels := r.applicationLabels()
	labels[policy.ClassLabel] = r.class
	return labels
}

// deploy creates the release and returns a builder for a workload of the same name.
func deploy(t testing.TB, r release) workload {
	t.Helper()
	create(t, r.object())
	return workload{release: r, name: r.name}
}
