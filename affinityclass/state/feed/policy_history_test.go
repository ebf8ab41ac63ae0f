package feed_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

func TestPolicyHistory_KeepsReplacedPoliciesFor30Seconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var history feed.PolicyHistory
		s := state.New(state.Options{Observe: state.Observer{ReplacedPolicy: history.Add}})
		selectPool := func(pool string) (replaced *policy.Snapshot) {
			replaced = s.Policy()
			objects.Must(t, s.Set(state.AffinityClass, objects.Class("web", map[string]string{"pool": pool})))
			return replaced
		}

		first := selectPool("a")
		time.Sleep(20 * time.Second)
		second := selectPool("b")
		selectPool("b") // no change
		if got := history.Recent(); !slices.Equal(got, []*policy.Snapshot{first, second}) {
			t.Errorf("after 20 seconds: got %v, want both replaced policies", got)
		}

		time.Sleep(11 * time.Second)
		if got := history.Recent(); !slices.Equal(got, []*policy.Snapshot{second}) {
			t.Errorf("after 31 seconds: got %v, want only the second policy", got)
		}
	})
}

func TestPolicyHistory_DropsTheOldestOfABurst(t *testing.T) {
	var history feed.PolicyHistory
	var added []*policy.Snapshot
	for i := range 2000 {
		added = append(added, policy.New())
		history.Add(added[i])
	}
	if got := history.Recent(); !slices.Equal(got, added[2000-1024:]) {
		t.Errorf("got %d policies, want the last 1024", len(got))
	}
}
