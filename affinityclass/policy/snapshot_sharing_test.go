package policy_test

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
)

// If each update copied the whole map, an update would cost eight times as much in a snapshot that
// is eight times as large.
func TestSnapshot_UpdateAllocationsDoNotGrow(t *testing.T) {
	const small, large = 1_000, 8_000
	exemption := &v1alpha1.AffinityExemption{Spec: v1alpha1.AffinityExemptionSpec{Usernames: []string{"jane"}, Reason: "x"}}
	for name, add := range map[string]func(*policy.Snapshot, int) *policy.Snapshot{
		"tenants": func(s *policy.Snapshot, i int) *policy.Snapshot {
			next := s.WithTenant(tenantEntry("tenant-root", fmt.Sprintf("t%d", i), "", "dc1"))
			next.NamespacePolicy(fmt.Sprintf("tenant-t%d", i/2)) // reviews run between updates
			return next
		},
		"namespaces": func(s *policy.Snapshot, i int) *policy.Snapshot {
			return s.WithNamespace(fmt.Sprintf("tenant-t%d", i), policy.Namespace{Mode: policy.Deny})
		},
		"classes": func(s *policy.Snapshot, i int) *policy.Snapshot { return s.With(class(fmt.Sprintf("c%d", i), "dc1")) },
		"exemptions": func(s *policy.Snapshot, i int) *policy.Snapshot {
			exemption.Name = fmt.Sprintf("e%d", i)
			return s.WithExemption(exemption)
		},
	} {
		t.Run(name, func(t *testing.T) {
			few, many := bytesEach(small, add), bytesEach(large, add)
			t.Logf("%d bytes each of %d, %d each of %d", few, small, many, large)
			if many > 2*few {
				t.Errorf("one of %d costs %d bytes, one of %d costs %d", large, many, small, few)
			}
		})
	}
}

// bytesEach returns the average number of bytes allocated by each of n additions.
func bytesEach(n int, add func(*policy.Snapshot, int) *policy.Snapshot) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	s := policy.New()
	for i := range n {
		s = add(s, i)
	}
	runtime.ReadMemStats(&after)
	return (after.TotalAlloc - before.TotalAlloc) / uint64(n)
}

func TestNamespacePolicy_StaysCachedAfterUnrelatedChange(t *testing.T) {
	before := tenants(tenantEntry("tenant-root", "acme", "", "dc1"), tenantEntry("tenant-acme", "web", "", "dc1", "dc2"), tenantEntry("tenant-root", "bank", "", "dc3"))
	for name, tt := range map[string]struct {
		after      *policy.Snapshot
		acme, bank bool // whether the namespace policies of acme's child and of bank are recomputed
	}{
		"another tenant":            {before.WithTenant(tenantEntry("tenant-root", "new", "", "dc1")), false, false},
		"a tenant that goes":        {before.WithoutTenant("tenant-root", "bank"), false, true},
		"a tenant that is narrowed": {before.WithTenant(tenantEntry("tenant-root", "bank", "", "dc1")), false, true},
		"the tenant above":          {before.WithTenant(tenantEntry("tenant-root", "acme", "dc1", "dc1")), true, false},
		"the root":                  {before.WithTenant(policy.Tenant{Namespace: "tenant-root", Name: "root"}), true, true},
		"a class that bank allows":  {before.With(class("dc3", "dc9")), false, true},
		"a class that goes":         {before.Without("dc1"), true, false},
		"an unused class":           {before.With(class("dc9", "dc9")), false, false},
		"a namespace":               {before.WithNamespace("tenant-acme-web", policy.Namespace{Tenant: true}), false, false},
	} {
		t.Run(name, func(t *testing.T) {
			acme, bank := before.NamespacePolicy("tenant-acme-web"), before.NamespacePolicy("tenant-bank")
			if got := tt.after.NamespacePolicy("tenant-acme-web") != acme; got != tt.acme {
				t.Errorf("the tenant below acme is recomputed: %v", got)
			}
			if got := tt.after.NamespacePolicy("tenant-bank") != bank; got != tt.bank {
				t.Errorf("bank is recomputed: %v", got)
			}
		})
	}
}

