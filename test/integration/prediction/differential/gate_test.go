package differential_test

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// This file scores impact as a gate: one answer for a whole change, against whether the change stopped a workload.

// The scores. Each is also the key of its count.
const (
	harmlessPasses = "gate: a harmless change passes"
	harmlessWarns  = "gate: a harmless change warns"
	harmlessFails  = "gate: a harmless change fails"
	breakingPasses = `gate: a breaking change passes (false "safe")`
	breakingWarns  = "gate: a breaking change only warns"
	breakingFails  = "gate: a breaking change fails"
)

// gateScore scores the answer of impact. Pods that only have to move neither fail nor warn.
func (a *answer) gateScore(isBreaking bool) string {
	scores := []string{harmlessFails, harmlessWarns, harmlessPasses}
	if isBreaking {
		scores = []string{breakingFails, breakingWarns, breakingPasses}
	}

	switch {
	case a.failed:
		return scores[0]
	case len(a.capacity) > 0:
		return scores[1]
	}
	return scores[2]
}

// barePods returns the Pods that nothing would recreate after a preemption.
func (c *cluster) barePods() sets.Set[objectName] {
	c.t.Helper()
	var pods corev1.PodList
	objects.Must(c.t, c.api.List(c.t.Context(), &pods))

	names := sets.New[objectName]()
	for i := range pods.Items {
		if pod := &pods.Items[i]; len(pod.OwnerReferences) == 0 {
			names.Insert(workloadOf(pod))
		}
	}
	return names
}

// stoppedByChange returns the workloads that the change of a scenario has evicted or kept from restarting.
func (s *scenario) stoppedByChange(evicted sets.Set[objectName]) []string {
	a := s.answers["impact"]
	stopped := sets.New[string]()
	for _, w := range s.workloads {
		isUnrelated := w.brokenBefore || a.pendingBefore[w.key()] || w.wasRepacked && a.describe(w.key()) == "safe"
		if w.broken != "" && !isUnrelated {
			stopped.Insert(w.key())
		}
	}
	for name := range evicted {
		if s.hasNamespace(name.Namespace) {
			stopped.Insert(name.key())
		}
	}
	return stopped.UnsortedList()
}

// scoreGate counts the score of a scenario, given the workloads that its change has stopped.
func (c *cluster) scoreGate(s *scenario, stopped []string) {
	c.t.Helper()
	s.score = s.answers["impact"].gateScore(len(stopped) > 0)
	detail := "stopped: " + strings.Join(slices.Sorted(slices.Values(stopped)), ", ")
	if s.score == breakingPasses {
		c.fault(s, s.score, detail)
		return
	}

	c.counts[s.score]++
	c.t.Logf("%s: %s; %s", s.name, s.score, detail)
	if s.score == harmlessFails {
		c.t.Logf("%s: %+v", s.name, *s.answers["impact"])
	}
}

// gateFaults returns a message if the gate is too strict, too lax, or was not tested. Room is an estimate, so a small run
// may have one wrong score of each kind.
func gateFaults(counts map[string]int) (messages []string) {
	harmless := counts[harmlessPasses] + counts[harmlessWarns] + counts[harmlessFails]
	breaking := counts[breakingPasses] + counts[breakingWarns] + counts[breakingFails]
	if harmless == 0 || breaking == 0 {
		return []string{fmt.Sprintf("there were %d harmless and %d breaking changes", harmless, breaking)}
	}

	if counts[harmlessFails] > max(1, harmless/8) {
		messages = append(messages, fmt.Sprintf("%d of %d harmless changes fail", counts[harmlessFails], harmless))
	}
	if counts[breakingWarns] > max(1, breaking/3) {
		messages = append(messages, fmt.Sprintf("%d of %d breaking changes only warn", counts[breakingWarns], breaking))
	}
	return messages
}
