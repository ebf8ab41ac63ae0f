package advise

import (
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
)

// This file builds every command that edits a cluster, and decides which patches a scan prints. Each function
// runs its own trial, so a caller cannot declare a change harmless. A test keeps other files from building such
// commands.

// adviser chooses and tries the fixes of one scan.
type adviser struct {
	*diagnose.Diagnosis
	trials   Trials
	restarts restarts
	patches  map[triedPatch]restart.Phase // the Pods of a workload share their fixes
	edits    []Edit                       // of the commands that offer has built
}

type triedPatch struct {
	workload *admit.Workload
	patch    string
}

func newAdviser(d *diagnose.Diagnosis, trials Trials) *adviser {
	return &adviser{Diagnosis: d, trials: trials, restarts: restarts{}, patches: map[triedPatch]restart.Phase{}}
}

// withoutPatches returns the fixes with their text, and without the patches, which nothing has tried.
func withoutPatches(fixes []fix.Fix) []fix.Fix {
	fixes = slices.Clone(fixes)
	for i := range fixes {
		fixes[i].Patch = ""
	}
	return fixes
}

// offer returns the proposed fixes of a Pod or template as a report may print them, in the order of fix.Order. It tries
// the patch of the first fix. The alternatives keep only their text, because each trial is a simulation. If the Item is
// nil, no patch is tried.
func (a *adviser) offer(it *admit.Item, proposed []fix.Fix) []fix.Fix {
	proposed = fix.Order(proposed)
	if it == nil || len(proposed) == 0 {
		return withoutPatches(proposed)
	}
	w := targetOf(a.Cluster, it)
	if w.unsaved { // the workload comes from a file, so its patches do not edit a cluster
		return proposed
	}
	if proposed[0].Kind == fix.Recreate && losesAllNodes(it) {
		return []fix.Fix{correct(fixbuilder.PostponeRestart)}
	}

	// A scan cannot try the patch of another object. For a release, it would have to render the chart.
	offered := withoutPatches(proposed)
	for i, f := range proposed {
		if f.Patch != "" && f.Object == fixObject(w.Object) {
			isBest := i == 0
			offered[i] = a.offerPatch(w, f, isBest)
		}
	}

	// If a person must choose between two ways, the report has no command in any format.
	recommended := fix.Recommend(offered).Joined()
	offered[0].Command = recommended.Command
	if gotCommand := recommended.Command != "" && proposed[0].Command == ""; gotCommand {
		a.recordEdit(w, &offered[0])
	}
	return offered
}

// offerPatch returns a fix as a report may print it. Only the best fix is tried, and the outcome of the trial decides
// what the fix keeps:
//
//   - Pending: some Pod would not run. The fix loses its patch, and says that it is not enough.
//   - Unknown, which includes a fix that was not tried: the fix loses its patch, but still gets the further
//     steps and the cost of the change (step 2).
//   - Runs: all Pods would run. The fix keeps its patch, and gets the same additions.
//
// With the outcome Runs, the fix also gets a command if the change:
//
//   - stops no running Pod;
//   - has no condition, and gives up nothing that somebody chose;
//   - would not be reverted by a chart or a GitOps tool that deploys the workload.
func (a *adviser) offerPatch(w target, f fix.Fix, isBest bool) fix.Fix {
	// 1. Try the patch.
	editable := w.editable()
	templatePath := editable.Template // such as spec.template; empty if w.Template() is nil
	patch, understood := splitPatch(f.Patch, templatePath)
	outcome := restart.Unknown
	if isBest && understood {
		key := triedPatch{w.Workload, f.Patch}
		if _, tried := a.patches[key]; !tried {
			a.patches[key] = a.tryPatch(w, patch)
		}
		outcome = a.patches[key]
	}

	allPodsRun := outcome == restart.Running
	if !allPodsRun {
		f.Patch = ""
	}
	if outcome == restart.Pending {
		return f.WithRisk("that alone would not let all its Pods run")
	}

	// The remaining steps need the template of a built-in workload, and a patch that splitPatch understands.
	if w.Template() == nil || !understood {
		return f
	}

	// 2. Add what else the change requires and costs.
	wouldBeReverted := editable.Source != ""                  // Source says where to make the change instead
	isEditable := !wouldBeReverted && w.Kind != inventory.Job // the template of a Job is immutable

	// A Deployment and a DaemonSet replace their Pending Pods themselves. Deleting the Pods of a CronJob would not
	// help, because its existing Jobs keep their templates. The Pending Pods of any other workload must be deleted.
	needsDeletion := w.Kind != inventory.Deployment && w.Kind != inventory.DaemonSet && w.Kind != inventory.CronJob
	deletesPending := patch.editsPods() && isEditable && needsDeletion && w.Pending > 0
	if deletesPending {
		f = w.withReplacement(f, "")
	}
	if cost := costOfEdit(w.Workload, patch); cost != "" {
		return f.WithRisk(cost)
	}

	// 3. Add the command, if it is harmless.
	if !allPodsRun || !isEditable || f.Condition != "" || a.overridesChoice(w, f.Kind) {
		return f
	}
	if patch.editsPods() {
		f.Command = f.Object.PatchCommand(f.Patch)
	} else { // the patch only sets the class annotation of the workload
		f.Command = f.Object.Kubectl("annotate --overwrite", policy.ClassAnnotation+"="+patch.class)
	}
	if deletesPending {
		if deletion := deleteCommand(w, unschedulablePods(w.Workload)); deletion != "" && f.Command != "" {
			f.Command += " && " + deletion
		} else {
			f.Command = "" // a part of a fix may do harm
		}
	}
	return f
}

