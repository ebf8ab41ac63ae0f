package policy_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

func markedDefault(name string, year int) *v1alpha1.AffinityClass {
	class := &v1alpha1.AffinityClass{ObjectMeta: metav1.ObjectMeta{Name: name, Annotations: map[string]string{policy.IsDefaultClassAnnotation: "true"}}}
	class.Spec.NodeSelector = map[string]string{"pool": name}
	if year != 0 {
		class.CreationTimestamp = metav1.Date(year, 1, 1, 0, 0, 0, 0, time.UTC)
	}
	return class
}

func TestDefaultClasses_NewestFirst(t *testing.T) {
	deleted, invalid, unmarked := markedDefault("deleted", 2030), markedDefault("invalid", 2030), markedDefault("unmarked", 2030)
	deleted.DeletionTimestamp, invalid.Spec.NodeSelector, unmarked.Annotations = &deleted.CreationTimestamp, nil, nil
	s := policy.New(markedDefault("old", 2020), markedDefault("b", 2021), markedDefault("unsaved", 0), markedDefault("a", 2021),
		markedDefault("unmarked", 2030), markedDefault("gone", 2030), deleted, invalid).With(unmarked).Without("gone")
	for name, snapshot := range map[string]*policy.Snapshot{"original": s, "recorded": s.Basis().Snapshot()} {
		if diff := cmp.Diff([]string{"unsaved", "a", "b", "old"}, snapshot.DefaultClasses()); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestDefaultClasses_ClassFromAFileIsNewestInAnyOrder(t *testing.T) {
	stored, unsaved := markedDefault("a", 2020), markedDefault("unsaved", 0)
	for _, s := range []*policy.Snapshot{policy.New(stored, unsaved), policy.New(unsaved, stored)} {
		if got := s.DefaultClasses(); got[0] != "unsaved" {
			t.Errorf("got %v", got)
		}
	}
}

func TestDefaultClasses_RecreatedClassIsNewest(t *testing.T) {
	s := policy.New(markedDefault("a", 2021), markedDefault("b", 2020)).With(markedDefault("b", 2022))
	if diff := cmp.Diff([]string{"b", "a"}, s.DefaultClasses()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestNamespacePolicy_ClusterDefaultComesLast(t *testing.T) {
	const namespace, allowed, own = "tenant-a", policy.AllowedClassesAnnotation, policy.DefaultClassAnnotation
	for name, tc := range map[string]struct {
		annotations           map[string]string
		ofTenant, want        string
		exclusive, ungoverned bool
		listed                []string
	}{
		"no other default":      {want: "cluster"},
		"not governed":          {ungoverned: true},
		"namespace's default":   {annotations: map[string]string{own: "own"}, ofTenant: "tenant", want: "own"},
		"tenant's default":      {ofTenant: "tenant", want: "tenant"},
		"opted out":             {annotations: map[string]string{own: ""}},
		"opted out in a tenant": {annotations: map[string]string{own: ""}, ofTenant: "tenant", want: "tenant"},
		"not allowed":           {annotations: map[string]string{allowed: "other"}},
		"exclusive":             {exclusive: true},
		"exclusive and granted": {annotations: map[string]string{allowed: "cluster"}, exclusive: true, want: "cluster"},
		"listed by the class":   {exclusive: true, listed: []string{namespace}, want: "cluster"},
		"listed, not allowed":   {annotations: map[string]string{allowed: "other"}, exclusive: true, listed: []string{namespace}},
	} {
		t.Run(name, func(t *testing.T) {
			class, scope := markedDefault("cluster", 2020), policy.Scope{AllMode: policy.Warn}
			if tc.exclusive {
				class.Spec.Exclusive = &v1alpha1.Exclusive{Taints: []v1alpha1.ExclusiveTaint{{Key: "gpu", Effect: "NoSchedule"}}, Namespaces: tc.listed}
			}
			if tc.ungoverned {
				scope.Excluded = []string{namespace}
			}
			settings, _ := scope.ReadMetadata(namespace, nil, tc.annotations)
			s := policy.New().WithNamespace(namespace, settings).WithTenant(policy.Tenant{Namespace: "tenant-root", Name: "a", Default: tc.ofTenant})
			s.NamespacePolicy(namespace) // fills the cache, which the new class must invalidate
			got := s.With(class).NamespacePolicy(namespace)
			if got.Default != tc.want || got.DefaultByCluster != (tc.want == "cluster") || got.ReleaseDefault() == "cluster" {
				t.Errorf("got %+v, want the default %q, and never the cluster's for a release", got, tc.want)
			}
		})
	}
}
