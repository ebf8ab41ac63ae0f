package placement

import (
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/score"
)

// This file follows a workload's controller while Rank places the workload's Pods. Each request is one Pod that
// the workload should have. A running Pod is current if it has the new template, and old otherwise.
//
// All Pods with a node count as available. If the ReplicaSets or the DaemonSet were not read, the template is assumed
// to have changed. The real controller creates surge Pods while old Pods still terminate, so it may choose other nodes.

// Update says how a workload relates to the one of the same name in the cluster. See Copies.Update.
type Update = podinfo.Update

// rolloutProgress is the state of one workload during Rank.
type rolloutProgress struct {
	current, old []*cluster.Placed // running Pods that no request has accounted for yet
	available    int               // requests that have a node
}

// rolloutTracker holds the progress of each workload.
type rolloutTracker map[*podinfo.Rollout]*rolloutProgress

// preview returns the preview of the next Pod of a workload. A Pod that already has the new template
// stays where it is. Otherwise the controller first deletes as many old Pods as its strategy allows.
// A real controller may create the new Pod first. That Pod then stays Pending until those deletions, so whether
// it fits is the same.
//
// preview updates the workload's progress, and removes the deleted Pods from o.
func (tracker rolloutTracker) preview(o *cluster.Overlay, r *Request, options Options) *Preview {
	if r.Rollout == nil {
		return buildPreview(o, r, options)
	}

	progress := tracker[r.Rollout]
	if progress == nil {
		progress = &rolloutProgress{}
		progress.current, progress.old = o.PodsOf(r.Rollout)
		tracker[r.Rollout] = progress
	}

	// A running Pod with the new template accounts for this request. A request that admission rejects is
	// previewed anyway, so that the rejection is reported.
	isRejected := r.Admission.Rejected != ""
	if len(progress.current) > 0 && !isRejected {
		running := progress.current[0]
		progress.current = progress.current[1:]
		progress.available++
		return previewRunning(o, r, running, options)
	}

	// Delete old Pods, but keep the number of old and available Pods at MinAvailable or above.
	for len(progress.old) > 0 && len(progress.old)+progress.available > r.Rollout.MinAvailable {
		o.Retire(progress.old[0], r)
		progress.old = progress.old[1:]
	}

	p := buildPreview(o, r, options)
	if len(p.Candidates) > 0 {
		progress.available++
	} else {
		p.OldPods = len(progress.old) // they keep running, because the new Pod finds no node
	}
	return p
}

// previewRunning returns the preview of a Pod that keeps running. Its own node is the only candidate, and is
// not scored.
func previewRunning(o *cluster.Overlay, r *Request, running *cluster.Placed, options Options) *Preview {
	p := &Preview{
		Object: r.Object, Verdict: Fits, Running: true, Winner: running.Node.Name, Tied: 1, Informative: true,
		Profile: score.ProfileOf(r, options.Profile), Priority: o.Priority(r), Total: len(o.Considered(options.Nodes)),
		Candidates: []Candidate{{Node: running.Node.Name, NodeScore: &NodeScore{}}},
	}
	p.Object.Name = running.Name
	return p
}
