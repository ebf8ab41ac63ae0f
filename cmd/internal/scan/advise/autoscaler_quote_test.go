package advise

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
)

func TestClosestCauses(t *testing.T) {
	const (
		taint      = "did not tolerate taint (taint=gpu:NoSchedule)"
		labels     = "incompatible requirements, key tier, tier In [a] not in tier In [b]; key team, team In [a] not in team In [b]"
		size       = "no instance type has enough resources"
		ownLimit   = "all available instance types exceed limits for nodepool (NodePool=web)"
		otherLimit = "node limits have been exhausted for nodepool (NodePool=web-2)"
	)
	for want, causes := range map[string][]string{
		size:       {taint, otherLimit, labels, size},
		ownLimit:   {otherLimit, ownLimit, labels},
		labels:     {taint, labels, otherLimit},
		taint:      {taint, otherLimit, taint},
		otherLimit: {otherLimit},
	} {
		if got := closestCauses("Failed to schedule pod, "+strings.Join(causes, "; "), diagnose.Growth{Pools: []string{"web"}}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
