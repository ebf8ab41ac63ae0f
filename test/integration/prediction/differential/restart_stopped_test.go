package differential_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file checks status after a change of policy has stopped workloads, and counts how often its first fix works.

const (
	stoppedWorkloads   = "workloads that the policy stopped"
	repairedByFirstFix = "first fixes: repaired the workload"
	failedFirstFix     = "first fixes: did not repair the workload"
	skippedFirstFix    = "first fixes: not followed, because they need new nodes, moved data or a person"
)

// stoppedWorkload is a workload that a change of policy has stopped.
type stoppedWorkload struct {
	*restarted
	firstFix fix.Fix // zero if status offers none
}

// checkStopped returns the workloads that the change of a scenario has stopped, and checks that status fails for them.
// A workload that only lacks room on the nodes that it could use before does not count.
func (c *cluster) checkStopped(s *scenario, usableBefore nodesByWorkload) (stopped []*stoppedWorkload) {
	c.t.Helper()
	usableNow := c.usableNodes(func(pod *corev1.Pod) bool { return pod.Status.Phase == corev1.PodPending })
	for _, w := range s.workloads {
		name := objectName{w.object.GetNamespace(), w.object.GetName()}
		if w.broken != "" && !w.idle && !lacksRoom(w.broken, usableBefore[name], usableNow[name]) {
			stopped = append(stopped, &stoppedWorkload{restarted: w})
		}
	}
	if len(stopped) == 0 {
		return nil
	}

	var report struct {
		Conclusions []struct {
			Object            objectName
			Severity, Problem string
			Fixes             []fix.Fix
		}
	}
	failed := c.ask(s, admin, &report, "status")

	for _, w := range stopped {
		c.counts[stoppedWorkloads]++
		isProblem := false
		for _, conclusion := range report.Conclusions {
			if conclusion.Object.key() != w.key() {
				continue
			}
			c.t.Logf("%s is stopped: %s: %s", w.key(), conclusion.Severity, conclusion.Problem)
			isProblem = conclusion.Severity == "problem"
			if len(conclusion.Fixes) > 0 {
				w.firstFix = conclusion.Fixes[0]
			}
			if w.firstFix.Kind == fix.StayInside { // it names no edit, so take the other way on its line, which is the grant
				w.firstFix = conclusion.Fixes[1]
			}
		}
		if !failed || !isProblem {
			c.fault(s, "status does not fail for a stopped workload", w.key()+": "+w.broken)
		}
	}
	return stopped
}

// countRepairs follows the first fixes of all stopped workloads together, and counts those that then run.
func (c *cluster) countRepairs(stopped []*stoppedWorkload) {
	c.t.Helper()
	var followed []*stoppedWorkload
	for _, w := range stopped {
		if c.followFix(w) {
			followed = append(followed, w)
			continue
		}
		c.counts[skippedFirstFix]++
		c.t.Logf("%s: %s: %s", skippedFirstFix, w.key(), w.firstFix)
	}
	if len(followed) == 0 {
		return
	}

	c.clearServerCaches()
	c.recycleVolumes()
	var workloads []*restarted
	for _, w := range followed {
		if strings.Contains(w.firstFix.Text, "delete the Pending Pods") {
			c.kubectl(fmt.Sprintf("delete pods -n %s -l %s=%s --field-selector status.phase=Pending", w.object.GetNamespace(), workloadKey, w.object.GetName()))
		}
		c.patch(w.object, `{"metadata":{"labels":{"example.com/fixed":"true"}}}`) // ends the backoff of its controller
		workloads = append(workloads, w.restarted)
	}
	c.awaitRest(workloads)

	for _, w := range followed {
		result := repairedByFirstFix
		if w.broken != "" {
			result = failedFirstFix
		}
		c.counts[result]++
		c.t.Logf("%s: %s: %s: %s", result, w.key(), w.firstFix, w.broken)
	}
}

// offeredClass matches the first class in the list that a fix offers.
var offeredClass = regexp.MustCompile(`\((s-[ab])[,)]`)

// followFix makes the edit that the first fix of a workload describes. It returns false if the test cannot.
func (c *cluster) followFix(w *stoppedWorkload) bool {
	c.t.Helper()
	f := w.firstFix
	object := fmt.Sprintf("--namespace=%s %s %s", f.Object.Namespace, f.Object.Kind, f.Object.Name)
	change, isDryRun := strings.CutSuffix(f.Command, " --dry-run=client -o yaml | affinityctl impact -f -")
	class := offeredClass.FindStringSubmatch(f.Text)

	switch {
	case isDryRun:
		c.kubectl(strings.TrimPrefix(change, "kubectl "))
	case f.Command != "": // followAdvice has run it
	case f.Patch != "":
		c.kubectl(fmt.Sprintf("patch %s --type=merge -p '%s'", object, f.Patch))
	case f.Kind == fix.GrantClass:
		c.kubectl(fmt.Sprintf(`patch %s --type=merge -p '{"spec":{"exclusive":{"namespaces":[%q,%q]}}}'`, object, secondTeam, w.object.GetNamespace()))
	case f.Kind == fix.ChooseClass && class != nil:
		c.kubectl(fmt.Sprintf("annotate --overwrite %s %s=%s", object, policy.ClassAnnotation, class[1]))
	default:
		// A missing fix counts as one that fails.
		return slices.Contains([]fix.Kind{"", fix.Recreate}, f.Kind)
	}
	return true
}
