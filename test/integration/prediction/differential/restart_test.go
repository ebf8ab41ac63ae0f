package differential_test

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
)

// This file compares the predictions for a change with what a restart of the workloads does.

// scenario is a state of a cluster and a change to it. Scenarios that run together share no node.
type scenario struct {
	name      string
	nodeSpecs []controlplane.NodeSpec
	before    []*unstructured.Unstructured // in the order of their creation
	change    []*unstructured.Unstructured // whole objects, as they are after the change
	// dropsBroken deletes the workloads that do not run before the change.
	dropsBroken bool

	namespaces []string // those that are governed before or after the change
	workloads  []*restarted
	answers    map[string]*answer // by command
}

func TestRestarts_MatchReality(t *testing.T) {
	seed, counts := draws.Seed(t), map[string]int{}
	clusters, scenarios := draws.Size(1, 5), draws.Size(12, 50)
	for i := range clusters {
		t.Run(fmt.Sprint("cluster", i), func(t *testing.T) {
			g := generator{rand.New(rand.NewPCG(seed, uint64(i)))}
			var all []*scenario
			for n := range scenarios {
				all = append(all, g.scenario(t, fmt.Sprint("s", n)))
			}
			startCluster(t, false).runScenarios(all, counts)
			t.Logf("so far: %v", counts)
		})
	}
	logCounts(t, counts)
	for _, what := range []string{"workloads that run", "workloads that break"} {
		if counts[what] == 0 {
			t.Errorf("there were no %s", what)
		}
	}
	// A few scenarios can exceed the share by chance.
	if most := draws.Size(25, 10); counts["answers: unknown"]*100 > most*counts["answers"] {
		t.Errorf("%d of %d answers are unknown, which is more than %d%%", counts["answers: unknown"], counts["answers"], most)
	}
}

// TestRestarts_WrittenCases runs each directory in testdata, or in AFFINITYCLASS_TEST_CASES, on a control
// plane of its own. testdata/README.md describes the files.
func TestRestarts_WrittenCases(t *testing.T) {
	files, err := filepath.Glob(filepath.Join(cmp.Or(os.Getenv("AFFINITYCLASS_TEST_CASES"), "testdata"), "*", "before.yaml"))
	if err != nil || len(files) == 0 {
		t.Fatalf("found no directory with a before.yaml: %v", err)
	}
	counts := map[string]int{}
	for _, file := range files {
		dir := filepath.Dir(file)
		t.Run(filepath.Base(dir), func(t *testing.T) {
			s := readScenario(t, dir)
			startCluster(t, false).runScenarios([]*scenario{s}, counts)
			for _, w := range s.workloads {
				t.Logf("%s: broken: %q", w.key(), w.broken)
				for _, command := range slices.Sorted(maps.Keys(s.answers)) {
					t.Logf("  %s: %s", command, s.answers[command].describe(w.key()))
				}
			}
			if len(s.workloads) == 0 {
				t.Error("no Deployment, StatefulSet, DaemonSet, CronJob or suspended Job is in a namespace that is governed before or after the change")
			}
		})
	}
	logCounts(t, counts)
}

func logCounts(t *testing.T, counts map[string]int) {
	t.Helper()
	for _, what := range slices.Sorted(maps.Keys(counts)) {
		t.Logf("%5d %s", counts[what], what)
	}
}

func readScenario(t *testing.T, dir string) *scenario {
	t.Helper()
	s := &scenario{name: filepath.Base(dir), change: readObjects(t, filepath.Join(dir, "change.yaml"))}
	for _, object := range readObjects(t, filepath.Join(dir, "before.yaml")) {
		if object.GetKind() != "Node" {
			s.before = append(s.before, object)
			continue
		}
		var node corev1.Node
		must(t, runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, &node))
		s.nodeSpecs = append(s.nodeSpecs, controlplane.NodeSpec{Name: node.Name, Labels: node.Labels, Taints: node.Spec.Taints, Capacity: node.Status.Allocatable})
	}
	return s
}

