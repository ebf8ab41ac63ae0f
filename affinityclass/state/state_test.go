package state_test

import (
	"context"
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
)

func set(t *testing.T, s *state.State, kind schema.GroupKind, text string) {
	t.Helper()
	object, _, err := state.Lookup(kind).Decode([]byte(text), "default")
	if err == nil {
		err = s.Set(kind, object)
	}
	if err != nil {
		t.Fatal(err)
	}
}

const tenantRelease = `{"apiVersion":"helm.toolkit.fluxcd.io/v2","kind":"HelmRelease",
	"metadata":{"namespace":"tenant-root","name":"tenant-a","labels":{
		"apps.cozystack.io/application.kind":"Tenant","apps.cozystack.io/application.name":"a"}},
	"spec":{"values":{"allowedAffinityClasses":["dc1"],"defaultAffinityClass":"dc1","secret":"x"}}}`

func TestAReleaseThatIsATenantsNoLongerIsDropped(t *testing.T) {
	s := state.New(state.Options{Tenants: state.FromReleases})
	set(t, s, state.HelmRelease, tenantRelease)
	if got := s.Policy().Tenancy("tenant-a"); !got.Restricted || !got.Allows("dc1") || got.Allows("dc2") {
		t.Fatalf("of the release: %+v", got)
	}
	set(t, s, state.HelmRelease, `{"apiVersion":"helm.toolkit.fluxcd.io/v2","kind":"HelmRelease","metadata":{"namespace":"tenant-root","name":"tenant-a"}}`)
	if got := s.Policy().TenantNamespaces(); len(got) != 0 {
		t.Errorf("a release that stands for no Tenant leaves %v", got)
	}
}

func TestValuesAreKeptOfATenantsReleaseAlone(t *testing.T) {
	entry := state.Lookup(state.HelmRelease)
	for source, want := range map[state.TenantSource]bool{state.FromReleases: true, state.FromTenants: false} {
		object, _, err := entry.Decode([]byte(tenantRelease), "")
		if err != nil {
			t.Fatal(err)
		}
		entry.Cut(state.Options{Tenants: source}, object)
		_, kept := source.Read(object)
		tenant, _ := state.FromReleases.Read(object)
		if got := len(tenant.Allowed) == 1; got != want || !kept && source == state.FromReleases {
			t.Errorf("%s: the list is kept: %v", source, got)
		}
	}
}

func TestWhatWasNotReadIsAnErrorAndNotAnAnswer(t *testing.T) {
	reason := errors.New("forbidden")
	for _, kind := range []schema.GroupKind{state.AffinityClass, state.Tenant, state.Namespace} {
		s := state.New(state.Options{})
		fixed := state.Fixed{State: s}
		if _, err := fixed.Current(context.Background(), "a"); err != nil {
			t.Fatal(err)
		}
		s.SetUnread(kind, "a", reason)
		if _, err := fixed.Current(context.Background(), "a"); !errors.Is(err, reason) {
			t.Errorf("%s of namespace a unread: %v", kind, err)
		}
		if _, err := fixed.Live(context.Background(), "b", nil); err != nil {
			t.Errorf("of namespace b all was read: %v", err)
		}
		s.SetUnread(kind, "", reason)
		if _, err := fixed.Live(context.Background(), "b", nil); !errors.Is(err, reason) {
			t.Errorf("%s unread: %v", kind, err)
		}
	}
}

func TestNamespacesAreGovernedByTheirLabels(t *testing.T) {
	s := state.New(state.Options{})
	set(t, s, state.Namespace, `{"metadata":{"name":"a","labels":{"affinity.cozystack.io/enforce":"warn"}}}`)
	if got, ok := s.Policy().Namespace("a"); !ok || got.Mode != policy.Warn {
		t.Errorf("labelled: %v %v", got, ok)
	}
	s.Gone(state.Namespace, types.NamespacedName{Name: "a"})
	if _, ok := s.Policy().Namespace("a"); ok {
		t.Error("a namespace that is gone is governed")
	}
}

func TestFindingsNameTheFieldThatWasMeant(t *testing.T) {
	deployment := schema.GroupVersionKind{Group: "apps", Version: "v1", Kind: "Deployment"}
	text := `{"apiVersion":"apps/v1","kind":"Deployment","spec":{"template":{"spec":{"nodeSelectr":{"a":"b"},
		"NodeSelector":{"a":"b"},"containers":[{"name":"a","imag":"b"}]}},"replicas":1,"zzzz":1}}`
	findings, err := state.Inspect(deployment, []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	want := []state.Finding{
		{Path: "spec.template.spec.nodeSelectr", Problem: state.UnknownField, Near: "nodeSelector"},
		{Path: "spec.template.spec.NodeSelector", Problem: state.UnknownField, Near: "nodeSelector"},
		{Path: "spec.template.spec.containers[0].imag", Problem: state.UnknownField, Near: "image"},
		{Path: "spec.zzzz", Problem: state.UnknownField},
	}
	if diff := cmp.Diff(want, findings); diff != "" {
		t.Error(diff)
	}
	custom := schema.GroupVersionKind{Group: "example.com", Version: "v1", Kind: "Cache"}
	if findings, err = state.Inspect(custom, []byte(`{"spec":{"a":1}}`)); err != nil || len(findings) != 0 {
		t.Errorf("of a kind that nobody knows: %v, %v", findings, err)
	}
}

func TestASourceOfTenantsIsOneOfItsWords(t *testing.T) {
	source := state.FromTenants
	if err := source.Set("helmrelease"); err == nil || source != state.FromTenants {
		t.Errorf("a slip of the pen is taken: %v", source)
	}
	if err := source.Set("helmreleases"); err != nil || source != state.FromReleases {
		t.Errorf("%v, %v", source, err)
	}
}

func TestNodesThatAreKeptWholeArePlacedForWhoeverAsks(t *testing.T) {
	for name, placed := range map[string]func(*state.State) []string{
		"Placement": func(s *state.State) []string { return s.Placement().NodeNames() },
		"Placed": func(s *state.State) (names []string) {
			s.Placed(func(p *placement.Snapshot) { names = p.NodeNames() })
			return names
		},
		"of a Fork": func(s *state.State) []string { return s.Fork().Placement().NodeNames() },
	} {
		s := state.New(state.Options{Extent: state.TagsOnly, Whole: []schema.GroupKind{state.Node}})
		set(t, s, state.Node, `{"metadata":{"name":"before"}}`)
		set(t, s, state.Node, `{"metadata":{"name":"gone"}}`)
		s.Gone(state.Node, types.NamespacedName{Name: "gone"})
		first := placed(s)
		set(t, s, state.Node, `{"metadata":{"name":"later"}}`)
		if diff := cmp.Diff([][]string{{"before"}, {"before", "later"}}, [][]string{first, placed(s)}); diff != "" {
			t.Errorf("%s:\n%s", name, diff)
		}
	}
}
