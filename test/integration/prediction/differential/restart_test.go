package differential_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// This file compares the predictions for a change with what a restart of the workloads does.

// scenario is a state of a cluster and a change to it. Scenarios that run together share no node.
type scenario struct {
	name      string
	nodeSpecs []controlplane.NodeSpec
	before    []*unstructured.Unstructured // in the order of their creation
	handEdits []handEdit
	prepare   string // the arguments of a kubectl command that runs last before the predictions
	// The change is a file that is applied, or else the arguments of a kubectl command that changes Nodes.
	change     []*unstructured.Unstructured // the objects in changeText
	changeText string
	apply      string // clientSideApply or serverSideApply
	command    string
	// settings is nil unless the scenario is cluster-wide. If the settings differ, they are the change.
	settings *settingsChange

	editor           string // the user with the role edit
	foreignNamespace string // the admin audits it too
	// dropsBroken deletes the workloads that do not run before the change.
	dropsBroken bool

	namespaces []string // those that are governed before or after the change
	workloads  []*restarted
	neighbours []*restarted       // workloads of another namespace, which the change does not affect
	answers    map[string]*answer // by command
	changeFile string
	printed    []printedCommand // not yet run
	repaired   bool             // a printed command has changed what the answers were about
	repairs    []printedCommand // all such commands
	// wasRestarted is true once the test has restarted the workloads after the change.
	wasRestarted bool
	logged       bool
	score        string // see gateScore
}

func (s *scenario) changesNodes() bool {
	return s.command != "" || slices.ContainsFunc(s.change, hasKind("Node"))
}

func (s *scenario) hasNamespace(name string) bool {
	return slices.ContainsFunc(s.before, func(o *unstructured.Unstructured) bool { return o.GetNamespace() == name })
}

func TestRestarts_MatchReality(t *testing.T) {
	t.Parallel()
	seed := draws.Seed(t)
	// Every report reads all nodes and Pods, so several small clusters cost less than a large one.
	clusters, scenarios := draws.Size(1, 12), draws.Size(scenarioKinds, 2*scenarioKinds)
	clusterWide := draws.Size(clusterWideKinds, 12*clusterWideKinds)
	results := make([]map[string]int, clusters+int(clusterWide))
	t.Cleanup(func() { checkTotals(t, sumCounts(t, results)) })
	for i := range clusters {
		t.Run(fmt.Sprint("cluster", i), func(t *testing.T) {
			t.Parallel()
			g := generator{rand.New(rand.NewPCG(seed, uint64(i)))}
			var all []*scenario
			for n := range scenarios {
				all = append(all, g.scenario(t, fmt.Sprint("s", n), n%scenarioKinds))
			}
			c := startCluster(t, false, platform.LabelledOnly) // many scenarios start or end in an ungoverned namespace
			results[i] = c.counts
			c.runScenarios(all)
		})
	}
	for i := range clusterWide {
		t.Run(fmt.Sprint("wide", i), func(t *testing.T) {
			t.Parallel()
			index := clusters + int(i)
			g := generator{rand.New(rand.NewPCG(seed, uint64(index)))}
			isFirstOfKind := i < clusterWideKinds
			s := g.clusterWideScenario(t, "s", i%clusterWideKinds, isFirstOfKind)
			c := startCluster(t, false)
			results[index] = c.counts
			c.runScenarios([]*scenario{s})
			if isFirstOfKind && c.counts[allAnswers] == 0 {
				t.Error("no answer was compared")
			}
		})
	}
}