// Related snapshots share their cached namespace policies. Each must still return its own result, in any
// order and concurrently.
func TestNamespacePolicy_SharedCacheIsCorrectForEachSnapshot(t *testing.T) {
	random := rand.New(rand.NewPCG(draws.Seed(t), 0))
	all := []stage{{policy.New(), nil}}
	for range 100 { // a long chain with short branches
		next := all[max(0, len(all)-1-random.IntN(3))].next(random)
		next.snapshot.NamespacePolicy("tenant-a-b")
		all = append(all, next)
	}
	var wait sync.WaitGroup
	for range 2 {
		order := random.Perm(len(all))
		wait.Go(func() {
			for _, i := range order {
				all[i].compare(t)
			}
		})
	}
	wait.Wait()
}

// stage is a snapshot and the updates that produced it, from which an unshared copy can be built.
type stage struct {
	snapshot *policy.Snapshot
	changes  []func(*policy.Snapshot) *policy.Snapshot
}

func (s stage) next(random *rand.Rand) stage {
	names := []string{"dc1", "dc2", "dc3"}
	parent, name := []string{"tenant-root", "tenant-root", "tenant-a", "tenant-a-b"}[random.IntN(4)], []string{"a", "b", "c"}[random.IntN(3)]
	namespace := sharedNamespaces()[random.IntN(len(sharedNamespaces()))]
	list, zone, mode := names[random.IntN(3):], names[random.IntN(3)], policy.Namespace{Mode: policy.Deny, Tenant: random.IntN(2) == 0}
	change := []func(*policy.Snapshot) *policy.Snapshot{
		func(p *policy.Snapshot) *policy.Snapshot {
			return p.WithTenant(tenantEntry(parent, name, zone, list...))
		},
		func(p *policy.Snapshot) *policy.Snapshot { return p.WithoutTenant(parent, name) },
		func(p *policy.Snapshot) *policy.Snapshot { return p.With(class(list[0], zone)) },
		func(p *policy.Snapshot) *policy.Snapshot { return p.Without(zone) },
		func(p *policy.Snapshot) *policy.Snapshot { return p.WithNamespace(namespace, mode) },
		func(p *policy.Snapshot) *policy.Snapshot { return p.WithoutNamespace(namespace) },
	}[[]int{0, 0, 0, 1, 2, 2, 3, 4, 5}[random.IntN(9)]]
	return stage{change(s.snapshot), append(s.changes[:len(s.changes):len(s.changes)], change)}
}

func sharedNamespaces() []string {
	return []string{"tenant-root", "tenant-a", "tenant-b", "tenant-a-b", "tenant-a-b-c", "tenant-c", "shop"}
}

func (s stage) compare(t *testing.T) {
	alone := policy.New()
	for _, change := range s.changes {
		alone = change(alone)
	}
	for _, namespace := range sharedNamespaces() {
		if diff := cmp.Diff(describeNamespace(alone, namespace), describeNamespace(s.snapshot, namespace)); diff != "" {
			t.Errorf("after %d changes, %s: %s", len(s.changes), namespace, diff)
		}
	}
}

// describeNamespace returns everything that a snapshot reports about a namespace.
func describeNamespace(s *policy.Snapshot, namespace string) map[string]any {
	nsPolicy := *s.NamespacePolicy(namespace)
	answer := map[string]any{"names": s.Names(), "below": s.Below(namespace)}
	answer["namespace"], answer["governed"] = s.Namespace(namespace)
	for _, zone := range []string{"dc1", "dc2", "dc3"} {
		violation, outside := nsPolicy.AllowedNodes.Check(affinityclass.Constraints{NodeSelector: map[string]string{"zone": zone}})
		answer["allowed nodes of "+zone] = []any{violation, outside}
	}
	nsPolicy.AllowedNodes = affinityclass.AllowedNodes{}
	nsPolicy.Allowed = append([]string{}, nsPolicy.Allowed...)
	answer["namespace policy"] = fmt.Sprintf("%+v", nsPolicy)
	return answer
}
