package advise

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
)

// This file finds out what a change costs the Pods that exist. Each cost is the Risk of a fix, and is
// empty if nothing is lost.

// unschedulablePods returns the Pods for which the scheduler has found no node.
func unschedulablePods(w *admit.Workload) []*admit.Item {
	return slices.DeleteFunc(slices.Clone(w.Pods()), func(it *admit.Item) bool { return !it.IsUnschedulable() })
}

// mayNotRunAgain reports whether the new Pod of a Pod or template is not known to get a node without preemption.
func (a *adviser) mayNotRunAgain(it *admit.Item) bool {
	result := a.Restarts.Of(it)
	preemptsOthers := result.Victims != nil
	return result.Phase != restart.Running || preemptsOthers || a.UnreadVolumes[it.Object] != nil
}

// runningPods returns the Pods that have a node.
func runningPods(w *admit.Workload) []*admit.Item {
	return slices.DeleteFunc(slices.Clone(w.Pods()), func(it *admit.Item) bool { return !it.IsScheduled() })
}

const mayStayPending = "its new Pods may find no node, so they may stay Pending"

// costOfRestart returns the cost of restarting a workload. It is empty only if kubectl rollout restart is known to
// replace every Pod while the workload keeps serving, and to leave room for the other workloads.
func (a *adviser) costOfRestart(w *admit.Workload) string {
	own := a.costToItself(w)
	victim := a.Restarts.OfWorkload(w).Threatens
	if victim == nil {
		return own
	}

	threat := "its new Pods may leave no node for those of " + describeObjects([]inventory.Object{victim.Object})
	return fix.Clauses(own, threat)
}

// costToItself returns what a restart costs the restarted workload.
func (a *adviser) costToItself(w *admit.Workload) string {
	// 1. Would every Pod come back?
	running := runningPods(w)
	if cost := costOfDeleting(running); cost != "" {
		return cost
	}
	isUncertain := func(it *admit.Item) bool {
		getsNewPod := it.IsPod() || it == w.Template() // the workload's other templates are not restarted
		return getsNewPod && a.mayNotRunAgain(it)
	}
	switch {
	case w.Kind == inventory.DaemonSet:
		return fixbuilder.RestartsDaemonSet
	case slices.ContainsFunc(w.Items, isUncertain):
		return mayStayPending
	case !w.RollsOut():
		return "each Pod is down until its replacement is ready"
	}

	// 2. Would the rollout finish, and leave a Pod running at all times?
	// stopped is the number of Pods that the rollout may take down at the same time.
	status := w.Status()
	stopped := min(status.Strategy.MaxUnavailable, len(running))
	stopsAll := stopped > 0 && stopped >= min(len(running), status.Wanted)

	// If the scan assumes settings that the namespace does not have yet, the advice is to restart only later, and
	// has no command (see forScenario). The rollout then need not be simulated.
	isPostponed := a.Cluster.AwaitsSettings(w.Object.Namespace)
	switch {
	case status.Partitioned:
		return "a rollout skips the Pods below its partition, so you would have to delete those one at a time"
	case stopsAll && stopped == 1:
		return "this stops its only Pod, so it is down until the new one is ready"
	case stopsAll:
		return fmt.Sprintf("its update strategy stops all %d Pods at once, so it is down until a new one is ready", stopped)
	case slices.ContainsFunc(running, func(it *admit.Item) bool { return it.Unready }):
		return "some of its Pods are not ready, so the rollout may not finish"
	case !isPostponed && !a.trials.FinishesRollout(w):
		return mayStayPending
	}

	// 3. Would enough Pods keep running?
	return costOfBudgets(a.trials, running[:stopped])
}