// checkTotals fails a run that has not tested enough.
func checkTotals(t *testing.T, counts map[string]int) {
	t.Helper()
	for _, what := range []string{
		"workloads that run", "workloads that break", "workloads with a Multi-Attach error", "evicted workloads",
		"commands that restart", "outages in the test's own restarts", "commands about a taint", restartedNeighbours, stoppedWorkloads,
	} {
		if counts[what] == 0 {
			t.Errorf("there were no %s", what)
		}
	}
	checkExcuses(t, counts)

	// The fixes are followed together, so a few may take each other's room.
	const minRepairedPercent = 75
	repaired, failed := counts[repairedByFirstFix], counts[failedFirstFix]
	if repaired == 0 || 100*repaired < minRepairedPercent*(repaired+failed) {
		t.Errorf("the first fix repaired %d of %d workloads, want at least %d%%", repaired, repaired+failed, minRepairedPercent)
	}
}

// sumCounts adds up the counts of several clusters, and logs them.
func sumCounts(t *testing.T, results []map[string]int) map[string]int {
	t.Helper()
	total := map[string]int{}
	for _, counts := range results {
		for what, count := range counts {
			total[what] += count
		}
	}
	for _, what := range slices.Sorted(maps.Keys(total)) {
		t.Logf("%5d %s", total[what], what)
	}
	return total
}

// maxPredictionRounds limits how often a scenario is predicted again after a printed command has changed it.
const maxPredictionRounds = 3

// runScenarios compares the predictions for the scenarios with what happens. It runs the commands that
// affinityctl prints before the change, after it, and after the restart.
func (c *cluster) runScenarios(all []*scenario) {
	// 1. Ask for predictions.
	c.setUp(all)
	all = slices.DeleteFunc(all, func(s *scenario) bool { return len(s.workloads) == 0 })
	placedBefore := c.nextPlacements(all)
	for unanswered, round := all, 0; len(unanswered) > 0 && round < maxPredictionRounds; round++ {
		for _, s := range unanswered {
			s.repaired = false
			c.predictScenario(s)
			if round == 0 {
				s.recordSafeWorkloads()
			}
		}
		c.followAdvice(all)
		unanswered = slices.DeleteFunc(slices.Clone(all), func(s *scenario) bool { return !s.repaired })
	}
	c.confirmPendingBefore(all)
	c.recordTemplates(all)

	// 2. Make the changes.
	usableBefore := c.usableNodes(func(pod *corev1.Pod) bool { return pod.Spec.NodeName != "" })
	barePods := c.barePods()
	preemptions := c.preemptions()
	c.clearServerCaches()
	evicted := c.watchPods(func() {
		c.makeChanges(all)
		c.awaitRest(workloadsOf(all))
	}).evicted()
	for i, s := range all {
		c.checkEvictions(s, evicted)
		if a := s.answers["impact"]; a != nil && !s.repaired && c.confirmLosses(a.losses) {
			a.hasOtherFinding = true
		}
		if !c.isGoverned(s) {
			continue // the advice would reverse the change, so it is asked for in step 4
		}
		c.askStatus(s)
		c.askOverview(s, s.editor, "audit")
		c.askWhy(s, []string{admin, s.editor}[i%2], s.workloads[i%len(s.workloads)])
		if s.foreignNamespace != "" {
			c.ask(s, admin, nil, "audit", "-n", s.foreignNamespace)
		}
	}
	c.followAdvice(all)

	// 3. Restart the other workloads, and compare. Some of them stop serving, which the watch must see.
	// The predictions cover only the restarts of the moving workloads. Any other restart can take the room of an idle
	// workload by chance, so the idle ones are tried in between.
	moving, staying := c.splitMoving(all, placedBefore)
	var lastIdle []*restarted
	restart := func() {
		c.restartRunning(moving)
		lastIdle = c.tryIdle(all)
		c.restartRunning(staying)
	}
	for _, h := range c.findHarm(restart) {
		if h.kind == harmOutage {
			c.counts["outages in the test's own restarts"]++
		}
	}
	preemptors := c.preemptions()
	maps.DeleteFunc(preemptors, func(uid types.UID, _ objectName) bool { return preemptions[uid].Name != "" })
	for _, s := range all {
		s.wasRestarted = true
		if len(s.repairs) > 0 {
			c.checkSafeWorkloads(s)
		}
		if s.repaired {
			for _, w := range s.workloads {
				c.excuse(changedByCommand, w.key())
			}
			continue
		}
		c.markRepacked(s, moving, usableBefore)
		c.checkAnswers(s, slices.Collect(maps.Values(preemptors)))
		if s.answers["impact"] != nil {
			c.scoreGate(s, s.stoppedByChange(evicted.Union(barePods.Difference(c.barePods()))))
		}
	}

	// 4. Ask what to do about the workloads that broke, and about the namespaces that are no longer governed.
	// The reports must also see Pods of idle workloads. All workloads are observed again, because a later restart may
	// have freed or taken their room.
	for _, w := range lastIdle {
		c.start(w)
	}
	c.awaitRest(workloadsOf(all))

	var stopped []*stoppedWorkload
	for _, s := range all {
		if s.settings != nil && s.settings.after == defaultSettings && !s.changesNodes() {
			stopped = append(stopped, c.checkStopped(s, usableBefore)...)
		}
		if at := slices.IndexFunc(s.workloads, func(w *restarted) bool { return w.broken != "" }); at >= 0 {
			c.askOverview(s, admin, "audit")
			c.askWhy(s, s.editor, s.workloads[at])
		} else if !c.isGoverned(s) {
			c.askOverview(s, admin, "audit")
		}
	}
	c.followAdvice(all)
	c.countRepairs(stopped)
}

