package checks

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

func TestList_EachEntryHasOneFunctionAndACaller(t *testing.T) {
	for i, c := range all {
		functions := 0
		for _, isSet := range []bool{c.namespace != nil, c.class != nil, c.clusterWide != nil} {
			if isSet {
				functions++
			}
		}
		if functions != 1 || c.runBy == 0 {
			t.Errorf("entry %d has %d functions and the callers %b", i, functions, c.runBy)
		}
	}
}

// newDefault returns a default class, and a policy in which namespace shop does not inject it.
func newDefault(t *testing.T) (*Class, *policy.Snapshot) {
	t.Helper()
	object := &v1alpha1.AffinityClass{}
	object.Name, object.Annotations = "general", map[string]string{policy.IsDefaultClassAnnotation: "true"}
	object.Spec.NodeSelector = map[string]v1alpha1.LabelValue{"pool": "general"}

	policies := policy.New(object).WithNamespace("shop", policy.Namespace{Mode: policy.Warn})
	compiled, err := policies.Class(object.Name)
	if err != nil {
		t.Fatal(err)
	}
	return &Class{Object: object, Compiled: compiled}, policies
}

func TestChecks_UnreadInputGivesNoFinding(t *testing.T) {
	class, _ := newDefault(t)
	class.Object.Spec.Exclusive = &v1alpha1.Exclusive{Namespaces: []string{"ml"}}
	namespace := &Namespace{
		Name: "shop", Declared: policy.Namespace{Mode: policy.Deny}, Rules: &policy.NamespacePolicy{Default: "dc1"}, Classes: []string{"dc1"},
	}

	for _, caller := range []Caller{Server, Status, Impact} {
		in := &Input{
			Caller:         caller,
			Policy:         func() (*policy.Snapshot, bool) { return nil, false },
			NamespaceNames: func() (sets.Set[string], bool) { return nil, false },
		}
		for _, f := range append(append(OfNamespace(in, namespace), OfClass(in, class)...), ClusterWide(in, class)...) {
			if f.Reason != "DefaultReserved" { // it needs only the class
				t.Errorf("caller %d: %s", caller, f.Message())
			}
		}
	}
}

func TestClusterWide_HidesNames(t *testing.T) {
	class, policies := newDefault(t)
	for _, hide := range []bool{false, true} {
		in := &Input{Caller: Server, HideNames: hide, Policy: func() (*policy.Snapshot, bool) { return policies, true }, Covers: func(string) bool { return true }}
		found := ClusterWide(in, class)
		if len(found) != 1 || strings.Contains(found[0].Warning(), "shop") == hide {
			t.Errorf("HideNames %t: got %+v", hide, found)
		}
	}
}

// The functions of the Input are nil, so a read would panic.
func TestChecks_PlainObjectsNeedNoRead(t *testing.T) {
	class, _ := newDefault(t)
	class.Object.Annotations = nil

	in := &Input{Caller: Server}
	found := append(OfClass(in, class), ClusterWide(in, class)...)
	found = append(found, OfNamespace(in, &Namespace{Name: "shop", Rules: &policy.NamespacePolicy{}})...)
	if len(found) > 0 {
		t.Errorf("got %+v", found)
	}
}

func TestHasReadyNode_CommandHasOnlyPlainName(t *testing.T) {
	for name, want := range map[string]string{
		"dc1":         "nodes --class dc1",
		"dc1$(touch)": "nodes --class CLASS",
		"--dc1":       "nodes --class CLASS",
	} {
		class, _ := newDefault(t)
		class.Object.Name, class.IsCounted, class.Nodes.Matching = name, true, 1

		found := checkHasReadyNode(&Input{Caller: Status}, class)
		if len(found) != 1 || !strings.HasSuffix(found[0].Fixes[0].Text, want) {
			t.Errorf("%s: got %+v, want a fix that ends with %q", name, found, want)
		}
	}
}