// costOfBudgets checks the Pods that are down at the same time. A rollout ignores PodDisruptionBudgets, but
// they say how many Pods a workload needs in order to serve.
func costOfBudgets(trials Trials, stopped []*admit.Item) string {
	if len(stopped) == 0 {
		return ""
	}
	budgets, err := trials.Budgets(stopped[0].Object.Namespace)
	if err != nil {
		return "its PodDisruptionBudgets could not be read, so this may stop more Pods than they allow"
	}

	// Mark the Pods as ready, so that each one counts against its budget.
	var pods []*corev1.Pod
	for _, it := range stopped {
		pod := it.ExistingPod()
		pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
		pods = append(pods, pod)
	}

	blocking := surge.NewDisruptionBudgets(budgets).Holds(pods) // the budgets that would block or slow the eviction of these Pods
	if len(blocking) > 0 {
		return fmt.Sprintf("this stops more Pods than PodDisruptionBudget %s allows", blocking[0].Budget.Name)
	}
	return ""
}

// describeReplacement says how to replace Pods of a workload that have no node, and what that costs.
func describeReplacement(w *admit.Workload, pending []*admit.Item) (step, risk string) {
	// A Job does not count the Pods that a suspension removes as failed.
	const suspend, deletionFails = "suspend the Job until its Pods are gone, and resume it", "deleting its Pods instead can make the Job fail"
	isJob := w.Kind == inventory.Job || w.Kind == inventory.CronJob

	switch cost := costOfDeleting(pending); {
	case isJob && diagnose.QueueOf(w) != "": // Kueue owns spec.suspend, and would resume the Job at once
		return "decide whether to delete the Job and submit it to Kueue again", "this discards its progress"
	case isJob && len(runningPods(w)) > 0:
		return "let its running Pods finish, or accept that they lose their work; then " + suspend, deletionFails
	case isJob:
		return suspend, deletionFails
	case cost != "":
		return "decide whether to delete the Pending Pods", cost
	}
	return "delete the Pending Pods", ""
}

// costOfDeleting returns the cost of deleting Pods. It is empty if their controllers replace them and no work is
// lost. It does not consider downtime.
func costOfDeleting(pods []*admit.Item) string {
	for _, it := range pods {
		// These are the rules of a drain. loss.Task is true for a Pod that runs to completion, as that of a Job does.
		// Neither Task nor Unmanaged depends on the Job object, so Losses gets none.
		loss := surge.Losses([]*corev1.Pod{it.ExistingPod()}, nil)[0]
		controller := podrequest.ControllerKind(it.Request)
		switch {
		case loss.Unmanaged || controller == nil:
			return "no controller replaces a deleted Pod"
		case loss.Task && it.IsScheduled():
			return fmt.Sprintf("a deleted Pod loses its work and can make its %s fail, so prefer to let it finish", controller.Kind)
		case loss.Task:
			return fmt.Sprintf("a deleted Pod counts as failed, which can make its %s fail", controller.Kind)
		case workload.Path(*controller) == "": // the controller is not a built-in workload
			return fmt.Sprintf("it is not known how its %s handles a deleted Pod", controller.Kind)
		}
	}
	return ""
}

// costOfEdit returns the cost of a patch. A rollout is not simulated together with those of the other workloads,
// so the cost is empty only if the patch stops nothing.
func costOfEdit(w *admit.Workload, patch workloadPatch) string {
	running := runningPods(w)
	switch {
	case w.Kind == inventory.DaemonSet:
		// This cost applies even if no Pod runs yet, because some may start before the user makes the edit. For
		// example, the webhook denies a DaemonSet's Pods on the nodes outside its namespace's allowed classes. The
		// controller then backs off, so the Pods on the other nodes start late, but they do start.
		return fixbuilder.RestartsDaemonSet
	case !patch.editsPods() || len(running) == 0:
		return ""
	case w.Kind == inventory.CronJob: // its existing Jobs keep their templates
		return ""
	case w.Kind == inventory.Job:
		return costOfDeleting(running)
	case !w.RollsOut():
		return "its running Pods must then be replaced"
	case w.Status().Strategy.MaxUnavailable >= len(running):
		return "this stops all its running Pods at once"
	}
	return "this restarts its Pods"
}
