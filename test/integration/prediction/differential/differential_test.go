// Package differential_test compares what affinityctl predicts with what a real API server, its
// controllers and the scheduler do. KWOK stands in for the kubelets.
//
// TestPredictions_MatchReality covers the policy. Random workloads first run in ungoverned namespaces. Each namespace
// is then adopted, and later gets another random change. For both, the test asks for a prediction, makes the change,
// asks status, deletes the Pods, and asks status again. No answer may miss a workload that the change breaks (a false
// "safe"), or report one that runs (a false alarm).
//
// Its nodes have room for everything. TestRestarts_MatchReality covers small nodes, neighbours, rollouts,
// changes to workloads, Nodes and the whole cluster, and the commands that affinityctl prints.
// TestRestarts_WrittenCases runs cases from files in the same way. TestRestarts_BusyCluster scores impact as a gate
// on nearly full pools.
package differential_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness/draws"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

func TestPredictions_MatchReality(t *testing.T) {
	t.Parallel()
	seed := draws.Seed(t)
	var results []map[string]int
	clusters, namespaces := draws.Size(1, 5), draws.Size(12, 25)
	for i := range clusters {
		t.Run(fmt.Sprint("cluster", i), func(t *testing.T) {
			g := generator{rand.New(rand.NewPCG(seed, uint64(i)))}
			c := newCluster(t, g, namespaces, i%2 == 0)
			results = append(results, c.counts)
			c.compare(func(n *namespace, _ int) change { return g.adoption(n) })
			c.compare(g.laterChange)
			c.counts["workloads"] += len(c.workloads())
		})
	}

	counts := sumCounts(t, results)
	checkExcuses(t, counts)
	for _, what := range []string{"runs -> runs", "runs -> denied", "runs -> pending", "Pending, cause: not the policy"} {
		if counts[what] == 0 {
			t.Errorf("no workload had the outcomes %s", what)
		}
	}
}

// compare makes one change in every namespace, and checks the answers of affinityctl.
func (c *cluster) compare(generate func(*namespace, int) change) {
	counts := c.counts
	c.queueBarePods()
	var changes []change
	var predictions []prediction
	before := map[*workload]outcome{}
	for i, n := range c.namespaces {
		changes = append(changes, generate(n, i))
		predictions = append(predictions, c.predict(n, changes[i]))
		for _, w := range n.workloads {
			before[w] = w.now
		}
	}
	c.denials.sinceChange.Clear()
	for _, change := range changes {
		c.apply(change)
	}
	c.clearServerCaches()
	for i := range predictions {
		if c.confirmLosses(predictions[i].losses) {
			predictions[i].hasOtherFinding = true
		}
	}
	statusBefore := c.status()
	c.recreatePods()
	repaired := c.deniedUntilRepair()
	statusAfter := c.status()
	c.attributeOutcomes()

	for i, n := range c.namespaces {
		change, mustFail, allRun := changes[i], false, true
		adopting := change.command != nil && !slices.Contains(change.command, "--undo")
		for _, w := range n.workloads {
			was, now := before[w].kind, w.now.kind
			counts[was+" -> "+now]++
			inWrongClass := sync.OnceValue(func() bool { return c.isDownInWrongClass(n, w) })
			const afterRestart = "status after the restart"
			check := func(command string, p prediction, required, forbidden bool) {
				counts[allAnswers]++
				alarm, raised := p.alarms[w.key()]
				hadPods := before[w].scheduled > 0 && command != afterRestart // the restart deletes them
				fault := ""
				switch {
				case w.now.noNodes && alarm.kind == denied: // there is no Pod to deny
					c.excuse(daemonSetWithoutNodes, command+" for "+w.key())
					return
				case w.now.noNodes && required && !raised && p.emptyClass[w.key()] && !hadPods:
					// An empty class is only a warning while no Pod is at risk.
					c.excuse(daemonSetWithoutPods, command+" for "+w.key())
					return
				case required && !raised:
					fault = `false "safe"`
				case forbidden && alarm.kind == pending && inWrongClass():
					c.excuse(needsAnotherClass, command+" for "+w.key())
					return
				case forbidden && alarm.kind == denied && repaired.Has(w) && command != afterRestart:
					c.excuse(deniedBeforeRepair, command+" for "+w.key())
					return
				case forbidden && raised:
					fault = "false alarm"
				case required && alarm.kind != now:
					fault = "wrong outcome"
				default:
					return
				}
				counts[fault+" of "+command]++
				c.t.Errorf("%s of %s for %T %s (%s): ungoverned %s, before %s, now %v; reported %v\n%s",
					fault, command, w.object, w.key(), change.name, w.ungoverned.kind, was, w.now, alarm, c.describe(n, w))
			}
			broken := was != denied && (now == denied || was != gated && w.now.waiting > before[w].waiting)
			_, bare := w.object.(*corev1.Pod)
			if bare && was == denied { // it may not exist
				allRun = false
				continue
			}
			if now == pending {
				counts["Pending, cause: "+cmp.Or(w.now.cause, "not the policy")]++
			}
			if w.now.noNodes {
				counts["DaemonSets without nodes"]++
			}
			// adopt reports what the policy causes. impact and adopt --undo report what the change causes.
			ours, innocent := w.now.cause == byPolicy, w.now.cause == ""
			unaffected := was == pending && now == pending && !broken && !w.hasNewPending(before[w])
			check("the prediction", predictions[i], broken, now == runs || adopting && innocent || !adopting && unaffected)
			// Until the restart, status also reports what the previous policy did to the Pods.
			isUnrelated := innocent && before[w].cause == ""
			if isUnrelated && awaitsRestart(before[w], w.now, statusBefore.reasons[w.key()]) {
				c.excuse(pendingUntilRestart, w.key())
			} else {
				check("status before the restart", statusBefore, broken && ours, isUnrelated)
			}
			check(afterRestart, statusAfter, ours || !innocent && !w.now.noNodes, innocent)

			// The first step of an adoption is audit mode, which denies nothing.
			mustFail, allRun = mustFail || broken && (!adopting || now == pending), allRun && now == runs
		}
		mustPass := allRun && !predictions[i].hasOtherFinding
		if failed := predictions[i].failed; mustFail && !failed || mustPass && failed {
			counts["wrong exit status"]++
			c.t.Errorf("namespace %s (%s): the command fails: %t, but all workloads run: %t", n.object.Name, change.name, failed, allRun)
		}
	}
}

// describe returns what a workload's outcome depends on.
func (c *cluster) describe(n *namespace, w *workload) string {
	var text strings.Builder
	for _, node := range c.nodes {
		fmt.Fprintf(&text, "%s%v ", node.Name, node.Taints)
	}
	fmt.Fprintf(&text, "\nnamespace: %v %v\n", n.object.Labels, n.object.Annotations)
	write := func(name string, value any) {
		encoded, err := json.Marshal(value)
		objects.Must(c.t, err)
		fmt.Fprintf(&text, "%s: %s\n", name, encoded)
	}
	for _, class := range n.classes {
		write(class.Name, class.Spec)
	}
	for _, object := range n.storage {
		if volume, ok := object.(*corev1.PersistentVolume); ok && workloadName.FindString(volume.Name) == w.object.GetName() {
			fmt.Fprintf(&text, "%s: %s\n", volume.Name, volume.Spec.NodeAffinity.Required.NodeSelectorTerms[0].MatchExpressions[0].Values)
		}
	}
	object := w.object.DeepCopyObject().(client.Object)
	object.SetManagedFields(nil)
	write("workload", object)
	return text.String()
}