// fault fails the test, and logs the scenario once.
func (c *cluster) fault(s *scenario, what, detail string) {
	c.t.Helper()
	c.counts[what]++
	c.t.Errorf("%s: %s: %s", s.name, what, detail)
	if !s.logged {
		s.logged = true
		text, err := json.Marshal([]any{s.nodeSpecs, s.before, s.change, cmp.Or(s.command, s.apply), fmt.Sprintf("%+v", s.settings)})
		objects.Must(c.t, err)
		c.t.Logf("%s: nodes, objects and change: %s", s.name, text)
	}
}

// checkEvictions checks that impact has failed, and has named each workload that a taint evicted.
func (c *cluster) checkEvictions(s *scenario, evicted sets.Set[objectName]) {
	for name := range evicted {
		if !slices.Contains(s.namespaces, name.Namespace) {
			continue
		}
		c.counts["evicted workloads"]++
		if a := s.answerOf("impact"); !a.failed || a.evicted[name.key()] == "" {
			c.fault(s, `false "safe"`, "impact for "+name.key()+": a taint evicted its Pod")
		}
	}
}

// checkAnswers compares the answers for a scenario with what has happened. preemptors holds the Pods of all
// scenarios that have preempted another.
func (c *cluster) checkAnswers(s *scenario, preemptors []objectName) {
	counts := c.counts
	fault := func(what, command, subject, detail string) {
		c.fault(s, what, fmt.Sprintf("%s for %s: %s", command, subject, detail))
	}
	broken := map[string]bool{}
	for _, w := range s.workloads {
		broken[w.key()] = w.broken != ""
		counts["workloads"]++
		if strings.HasPrefix(w.broken, multiAttach) {
			counts["workloads with a Multi-Attach error"]++
		}
		counts[map[bool]string{false: "workloads that run", true: "workloads that break"}[w.broken != ""]]++
	}
	preemptors = slices.DeleteFunc(slices.Clone(preemptors), func(pod objectName) bool { return !s.hasNamespace(pod.Namespace) })
	preempted := len(preemptors) > 0
	if preempted {
		counts["scenarios with preemption"]++
	}
	for command, a := range s.answers {
		// If two workloads need the same room, the scheduler's order decides, and the answer says no more than
		// that one of them fails. A rival that is said to fail in any case does not confirm that.
		lostTheRace := func(rival string) bool {
			return broken[rival] && (a.alarm(rival) == "" || len(rivalsIn(a.alarm(rival))) > 0)
		}
		for _, w := range s.workloads {
			key := w.key()
			counts[allAnswers]++
			switch alarm := a.alarm(key); {
			case alarm != "" && broken[key]:
				counts["answers: fails, and it did"]++
			case a.denied[key] != "" && w.deniedUntilRollout:
				counts["answers: denied, and it was until its rollout"]++
			case a.denied[key] == "" && slices.ContainsFunc(rivalsIn(alarm), lostTheRace):
				c.excuse(rivalFailed, command+" for "+key)
			case alarm != "":
				fault("false alarm", command, key, alarm)
			case a.capacity[key] != "" && broken[key] && c.hasShortage(w):
				counts["answers: may lack room, and it failed"]++
			case a.capacity[key] != "" && broken[key] && a.unknown[key] == "":
				fault("only a warning about room for another failure", command, key, a.capacity[key]+"; but: "+w.broken)
			case a.capacity[key] != "" && !broken[key]:
				counts["answers: may lack room, and it ran"]++
			case a.unknown[key] != "":
				c.excuse(unknownAnswer, command+" for "+key+": "+a.unknown[key])
			case broken[key] && w.brokenBefore && command == "adopt --undo": // it lists only what it would break
				c.excuse(failedBeforeUndo, key)
			case w.wasRepacked:
				c.excuse(repackedClass, command+" for "+key+": "+w.broken)
			case broken[key]:
				fault(`false "safe"`, command, key, w.broken)
			default:
				counts["answers: runs, and it did"]++
			}
		}
		certain := slices.ContainsFunc(s.workloads, func(w *restarted) bool { return a.preempts[w.key()] != "" && a.unknown[w.key()] == "" })
		switch {
		case preempted && a.warnsOfPreemption():
			counts["answers: may preempt, and it did"]++
		case preempted && len(a.preempts) == 0 && a.doubtsAll(preemptors):
			c.excuse(unknownPreemptor, fmt.Sprintf("%s for %v", command, preemptors))
		case preempted && len(a.preempts) == 0:
			fault(`false "safe"`, command, "preemption", fmt.Sprintf("%v preempted a Pod", preemptors))
		case !preempted && certain:
			fault("false alarm", command, "preemption", fmt.Sprint(a.preempts))
		}
		if !a.hasRightExitStatus(command) {
			fault("wrong exit status", command, "the namespace", fmt.Sprintf("%+v", *a))
		}
	}
}

