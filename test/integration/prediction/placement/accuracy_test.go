package placement_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// accuracy accumulates how well the previews predicted the scheduler's choices.
type accuracy struct {
	all, governed, inTie int
	predicted            [11]odds // bucketed by the predicted probability of the winner, in tenths
	oldest               odds     // for the oldest node of each tie, because kube-scheduler does not break ties uniformly
}

// odds holds the sum and variance of predicted probabilities, and how many predictions came true.
type odds struct {
	told, variance float64
	pods, taken    int
}

func oddsOf(told float64, taken bool) odds {
	one := odds{told: told, variance: told * (1 - told), pods: 1}
	if taken {
		one.taken = 1
	}
	return one
}

func (o *odds) add(other odds) {
	o.told, o.variance = o.told+other.told, o.variance+other.variance
	o.pods, o.taken = o.pods+other.pods, o.taken+other.taken
}

// String formats the predicted and actual rates per hundred Pods.
func (o odds) String() string {
	n := float64(o.pods) / 100
	return fmt.Sprintf("%4d Pods, told %.1f%%, taken %.1f%% (± %.1f by chance)", o.pods, o.told/n, float64(o.taken)/n, math.Sqrt(o.variance)/n)
}

// record stores the node that a Pod was bound to. An empty node means that it was unschedulable.
func (s *accuracy) record(t *testing.T, pod *corev1.Pod, seen *placement.Preview, node string) {
	t.Helper()
	if (node != "") != (seen.Verdict == placement.Fits) {
		t.Errorf("Pod %s was called %s and is on %q: %s", pod.Name, seen.Verdict, node, seen.Aggregate())
		return
	}
	if node == "" {
		return
	}
	s.all++
	if pod.Namespace == governed {
		s.governed++
	}
	if node == seen.Winner || slices.Contains(seen.Tie(), node) {
		s.inTie++
	} else {
		t.Logf("Pod %s went to %s; the best were %s %v\n%+v", pod.Name, node, seen.Winner, seen.Tie(), pod.Spec)
	}
	if tie := seen.Tie(); tie != nil {
		s.oldest.add(oddsOf(1/float64(len(tie)), node == tie[0]))
	}
	told := seen.Candidates[0].Odds
	s.predicted[int(math.Round(10*told))].add(oddsOf(told, node == seen.Winner))
}

// total returns the odds over all Pods.
func (s *accuracy) total() (all odds) {
	for _, o := range s.predicted {
		all.add(o)
	}
	return all
}

// String formats the calibration: predicted against actual rates.
func (s *accuracy) String() string {
	var text strings.Builder
	fmt.Fprintf(&text, "%d of %d Pods, %d of them governed, went to a node of the stated tie\n", s.inTie, s.all, s.governed)
	for in, o := range s.predicted {
		if o.pods > 0 {
			fmt.Fprintf(&text, "odds about %3d%%: %s\n", 10*in, o)
		}
	}
	fmt.Fprintf(&text, "all:             %s\nthe oldest node of a tie: %s", s.total(), s.oldest)
	return text.String()
}

// check requires that 99.5% of the Pods (all but one in a small run) went to a top-scoring node, and
// that the predicted rate is within two percentage points or within sampling error.
func (s *accuracy) check(t *testing.T) {
	t.Helper()
	t.Log(s)
	if missed := s.all - s.inTie; missed > max(1, s.all/200) {
		t.Errorf("%d of %d Pods went elsewhere", missed, s.all)
	}
	all := s.total()
	if off := math.Abs(all.told - float64(all.taken)); off > max(float64(all.pods)/50, 3*math.Sqrt(all.variance)) {
		t.Errorf("the odds are wrong: %s", all)
	}
}
