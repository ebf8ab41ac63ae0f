package disruption

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Unreplaced is a Pod that a drain evicts and that needs no place on another node.
type Unreplaced struct {
	Pod   string `json:"pod"` // namespace/name
	Node  string `json:"node"`
	Fails bool   `json:"fails"` // the eviction makes its Job or workflow fail
	Why   string `json:"why"`
	// EmptyDir is true if the Pod has an emptyDir volume, whose data the eviction deletes.
	EmptyDir bool `json:"emptyDir,omitempty"`
	// LosesWork is true if its Job goes on without it, and no other Pod repeats its work.
	LosesWork bool `json:"losesWork,omitempty"`
}

func newUnreplaced(pod *corev1.Pod, loss surge.Loss) Unreplaced {
	return Unreplaced{
		Pod:       client.ObjectKeyFromObject(pod).String(),
		Node:      pod.Spec.NodeName,
		Fails:     loss.Fails,
		Why:       cmp.Or(loss.Unreplaced, "it runs only on this node"),
		EmptyDir:  hasEmptyDir(pod),
		LosesWork: loss.LosesWork,
	}
}

// WorkLosses describes the Pods whose work an eviction discards. Like a loss of emptyDir data, that is a warning which
// does not stop the drain.
func WorkLosses(pods []Unreplaced) []output.Entry {
	var losses []output.Cause
	for _, pod := range pods {
		if pod.LosesWork {
			loss := PodCause(output.Uncertain, ReasonNotReplaced, pod.Pod, "work in progress is lost, because "+pod.Why)
			loss.Fixes = awaitCompletion
			losses = append(losses, loss)
		}
	}
	return output.MapSlice(output.MergeCauses(losses), output.Cause.Entry)
}

// LosesData says what an eviction does to a Pod with an emptyDir volume.
const LosesData = "emptyDir data is deleted"

func hasEmptyDir(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Spec.Volumes, func(v corev1.Volume) bool { return v.EmptyDir != nil })
}

// EmptyDirPods returns the sorted names of the Pods that lose an emptyDir volume when a node is drained.
func EmptyDirPods(node *surge.Candidate) (names []string) {
	for _, pod := range slices.Concat(node.Reschedulable(), node.Unreplaced()) {
		if hasEmptyDir(pod) {
			names = append(names, client.ObjectKeyFromObject(pod).String())
		}
	}
	slices.Sort(names)
	return names
}

// Move is the eviction of a Pod that is expected to be replaced.
type Move struct {
	Pod  string // namespace/name
	From string // the node
}

// FailsByRepeating returns the Pods whose Job survives their first eviction but not a later one. A Job counts each
// eviction as a failure, so a repeat can exceed its backoffLimit.
//
// moves lists every eviction of a plan in order, so a Pod that moves twice is in it twice.
func (p *Predictor) FailsByRepeating(moves []Move) []Unreplaced {
	// Start with the first eviction of each Job's Pods, which NewPredictor has already evaluated.
	jobPods := map[string]*corev1.Pod{} // by namespace/name
	evictionsOfJob := map[Key][]*corev1.Pod{}
	for _, pod := range p.evicted {
		if job, _ := ControllerKey(pod); job.IsJob() {
			jobPods[client.ObjectKeyFromObject(pod).String()] = pod
			evictionsOfJob[job] = append(evictionsOfJob[job], pod)
		}
	}

	// Add the repeated evictions one by one, and report the first that fails each Job.
	var failing []Unreplaced
	moved := map[string]bool{}
	reported := map[Key]bool{}
	for _, move := range moves {
		isRepeat := moved[move.Pod]
		moved[move.Pod] = true
		pod := jobPods[move.Pod]
		if pod == nil || !isRepeat {
			continue
		}

		job, _ := ControllerKey(pod)
		evictionsOfJob[job] = append(evictionsOfJob[job], pod)
		// JobOutcomes returns one result for each eviction, so the last is for the one that was just added.
		losses := p.owners.JobOutcomes(job, evictionsOfJob[job])
		if loss := losses[len(losses)-1]; loss.Fails && !reported[job] {
			reported[job] = true
			why := "its replacement is evicted again, and " + loss.Unreplaced
			failing = append(failing, Unreplaced{Pod: move.Pod, Node: move.From, Fails: true, Why: why})
		}
	}
	return failing
}
