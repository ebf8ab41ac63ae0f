package state

import (
	"fmt"
	"io"
	"maps"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	apilabels "k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// A stripped release names the same class as the original, and has no other values.
func TestStripRelease_KeepsNamedClass(t *testing.T) {
	for name, values := range map[string]any{
		"named":       map[string]any{"affinityClass": "dc1", "password": "x"},
		"none":        map[string]any{"password": "x"},
		"null":        map[string]any{"affinityClass": nil},
		"a number":    map[string]any{"affinityClass": int64(7)},
		"an object":   map[string]any{"affinityClass": map[string]any{"password": "x"}},
		"too long":    map[string]any{"affinityClass": strings.Repeat("x", 300)},
		"no object":   "x",
		"no values":   nil,
		"of a Tenant": map[string]any{"affinityClass": "dc1", "allowedAffinityClasses": []any{"dc1"}},
	} {
		for _, tenants := range []TenantSource{FromTenants, FromReleases} {
			whole := childOf("tenant-a", "", "")
			whole.SetLabels(map[string]string{lineage.LabelApplicationKind: "Tenant", lineage.LabelApplicationName: "a"})
			whole.Object["spec"] = map[string]any{"values": values}
			want := toLineage(whole).Release.Class
			for range 2 { // stripping is idempotent
				stripRelease(Options{Tenants: tenants}, whole)
				if got := toLineage(whole).Release.Class; got != want {
					t.Errorf("%s: names %q, cut %q", name, want, got)
				}
			}
			text, err := whole.MarshalJSON()
			if err != nil || strings.Contains(string(text), "password") {
				t.Errorf("%s: the cut leaves %s, %v", name, text, err)
			}
		}
	}
}

// An update that only adds labels, annotations or owners is not reviewed, so nothing else limits
// them.
func TestStripRelease_BoundsMetadata(t *testing.T) {
	labels, annotations := map[string]string{policy.ClassLabel: "dc1", lineage.LabelFluxName: "above"}, map[string]string{}
	for _, key := range []string{policy.ClassAnnotation, policy.SourceAnnotation, policy.PreviousAnnotation, policy.ResolveAnnotation,
		delivery.FormAnnotation, delivery.ValuesAnnotation, delivery.RecordAnnotation, delivery.InjectAnnotation} {
		annotations[key] = "read"
	}
	many, owners := map[string]string{}, []metav1.OwnerReference{{Name: strings.Repeat("long", 1<<18)}}
	for i := range 10_000 {
		many[fmt.Sprint("affinity.cozystack.io/", i)] = ""
		owners = append(owners, metav1.OwnerReference{Name: fmt.Sprint(i), Controller: new(i == 5000)})
	}
	release := &unstructured.Unstructured{}
	release.SetLabels(apilabels.Merge(many, labels))
	release.SetAnnotations(apilabels.Merge(many, annotations))
	release.SetOwnerReferences(owners)
	Lookup(HelmRelease).Strip(Options{}, release)
	if text, err := release.MarshalJSON(); err != nil || len(text) > 4<<10 {
		t.Fatalf("%d bytes are kept: %v", len(text), err)
	}
	if !maps.Equal(release.GetLabels(), labels) || !maps.Equal(release.GetAnnotations(), annotations) || metav1.GetControllerOf(release) == nil {
		t.Errorf("a field that is read was stripped: %v", release)
	}
}

func TestStripRelease_AgreesWithReleaseShape(t *testing.T) {
	const release = `{"apiVersion":"helm.toolkit.fluxcd.io/v2","kind":"HelmRelease","metadata":{"name":"tenant-a","namespace":"tenant-root","uid":"u",
		"resourceVersion":"7","generation":3,"deletionTimestamp":"2026-01-01T00:00:00Z","managedFields":[{"fieldsV1":{"unread":{}}}],
		"labels":{"unread":"","apps.cozystack.io/application.kind":"Tenant","apps.cozystack.io/application.name":"a"},
		"annotations":{"affinity.cozystack.io/class":"dc1"},"ownerReferences":[{"apiVersion":"v1","kind":"K","name":"n","uid":"o","controller":true}]},
		"status":{"observedGeneration":2,"conditions":[{"type":"Ready","status":"False","message":"additional properties '_scheduling' not allowed"}]},"spec":{%s}}`
	cut := func(text []byte) map[string]any {
		object := &unstructured.Unstructured{}
		if err := object.UnmarshalJSON(text); err != nil {
			t.Fatal(err)
		}
		stripRelease(Options{Tenants: FromReleases}, object)
		return object.Object
	}
	for _, spec := range []string{
		`"targetNamespace":"x","kubeConfig":{"unread":1},"chart":{"spec":{"chart":"c"}},"values":["unread"]`,
		`"chartRef":{"name":"r"},"valuesFrom":[{"kind":"Secret","targetPath":"x"},{"kind":"ConfigMap","name":"unread"}],"values":null`,
		`"values":{"unread":[{}],"affinityClass":"dc1","_scheduling":{"unread":1},"allowedAffinityClasses":["dc1",7],"defaultAffinityClass":"dc1"}`,
		`"values":{"affinityClass":["unread"],"allowedAffinityClasses":[` + strings.Repeat(`"a",`, 1000) + `"unread"]}`,
	} {
		whole := fmt.Sprintf(release, spec)
		shaped, err := io.ReadAll(ReleaseShape().Of(io.NopCloser(strings.NewReader(whole))))
		if diff := cmp.Diff(cut([]byte(whole)), cut(shaped)); diff != "" || err != nil || strings.Contains(string(shaped), "unread") {
			t.Errorf("%.2000s, %v; whole (-), by its shape (+):\n%s", shaped, err, diff)
		}
	}
}

func TestStripRelease_KeepsChartOfInlineOCIRepository(t *testing.T) {
	template := map[string]any{"kind": "OCIRepository", "spec": map[string]any{"url": "oci://example.com/charts/redis"}}
	object := &unstructured.Unstructured{Object: map[string]any{"spec": map[string]any{"chart": template}}}

	stripRelease(Options{}, object)

	if got := lineage.FromRelease(object, object.Object).Release.Chart; got != "redis" {
		t.Errorf("got the chart %q, want redis", got)
	}
}