// hasRightExitStatus reports whether the exit status of a command agrees with its messages.
func (a *answer) hasRightExitStatus(command string) bool {
	mustFail := len(a.unknown)+len(a.preempts) > 0
	for key := range a.pending {
		// impact and adopt --undo fail for what the change causes, which is nothing if the workload could not
		// run before it. confirmPendingBefore tests that on the control plane.
		mustFail = mustFail || !a.pendingBefore[key]
	}
	hasDenial := len(a.denied) > 0

	switch command {
	case "status": // it only warns about a restart that may fail
		hasAlarm := hasDenial || len(a.pending) > 0
		return a.failed == a.isBlocked || a.failed && hasAlarm
	case "adopt --inject": // its first step is audit mode, which denies nothing
		return a.failed == mustFail || a.failed && (hasDenial || len(a.capacity) > 0)
	case "impact":
		return a.failed == (mustFail || hasDenial) || a.failed && a.hasOtherFinding
	}
	return a.failed == (mustFail || hasDenial || a.hasOtherFinding)
}

var (
	rivalList = regexp.MustCompile(`no room both for it and for (.*?), which also restarts`)
	rivalName = regexp.MustCompile(`[^\s,]+/[^\s,]+`)
)

// rivalsIn returns the keys of the workloads of which a message says that they may fail instead.
func rivalsIn(message string) (keys []string) {
	for _, match := range rivalList.FindAllStringSubmatch(message, -1) {
		keys = append(keys, rivalName.FindAllString(match[1], -1)...)
	}
	return keys
}
