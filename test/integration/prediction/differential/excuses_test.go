package differential_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"
	resourcehelpers "k8s.io/component-helpers/resource"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// This file lists the cases in which the tests accept an answer that the control plane has not confirmed.

// excuse names such a case. It is also the key of its count.
type excuse string

const (
	unknownAnswer          excuse = "excused: the answer is unknown"
	unknownPreemptor       excuse = "excused: a preemption was missed, but the answer for the preemptor is unknown or a warning"
	rivalFailed            excuse = "excused: the workload or a named rival fails, and the rival did"
	failedBeforeUndo       excuse = "excused: adopt --undo omits a workload that failed before"
	secondRestartLacksRoom excuse = "excused: the second restart of a neighbour found no room on the same nodes"
	deletedBeforeChange    excuse = "excused: the workload was deleted, because it failed before the change"
	changedByCommand       excuse = "excused: the workload was not compared, because a printed command changed its scenario"
	daemonSetWithoutNodes  excuse = "excused: a DaemonSet without nodes is reported as denied"
	daemonSetWithoutPods   excuse = "excused: a DaemonSet that had no Pods is only a warning, because its class is empty"
	deniedBeforeRepair     excuse = "excused: the Pods of a DaemonSet were denied as reported, and the server then repaired its template"
	needsAnotherClass      excuse = "excused: the reported workload runs only in another class"
	pendingUntilRestart    excuse = "excused: the reported Pod is Pending until a restart gives it a toleration"
	repackedClass          excuse = "excused: the change left the workload and its nodes alone, but the test's own restart of it found no room"
	plainPodOverQuota      excuse = "excused: a quota rejected the plain Pod that would confirm a finding"
)

// The counts that the limits refer to.
const (
	allAnswers          = "answers"
	createdWorkloads    = "workloads that were created"
	restartedNeighbours = "neighbours that were restarted"
)

// excuseLimits caps each excuse at a share of another count.
var excuseLimits = map[excuse]struct {
	percent int
	of      string
}{
	unknownAnswer:          {draws.Size(10, 7), allAnswers}, // one scenario can be several percent of an ordinary run
	unknownPreemptor:       {1, allAnswers},
	rivalFailed:            {5, allAnswers},
	failedBeforeUndo:       {1, allAnswers},
	secondRestartLacksRoom: {5, restartedNeighbours},
	deletedBeforeChange:    {20, createdWorkloads},
	changedByCommand:       {10, createdWorkloads},
	daemonSetWithoutNodes:  {2, allAnswers},
	daemonSetWithoutPods:   {2, allAnswers},
	deniedBeforeRepair:     {2, allAnswers},
	needsAnotherClass:      {2, allAnswers},
	pendingUntilRestart:    {1, allAnswers},
	repackedClass:          {1, allAnswers},
	plainPodOverQuota:      {1, allAnswers},
}

// minExcuseLimit is the limit in a run that is too small for a share to mean anything.
const minExcuseLimit = 2

// excuse counts and logs one use of an excuse.
func (c *cluster) excuse(e excuse, detail string) {
	c.t.Helper()
	if _, isCapped := excuseLimits[e]; !isCapped {
		c.t.Fatalf("excuseLimits lacks %q", e)
	}
	c.counts[string(e)]++
	c.t.Logf("%s: %s", e, detail)
}

func checkExcuses(t *testing.T, counts map[string]int) {
	t.Helper()
	for _, message := range overusedExcuses(counts) {
		t.Error(message)
	}
}

func overusedExcuses(counts map[string]int) (messages []string) {
	for e, limit := range excuseLimits {
		most := max(minExcuseLimit, counts[limit.of]*limit.percent/100)
		if used := counts[string(e)]; used > most {
			messages = append(messages, fmt.Sprintf("%s: %d times, but the limit is %d for %d %s", e, used, most, counts[limit.of], limit.of))
		}
	}
	return messages
}

// lacksRoom reports whether a restart failed only because of other Pods. A workload that has restarted once can
// fail in this way at its second restart without any command.
//
// The scheduler lists the reasons of all nodes, so its message names a shortage even if a new taint is the cause.
// The Pending Pod must therefore still select and tolerate every node that the workload could use before.
func lacksRoom(failure string, usableBefore, usableNow sets.Set[string]) bool {
	if strings.Contains(failure, "exceeded quota: ") {
		return true // the Pod was not created, so no node is involved
	}

	shortages := []string{"Insufficient", "free ports", "pod affinity", "anti-affinity", "topology spread", "allocate all claims", "available persistent volumes", multiAttach}
	namesShortage := slices.ContainsFunc(shortages, func(shortage string) bool { return strings.Contains(failure, shortage) })
	return namesShortage && usableNow.IsSuperset(usableBefore)
}

// hasShortage reports whether a broken workload waits for resources that other Pods use.
func (c *cluster) hasShortage(w *restarted) bool {
	c.t.Helper()
	var nodes corev1.NodeList
	objects.Must(c.t, c.api.List(c.t.Context(), &nodes))
	return isShortage(w.broken, w.stuckPod, nodes.Items)
}

