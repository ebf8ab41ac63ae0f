package reconcile

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// changedClasses returns the classes that were enqueued since the last call.
func (u *Usage) changedClasses() []string {
	time.Sleep(debounceDelay)
	synctest.Wait()
	names := drainQueue(u.changed.queue)
	for i := range names {
		names[i] = strings.TrimPrefix(names[i], "/")
	}
	slices.Sort(names)
	return names
}

// startedUsage returns a Usage that is attached to a queue, as on the leader.
func startedUsage(t *testing.T) *Usage {
	u := NewUsage()
	if err := u.start(t.Context(), newQueue(t)); err != nil {
		t.Fatal(err)
	}
	return u
}

func TestUsage_CountsReleases(t *testing.T) { synctest.Test(t, usageCountsReleases) }

func usageCountsReleases(t *testing.T) {
	u := startedUsage(t)
	for _, step := range []struct {
		name, release, class string
		dc1, dc2             int32
		enqueued             string
	}{
		{"a release names a class", "shop/web", "dc1", 1, 0, "[dc1]"},
		{"a second release names the class", "shop/db", "dc1", 2, 0, "[dc1]"},
		{"an update that changes nothing counts nothing", "shop/db", "dc1", 2, 0, "[]"},
		{"a release changes its class", "shop/db", "dc2", 1, 1, "[dc1 dc2]"},
		{"a release is deleted", "shop/web", "", 0, 1, "[dc1]"},
		{"an unknown release is deleted", "shop/none", "", 0, 1, "[]"},
	} {
		u.Set(step.release, step.class)
		dc1, _ := u.Of("dc1")
		if dc2, _ := u.Of("dc2"); dc1 != step.dc1 || dc2 != step.dc2 {
			t.Errorf("%s: got %d and %d", step.name, dc1, dc2)
		}
		if got := fmt.Sprint(u.changedClasses()); got != step.enqueued {
			t.Errorf("%s: enqueued %s, want %s", step.name, got, step.enqueued)
		}
	}
	if len(u.releases.classes) != 1 || len(u.releases.count) != 1 {
		t.Errorf("deleted entries remain: %v", u.releases)
	}
}

func TestUsage_CountsTenantsSeparately(t *testing.T) {
	synctest.Test(t, usageCountsTenantsSeparately)
}

func usageCountsTenantsSeparately(t *testing.T) {
	u := startedUsage(t)
	u.Set("shop/web", "dc1")
	u.changedClasses()
	for _, step := range []struct {
		name, tenant string
		classes      []string
		dc1, dc2     int32
		enqueued     string
	}{
		{"a class that is both allowed and the default counts once", "tenant-root/acme", []string{"dc2", "dc1", "dc2"}, 1, 1, "[dc1 dc2]"},
		{"a second tenant has only a default", "tenant-root/zoo", []string{"dc2"}, 1, 2, "[dc2]"},
		{"the same in another order changes nothing", "tenant-root/acme", []string{"dc1", "dc2"}, 1, 2, "[]"},
		{"an empty default is ignored", "tenant-root/zoo", []string{"", "dc2"}, 1, 2, "[]"},
		{"only changed classes are enqueued", "tenant-root/acme", []string{"dc2", "dc3"}, 0, 2, "[dc1 dc3]"},
		{"a tenant and a release with the same name count separately", "shop/web", []string{"dc1"}, 1, 2, "[dc1]"},
		{"a tenant is deleted", "tenant-root/acme", nil, 1, 1, "[dc2 dc3]"},
		{"an unknown tenant is deleted", "tenant-root/none", nil, 1, 1, "[]"},
	} {
		u.SetTenant(step.tenant, step.classes)
		releases, dc1 := u.Of("dc1")
		if _, dc2 := u.Of("dc2"); releases != 1 || dc1 != step.dc1 || dc2 != step.dc2 {
			t.Errorf("%s: got %d releases, %d and %d tenants", step.name, releases, dc1, dc2)
		}
		if got := fmt.Sprint(u.changedClasses()); got != step.enqueued {
			t.Errorf("%s: enqueued %s, want %s", step.name, got, step.enqueued)
		}
	}
	if len(u.tenants.classes) != 2 || len(u.tenants.count) != 2 {
		t.Errorf("deleted entries remain: %v", u.tenants)
	}
}

func TestUsage_CopiesCallersSlice(t *testing.T) {
	u := NewUsage()
	list := []string{"dc2", "dc1"}
	u.SetTenant("tenant-root/acme", list)
	list[0], list[1] = "dc8", "dc9"
	u.SetTenant("tenant-root/acme", nil)
	if len(u.tenants.count) != 0 {
		t.Errorf("still counted: %v", u.tenants.count)
	}
}

// Each reconcile of a class counts all nodes and may write its status, so changes must be batched.
func TestUsage_DebouncesChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		u := startedUsage(t)
		for range 500 {
			u.Set("shop/web", "dc1")
			u.Set("shop/web", "dc2")
			time.Sleep(time.Millisecond)
		}
		if early := drainQueue(u.changed.queue); len(early) > 0 {
			t.Errorf("after half a second of changes %v are already enqueued", early)
		}
		if enqueued := fmt.Sprint(u.changedClasses()); enqueued != "[dc1 dc2]" {
			t.Errorf("enqueued %s", enqueued)
		}
	})
}
