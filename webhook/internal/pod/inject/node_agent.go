package inject

import (
	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/webhook/internal/patch"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// This file decides which DaemonSets are node agents, which may run on every node.
//
// Anyone can add a hostPath volume, so the writer counts too. The Pods do not show who wrote their template. The server
// therefore annotates the template when a user without cluster-wide permissions writes it, and the DaemonSet is then an
// ordinary one. The annotation also holds for the nodes that are reserved later, and lets affinityctl decide alike.
//
// It is the ordinary DaemonSets that are annotated, so that an admin can install a network plugin without the server.

// WritesNodeAgent reports whether a write creates a node agent, or changes the Pod spec or the class of one. A restart
// does neither. stored is nil for a create. object and old are the JSON of the submitted and the stored workload.
func WritesNodeAgent(req *gather.Request, stored *decoded.Pod, object, old []byte) bool {
	if !req.IsDaemonSetTemplate() || !req.Pod.MayBeNodeAgent() {
		return false
	}
	if stored == nil || !stored.MayBeNodeAgent() || req.ChangesClass {
		return true
	}

	// The submitted record is not checked yet, and could hide a new toleration.
	record := affinityclass.RecordedInjection(stored.Metadata.Annotations)
	return !samePodSpec(withoutInjection(req.Pod, record), withoutInjection(*stored, record), object, old)
}

// MakeOrdinary annotates a submitted template as no node agent, and returns the patch for that. It edits submitted in
// place, as RecoverRecord does.
func MakeOrdinary(submitted *decoded.Pod) []patch.Op {
	before := submitted.Metadata.Annotations
	submitted.Metadata.Annotations = decoded.WithEntry(before, affinityclass.NodeAgentAnnotation, "false")
	return patch.Map("annotations", before, submitted.Metadata.Annotations, []string{affinityclass.NodeAgentAnnotation})
}
