package cases_test

import (
	"encoding/json"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/test/framework/harness/fixed"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/webhook/review"
)

// noticedBy lists, for each field of a class, the code that must notice if the field is removed. That code still
// compiles if it omits a new field. A field that changes Pods needs "patch", which is the server's patch of a new Pod.
// See "Add a field to a class" in CONTRIBUTING.md.
var noticedBy = map[string]string{
	"NodeSelector":               "Compile classes impact patch",
	"NodeSelectorTerms":          "Compile classes impact patch",
	"Tolerations":                "Compile impact patch",
	"PreferredNodeSelectorTerms": "Compile classes impact patch",
	"TopologySpread":             "Compile classes impact patch",
	"Exclusive":                  "Compile classes",
	"ScalesFromZero":             "Compile",
	"EnforcementAction":          "Compile classes",
	"Description":                "classes",
	"Surge":                      "", // only drain reads it
}

func TestClassSpec_EveryFieldIsHandled(t *testing.T) {
	t.Setenv("KUBECONFIG", os.DevNull)
	full := &v1alpha1.AffinityClass{}
	text, err := os.ReadFile("../../../../config/samples/all-fields.yaml")
	objects.Must(t, err)
	objects.Must(t, yaml.UnmarshalStrict(text, full))
	full.Spec.EnforcementAction = v1alpha1.Warn // the sample has the default
	full.Spec.Exclusive.Namespaces = []string{"shop"}
	before := observeClass(t, full, full)

	for field, value := range reflect.ValueOf(full.Spec).Fields() {
		t.Run(field.Name, func(t *testing.T) {
			observers, isListed := noticedBy[field.Name]
			if !isListed || value.IsZero() {
				t.Fatal("add the field to noticedBy and to config/samples/all-fields.yaml")
			}

			without := full.DeepCopy()
			copied := reflect.ValueOf(&without.Spec).Elem().FieldByName(field.Name)
			isReference := slices.Contains([]reflect.Kind{reflect.Map, reflect.Slice, reflect.Pointer}, value.Kind())
			if isReference && copied.Pointer() == value.Pointer() {
				t.Error("DeepCopy does not copy the field")
			}

			copied.SetZero()
			after := observeClass(t, without, full)
			for observer := range strings.FieldsSeq(observers) {
				if reflect.DeepEqual(before[observer], after[observer]) {
					t.Errorf("%s ignores the field: %v", observer, after[observer])
				}
			}
		})
	}
}

// observeClass returns what each observer makes of a stored class. For impact, applied replaces it.
func observeClass(t *testing.T, stored, applied *v1alpha1.AffinityClass) map[string]any {
	encode := func(class *v1alpha1.AffinityClass) string {
		text, err := json.Marshal(class)
		objects.Must(t, err)
		return string(text)
	}
	user := clitest.StatefulSet("annotations: {affinity.cozystack.io/class: "+stored.Name+"}", "", "", "n1")
	cluster := clitest.TwoZones(clitest.Injecting, "", encode(stored), user)

	compiled, _ := affinityclass.Compile(stored) // it keeps one of its two selectors
	_, described, _ := clitest.Invoke(t, cluster, "classes", stored.Name, "--snapshot", "-")
	_, impact, _ := clitest.Invoke(t, cluster, "impact", "-f", clitest.WriteFile(t, encode(applied)), "--snapshot", "-")
	return map[string]any{"Compile": compiled, "classes": described, "impact": impact, "patch": patchPodSpec(t, stored)}
}

// patchPodSpec returns the operations that the server applies to the spec of a new Pod of the class. It leaves out
// the metadata, because the record of the injection there has a field even if the spec does not get it.
func patchPodSpec(t *testing.T, class *v1alpha1.AffinityClass) []review.PatchOp {
	// Only a Pod with a controller gets topology spread.
	owners, err := manifest.Read("owner.yaml", strings.NewReader(
		`{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db, namespace: shop, uid: db}}`))
	objects.Must(t, err)
	request := &review.Request{Namespace: "shop"}
	request.Pod.Metadata = review.Metadata{
		Name:            "db-0",
		Annotations:     map[string]string{"affinity.cozystack.io/class": class.Name},
		OwnerReferences: []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "StatefulSet", Name: "db", UID: "db", Controller: new(true)}},
	}

	policies := fixed.Policies{Policy: policy.New(class).WithNamespace("shop", policy.Namespace{Mode: policy.Deny, Inject: true})}
	reviewer := review.New(review.Files(manifest.NewIndex(owners...)), policies, review.Options{})
	patch := reviewer.Mutate(t.Context(), request, nil).Patch
	return slices.DeleteFunc(patch, func(op review.PatchOp) bool { return !strings.HasPrefix(op.Path, "/spec/") })
}