// isShortage is stricter than lacksRoom: a conflict, such as an anti-affinity or a host port, does not count. Neither
// does a Pod that is too large for each of its nodes. pod is nil if the controller could not create it.
func isShortage(failure string, pod *corev1.Pod, nodes []corev1.Node) bool {
	if pod == nil {
		return strings.Contains(failure, "exceeded quota: ")
	}

	usable := matchingNodes(pod, nodes)
	fitsIfEmpty := func(node corev1.Node) bool {
		for name, request := range resourcehelpers.PodRequests(pod, resourcehelpers.PodResourcesOptions{}) {
			if request.Cmp(node.Status.Allocatable[name]) > 0 {
				return false
			}
		}
		return usable.Has(node.Name)
	}

	reasons, _, _ := strings.Cut(failure, " preemption:")
	shortages := []string{"Insufficient", "Too many pods", "allocate all claims", "max volume count"}
	namesShortage := slices.ContainsFunc(shortages, func(shortage string) bool { return strings.Contains(reasons, shortage) })
	return namesShortage && slices.ContainsFunc(nodes, fitsIfEmpty)
}

// markRepacked finds the workloads that lack CPU although the change has left them and their nodes alone. The change
// gives no reason to restart them, so no command simulates that. The test restarts them all the same, and another Pod
// can then take the room that they free. moving holds the workloads that the change moves.
func (c *cluster) markRepacked(s *scenario, moving []*restarted, usableBefore nodesByWorkload) {
	c.t.Helper()
	changed := sets.New[objectName]()
	for _, w := range moving {
		changed.Insert(objectName{w.object.GetNamespace(), w.object.GetName()})
	}
	for _, object := range s.change {
		if isWorkload(object) { // it may only get more replicas
			changed.Insert(objectName{object.GetNamespace(), object.GetName()})
		}
	}

	var pods corev1.PodList
	objects.Must(c.t, c.api.List(c.t.Context(), &pods))
	usableNow := c.usableNodes(func(pod *corev1.Pod) bool { return pod.Status.Phase == corev1.PodPending })
	for _, w := range s.workloads {
		name := objectName{w.object.GetNamespace(), w.object.GetName()}
		w.wasRepacked = strings.Contains(w.broken, "Insufficient cpu") && isLeftAlone(name, usableBefore[name], usableNow[name], changed, pods.Items)
	}
}

// isLeftAlone reports whether a workload keeps its nodes, is not among the changed workloads, and shares none of those
// nodes with a Pod of a changed workload. A move harms a neighbour through such a Pod.
func isLeftAlone(name objectName, usableBefore, usableNow sets.Set[string], changed sets.Set[objectName], pods []corev1.Pod) bool {
	keepsNodes := len(usableNow) > 0 && usableNow.Equal(usableBefore)
	takesRoom := func(pod corev1.Pod) bool { return changed.Has(workloadOf(&pod)) && usableNow.Has(pod.Spec.NodeName) }
	return keepsNodes && !changed.Has(name) && !slices.ContainsFunc(pods, takesRoom)
}

// awaitsRestart reports whether status was right to report a workload that runs after its restart: a taint kept its
// old Pod Pending, and only the new Pod got a toleration. reason is that of the finding.
func awaitsRestart(before, after outcome, reason string) bool {
	wasKeptOffByTaint := before.kind == pending && strings.Contains(before.detail, "untolerated taint")
	gainedToleration := !before.tolerated.IsSuperset(after.tolerated)
	return reason == "PendingInClass" && wasKeptOffByTaint && gainedToleration && after.kind == runs
}

// deniedUntilRepair returns the DaemonSets whose Pods were really denied after the change, but which run now because the server
// has written their template. It does so once that would delete no running Pod.
func (c *cluster) deniedUntilRepair() sets.Set[*workload] {
	c.t.Helper()
	repaired := sets.New[*workload]()
	for _, w := range c.workloads() {
		set, isDaemonSet := w.object.DeepCopyObject().(*appsv1.DaemonSet)
		if _, wasDenied := c.denials.sinceChange.Load(w.key()); !isDaemonSet || !wasDenied {
			continue
		}

		c.refresh(set)
		if _, isInjected := set.Spec.Template.Annotations[affinityclass.InjectedAnnotation]; isInjected && w.now.kind == runs {
			repaired.Insert(w)
		}
	}
	return repaired
}

// doubtsAll reports whether the answer is unknown, or a warning about room, for the workload of each of the Pods.
func (a *answer) doubtsAll(pods []objectName) bool {
	doubted := sets.KeySet(a.unknown).Union(sets.KeySet(a.capacity)).UnsortedList()
	for _, pod := range pods {
		ownsPod := func(workload string) bool { return strings.HasPrefix(pod.key(), workload+"-") }
		if !slices.ContainsFunc(doubted, ownsPod) {
			return false
		}
	}
	return true
}
