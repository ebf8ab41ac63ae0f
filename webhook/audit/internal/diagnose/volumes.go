package diagnose

import (
	"cmp"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/volume"
	"github.com/cozystack/affinityclass/webhook/audit/internal/admit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/nodelimit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/restart"
	"github.com/cozystack/affinityclass/webhook/audit/internal/volumes"
)

// CheckUnmountedClaims checks the claims of a workload that no Pod uses now.
func CheckUnmountedClaims(d *Diagnosis, it *admit.Item) {
	limit := d.LimitOf(it)
	if limit.IsEmpty() {
		return
	}
	retained, err := d.Lookups.RetainedClaims(it.Templates)
	// A workload that has Pods is checked through them, so a snapshot need not include its claims.
	hasPods := d.withPods[admit.TopKey(it.Review.Verdict)] || d.withPods[it.Templates.Key()]
	if !hasPods || d.Cluster.Adoption && apierrors.IsForbidden(err) {
		noteUnreadVolumes(d, it, err)
	}
	claims := slices.DeleteFunc(slices.Concat(it.Claims, retained), func(claim string) bool {
		return d.mounted[types.NamespacedName{Namespace: it.Object.Namespace, Name: claim}]
	})
	slices.Sort(claims)
	checkVolumes(d, it, limit, slices.Compact(claims))
}

// checkVolumes finds the claims whose bound volumes cannot be reached from the allowed nodes.
func checkVolumes(d *Diagnosis, it *admit.Item, limit nodelimit.Limit, claims []string) {
	var unread error
	for _, claim := range claims {
		bound, err := d.Lookups.BoundVolume(it.Object.Namespace, claim)
		if err != nil {
			unread = err
		}
		if bound == nil {
			continue
		}
		if conflict, found := limit.Conflict(claim, bound, d.Cluster.Nodes()); found {
			d.add(volumeFact(d, it, limit, &conflict))
			d.Stranded[it.Object] = cmp.Or(d.Stranded[it.Object], &conflict)
		} else if missing := d.Cluster.UnreadNodes(); missing != nil && volumes.IsPinned(bound) {
			unread = missing // only a node shows which class a hostname belongs to
		}
	}
	noteUnreadVolumes(d, it, unread)
}

func volumeFact(d *Diagnosis, it *admit.Item, limit nodelimit.Limit, conflict *volume.Conflict) Fact {
	return Fact{Kind: VolumeUnreachable, Item: it, Limit: limit, Volume: conflict, Cause: restart.NewCause(restart.CauseVolume, limit), Restart: d.Restarts.Of(it)}
}

func noteUnreadVolumes(d *Diagnosis, it *admit.Item, err error) {
	if err != nil {
		d.UnreadVolumes[it.Object] = err
		d.addGap(CheckVolumes, err)
	}
}