func readObjects(t *testing.T, path string) (objects []*unstructured.Unstructured) {
	t.Helper()
	file, err := os.Open(path)
	must(t, err)
	defer file.Close()
	for decoder := utilyaml.NewYAMLToJSONDecoder(file); ; {
		var text json.RawMessage
		err := decoder.Decode(&text)
		if errors.Is(err, io.EOF) {
			return objects
		}
		if err == nil && len(text) > 0 && string(text) != "null" {
			objects = append(objects, &unstructured.Unstructured{})
			err = objects[len(objects)-1].UnmarshalJSON(text)
		}
		if err != nil {
			t.Fatalf("%s: %v", path, err)
		}
	}
}

// runScenarios sets the scenarios up, asks for predictions, makes the changes, restarts the workloads and
// compares.
func (c *cluster) runScenarios(all []*scenario, counts map[string]int) {
	c.setUp(all)
	for _, s := range all {
		c.predictScenario(s)
	}
	c.confirmPendingBefore(all)
	preemptions := c.preemptions()
	for _, s := range all {
		for _, object := range s.change {
			c.applyObject(object)
		}
	}
	c.clearServerCaches()
	for _, s := range all {
		c.askStatus(s)
	}
	c.restartWorkloads(all)
	victims := c.preemptions()
	maps.DeleteFunc(victims, func(uid types.UID, _ string) bool { return preemptions[uid] != "" })
	for _, s := range all {
		c.checkAnswers(s, slices.Collect(maps.Values(victims)), counts)
	}
}

// checkAnswers compares the answers for a scenario with what has happened. victims holds the namespace of each
// preempted Pod.
func (c *cluster) checkAnswers(s *scenario, victims []string, counts map[string]int) {
	fault := func(what, command, subject, detail string) {
		counts[what]++
		c.t.Errorf("%s: %s of %s for %s: %s", s.name, what, command, subject, detail)
		if text, err := json.Marshal([]any{s.nodeSpecs, s.before, s.change}); err == nil {
			c.t.Logf("%s: nodes, objects and change: %s", s.name, text)
		}
	}
	broken := map[string]bool{}
	for _, w := range s.workloads {
		broken[w.key()] = w.broken != ""
		counts["workloads"]++
		counts[map[bool]string{false: "workloads that run", true: "workloads that break"}[w.broken != ""]]++
	}
	preempted := slices.ContainsFunc(s.before, func(o *unstructured.Unstructured) bool { return slices.Contains(victims, o.GetNamespace()) })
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
			counts["answers"]++
			switch alarm := a.alarm(key); {
			case alarm != "" && broken[key]:
				counts["answers: fails, and it did"]++
			case a.denied[key] == "" && slices.ContainsFunc(rivalsIn(alarm), lostTheRace):
				counts["answers: it or a named rival fails, and the rival did"]++
			case alarm != "":
				fault("false alarm", command, key, alarm)
			case a.unknown[key] != "":
				counts["answers: unknown"]++
			case broken[key] && w.brokenBefore && command == "adopt --undo": // it lists only what it would break
				counts["answers: not broken by the change, and it failed before"]++
			case broken[key]:
				fault(`false "safe"`, command, key, w.broken)
			default:
				counts["answers: runs, and it did"]++
			}
		}
		certain := slices.ContainsFunc(s.workloads, func(w *restarted) bool { return a.preempts[w.key()] != "" && a.unknown[w.key()] == "" })
		switch {
		case preempted && len(a.preempts)+len(a.unknown) == 0:
			fault(`false "safe"`, command, "preemption", "a Pod was preempted")
		case !preempted && certain:
			fault("false alarm", command, "preemption", fmt.Sprint(a.preempts))
		case !a.hasRightExitStatus(command):
			fault("wrong exit status", command, "the namespace", fmt.Sprintf("it fails: %t", a.failed))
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
	switch command {
	case "status":
		return true // its other checks decide too
	case "adopt --inject": // its first step is audit mode, which denies nothing
		return a.failed == mustFail || a.failed && len(a.denied) > 0
	case "impact": // it also fails if a running Pod is left outside its class
		return a.failed || !mustFail && len(a.denied) == 0
	}
	return a.failed == (mustFail || len(a.denied) > 0)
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
