package envtest

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// tableRow is tableRowAt for a cluster-scoped object of the group cozystack.io.
func tableRow(t *testing.T, resource, name string) map[string]any {
	t.Helper()
	return tableRowAt(t, "/apis/cozystack.io/v1alpha1/"+resource+"/"+name)
}

// tableRowAt returns the columns that kubectl get shows for an object, except Age. The API server
// builds the table.
func tableRowAt(t *testing.T, path string) map[string]any {
	t.Helper()
	tables := rest.CopyConfig(config)
	tables.APIPath, tables.GroupVersion = "/apis", &v1alpha1.GroupVersion
	tables.NegotiatedSerializer = scheme.Codecs.WithoutConversion()
	reader, err := rest.RESTClientFor(tables)
	if err != nil {
		t.Fatal(err)
	}
	var table metav1.Table
	err = reader.Get().AbsPath(path).
		SetHeader("Accept", "application/json;as=Table;v=v1;g=meta.k8s.io").Do(t.Context()).Into(&table)
	if err != nil {
		t.Fatal(err)
	}
	cells := map[string]any{}
	for i, column := range table.ColumnDefinitions {
		if column.Priority == 0 {
			cells[column.Name] = table.Rows[0].Cells[i]
		}
	}
	delete(cells, "Age")
	return cells
}

// createWithStatus creates an object until the test ends, calls status to fill in its status, and
// writes that.
func createWithStatus(t *testing.T, o client.Object, status func()) {
	t.Helper()
	c := adminClient(t)
	createForTest(t, c, o)
	status()
	if err := c.Status().Update(t.Context(), o); err != nil {
		t.Fatal(err)
	}
}

func TestPrinterColumns_Class(t *testing.T) {
	pairsOnly := objects.Class("columns-pairs", map[string]string{"zone": "dc1"})
	pairsOnly.Annotations = map[string]string{policy.IsDefaultClassAnnotation: "true"}
	pairsOnly.Spec.Exclusive = &v1alpha1.Exclusive{Taints: []v1alpha1.ExclusiveTaint{{Key: "dedicated", Effect: "NoSchedule"}}}
	createWithStatus(t, pairsOnly, func() {
		pairsOnly.Status = v1alpha1.AffinityClassStatus{Nodes: v1alpha1.NodeCounts{Matching: 3, Ready: 2}, Releases: 4, Tenants: 1, Selector: pairsOnly.Spec.Text()}
	})
	termsOnly := classWithTerms(term(newRequirement("zone", "In", "dc1", "dc2")))
	termsOnly.Name = "columns-terms"
	createWithStatus(t, termsOnly, func() {
		termsOnly.Status.Selector = termsOnly.Spec.Text()
		termsOnly.Status.Conditions = []metav1.Condition{{Type: v1alpha1.ClassReady, Status: "False", Reason: "NoNodes", LastTransitionTime: metav1.Now()}}
	})
	want := map[string]any{"Name": "columns-pairs", "Selector": "zone=dc1", "Nodes": int64(3), "Releases": int64(4), "Default": "true", "Reserved": "dedicated"}
	if diff := cmp.Diff(want, tableRow(t, "affinityclasses", "columns-pairs")); diff != "" {
		t.Errorf("columns of a reserved default class (-want +got):\n%s", diff)
	}
	want = map[string]any{
		"Name":     "columns-terms",
		"Selector": "(zone in (dc1,dc2))",
		"Nodes":    int64(0), "Releases": int64(0), "Default": nil, "Reserved": nil,
	}
	if diff := cmp.Diff(want, tableRow(t, "affinityclasses", "columns-terms")); diff != "" {
		t.Errorf("columns of a class with only terms and no nodes (-want +got):\n%s", diff)
	}
}

func TestPrinterColumns_Exemption(t *testing.T) {
	exemption := newExemption("system:serviceaccount:cdi:*")
	exemption.Name = "columns"
	expires := metav1.NewTime(time.Date(2100, 1, 2, 3, 4, 5, 0, time.UTC))
	exemption.Spec.Expires = &expires
	createWithStatus(t, exemption, func() {
		exemption.Status.Conditions = []metav1.Condition{{Type: v1alpha1.ExemptionActive, Status: "True", Reason: "InForce", LastTransitionTime: metav1.Now()}}
	})
	want := map[string]any{"Name": "columns", "Creator": `["system:serviceaccount:cdi:*"]`, "Reason": "imports disks", "Expires": "2100-01-02T03:04:05Z"}
	if diff := cmp.Diff(want, tableRow(t, "affinityexemptions", "columns")); diff != "" {
		t.Errorf("columns (-want +got):\n%s", diff)
	}
}

func TestClassStatus_IsASubresource(t *testing.T) {
	class := objects.Class("apart", map[string]string{"zone": "dc1"})
	createWithStatus(t, class, func() { class.Status.Releases, class.Spec.Description = 4, "by the way" })
	if class.Status.Releases != 4 || class.Spec.Description != "" {
		t.Errorf("a write of status gave %d releases and the description %q", class.Status.Releases, class.Spec.Description)
	}
	class.Status.Releases, class.Spec.Description = 5, "on purpose"
	if err := adminClient(t).Update(t.Context(), class); err != nil {
		t.Fatal(err)
	}
	if class.Status.Releases != 4 || class.Spec.Description != "on purpose" {
		t.Errorf("a write of the object gave %d releases and the description %q", class.Status.Releases, class.Spec.Description)
	}
}
