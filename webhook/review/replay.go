package review

import (
	"context"
	"errors"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// This file evaluates a Recording again, with data sources that serve only what was recorded.

// Replay evaluates the recorded review again under the given policy and server options.
func (rec *Recording) Replay(ctx context.Context, by *policy.Snapshot, options Options) Verdict {
	// Replace the server's data sources by the recording.
	options.State = unrecordedState{}
	options.Deployers = nil
	if rec.Deployers != nil {
		options.Deployers = recordedDeployers(rec.Deployers)
	}
	options.ReadNode = rec.readNode
	options.Node = nil // only a shortcut for searching Nodes
	options.Nodes = nil
	nodeExisted := rec.Node != nil && rec.Node.Name != "" // a missing node is recorded without a name
	if nodeExisted {
		options.Nodes = func() []*corev1.Node { return []*corev1.Node{{ObjectMeta: *rec.Node}} }
	}

	begin := func(string) Reads { return recordedReads{hops: rec.Hops} }
	reviewer := New(begin, fixedPolicies{by}, options)
	reviewer.pods.RecordedNeighbours = rec.Neighbours

	req := &Request{Namespace: rec.Namespace, Pod: rec.Pod, Creator: rec.Creator, DryRun: rec.DryRun, Mode: rec.Mode, Now: rec.Now}
	return reviewer.CreateOrUpdate(ctx, req, rec.Old)
}

// readNode serves the recorded node, as Options.ReadNode.
func (rec *Recording) readNode(context.Context, string, string) (*corev1.Node, error) {
	switch {
	case rec.Node == nil:
		return nil, errNotRecorded
	case rec.Node.Name == "":
		return nil, nil // the node did not exist
	}
	return &corev1.Node{ObjectMeta: *rec.Node}, nil
}

var errNotRecorded = errors.New("not in the recording, because the original review did not read it")

// recordedReads serves the reads of a recording. If an object was not read live at the time, it
// returns the cached one.
type recordedReads struct {
	hops []RecordedRead
	live bool
}

func (r recordedReads) Live() lineage.Getter { return recordedReads{hops: r.hops, live: true} }

func (r recordedReads) Get(_ context.Context, ref lineage.Ref) (*lineage.Object, error) {
	// A live getter takes the last live read of the object, and a cached getter the last cached read. If there is no
	// such read, either one takes the first read of the object.
	var found *RecordedRead
	for i := range r.hops {
		hop := &r.hops[i]
		if hop.Ref == ref && (found == nil || hop.Live == r.live) {
			found = hop
		}
	}

	switch {
	case found == nil:
		return nil, errNotRecorded
	case found.Object == nil:
		return nil, lineage.ErrNotFound
	}
	return found.Object, nil
}

// recordedDeployers serves the lists of a recording.
type recordedDeployers map[string][]*lineage.Object

func (r recordedDeployers) Deploying(_ context.Context, namespace string) ([]*lineage.Object, error) {
	releases, ok := r[namespace]
	if !ok {
		return nil, errNotRecorded
	}
	return releases, nil
}

// fixedPolicies serves one policy snapshot.
type fixedPolicies struct{ *policy.Snapshot }

func (a fixedPolicies) Current(context.Context, string) (*policy.Snapshot, error) {
	return a.Snapshot, nil
}

func (a fixedPolicies) Live(context.Context, string, []string) (*policy.Snapshot, error) {
	return a.Snapshot, nil
}

// unrecordedState is the State of a replayed review.
type unrecordedState struct{}

// Read returns false, because a recording has no snapshot.
func (unrecordedState) Read(func(*placement.Snapshot)) bool { return false }

// Live fails for the same reason.
func (unrecordedState) Live(context.Context, string) (*placement.Snapshot, error) {
	return nil, errNotRecorded
}