// overridesChoice reports whether a kind of fix gives up something that the admin or the workload's author chose.
// The name of a class that does not exist is only a misspelling.
func (a *adviser) overridesChoice(w target, kind fix.Kind) bool {
	exists := func(class string) bool { return slices.Contains(a.Cluster.State.Policy().Names(), class) }
	replacesClass := kind == fix.NameClass && slices.ContainsFunc(w.Classes, exists)
	return needsDecision(kind) || replacesClass
}

// fixFor returns the fix that replaces the running Pods of a workload. Only restartForExclusion also advises that.
func (all restarts) fixFor(w target) fix.Fix {
	if slices.ContainsFunc(w.Items, losesAllNodes) {
		return correct(fixbuilder.PostponeRestart)
	}

	step := "restart it"
	switch {
	case w.isPod():
		step = "delete the Pod and create it again"
	case w.Kind != inventory.DaemonSet && slices.ContainsFunc(w.Items, (*admit.Item).IsDaemonPod):
		// Only a write of a DaemonSet updates the class in its template.
		step = "restart the DaemonSets that it owns, and delete any other Pods one at a time"
	case w.Kind == inventory.DaemonSet && !w.RollsOut():
		step = "restart it, and then delete its Pods one at a time"
	case !w.RollsOut():
		step = "delete its Pods one at a time"
	}

	cost, tried := all[w.Workload]
	if !tried {
		cost = "this may stop running Pods"
	}
	return recreate(w, step, cost, w.RollsOut() && !w.unsaved)
}

// recreate returns a fix that replaces Pods. If that costs nothing, and a restart is all it takes, the fix has the command.
func recreate(w target, step, cost string, isRestart bool) fix.Fix {
	f := fix.Fix{Kind: fix.Recreate, Actor: fix.User, Object: fixObject(w.Object), Text: step}
	switch {
	case cost != "":
		f.Text, f.Risk = "decide whether to "+step, cost
	case isRestart:
		f.Command = f.Object.Kubectl("rollout restart")
	}
	return f
}

// restartForExclusion returns the fix that makes the server exclude reserved nodes in the template of a DaemonSet. It
// has a command if the DaemonSet keeps its nodes, and its rollout is known to finish.
func (a *adviser) restartForExclusion(it *admit.Item) fix.Fix {
	w := targetOf(a.Cluster, it)
	isRestart := w.Kind == inventory.DaemonSet && w.Template() != nil
	if !isRestart {
		return recreate(w, "restart the DaemonSets that it owns before the nodes join", "", isRestart)
	}

	var cost string
	running := len(runningPods(w.Workload))
	switch {
	case it.DaemonNodes.Lost > 0:
		cost = "this takes it off some nodes"
	case slices.ContainsFunc(w.Items, a.mayNotRunAgain), !a.trials.FinishesRollout(w.Workload):
		cost = mayStayPending
	case w.RollsOut() && running > 1 && w.Status().Strategy.MaxUnavailable >= running:
		cost = "its update strategy stops all its Pods at once"
	}
	return recreate(w, "restart it before the nodes join", cost, isRestart)
}

// replacePending returns the fix that replaces Pods without a node. It has a command if the restart stage has
// found a node for each replacement.
func (a *adviser) replacePending(w target, pending []*admit.Item) fix.Fix {
	if w.isPod() {
		return fix.Fix{Kind: fix.Recreate, Actor: fix.User, Text: "delete the Pod and create it again"}
	}

	f := fix.Fix{Kind: fix.Recreate, Actor: fix.User}
	f.Text, f.Risk = describeReplacement(w.Workload, pending)
	if !slices.ContainsFunc(pending, a.mayNotRunAgain) {
		f.Command = deleteCommand(w, pending)
	}
	return f
}

// endBackoff returns the fix that makes a controller retry now. The annotation changes no template, and so needs no
// trial. An operator's workload gets no command, because some operators replace one whose annotations have changed.
func endBackoff(w target) fix.Fix {
	f := fix.Fix{Kind: fix.Retry, Actor: fix.User, Object: fixObject(w.Object), Text: "wait for the controller to retry"}.If("if the admission server is up")
	command := f.Object.Kubectl("annotate --overwrite", "retried-at=")
	if w.Kind.Group == inventory.Deployment.Group && command != "" && !w.unsaved {
		f.Text = "make the controller retry now"
		f.Command = command + `"$(date +%s)"`
	}
	return f
}

// maxNamesInCommand limits the length of a command. The next scan reports the remaining objects.
const maxNamesInCommand = 50

// deleteCommand returns the command that deletes Pods of a workload, or "" if that would lose anything.
func deleteCommand(w target, pods []*admit.Item) string {
	if len(pods) == 0 || costOfDeleting(pods) != "" {
		return ""
	}

	var names []string
	for _, it := range pods[:min(len(pods), maxNamesInCommand)] {
		names = append(names, it.Object.Name)
	}
	first := fix.Object{Kind: state.Pod.Kind, Namespace: w.Object.Namespace, Name: names[0]}
	return first.Kubectl("delete --ignore-not-found", names[1:]...)
}
