package e2e_test

import (
	"testing"

	"github.com/cozystack/affinityclass/test/framework/platform"
)

// The scheduler's messages for inter-Pod affinity failures.
const (
	affinityMismatch     = "didn't match pod affinity rules"
	antiAffinityMismatch = "didn't match pod anti-affinity rules"
	existingAntiAffinity = "didn't satisfy existing pods anti-affinity rules"
)

// The following tests check how the scheduler treats each translated binary affinity field.

// By default, the server denies a Pod whose requirement no node meets, so the scheduler would never see it.
func TestBinaryScheduling_Requirements(t *testing.T) {
	useOwnCluster(t, platform.Options{Values: []string{"binaryAffinity.unsatisfiableRequire=Warn"}})
	t.Run("require_with_tag", checkRequireWithTag)
	t.Run("require_without_tag", checkRequireWithoutTag)
	t.Run("other namespaces are ignored", checkIgnoresOtherNamespaces)
	t.Run("one Pod must have all required tags", checkOnePodMustHaveAllRequiredTags)
	t.Run("the first Pod of a group is scheduled", checkFirstPodOfGroupIsScheduled)
}

func checkRequireWithTag(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, "bin-with")
	const web = `{"require_with_tag":["web"]}`
	s.expectUnschedulable(t, affinityMismatch, testPod{name: "early", affinity: web})
	s.runPods(t, testPod{name: "web", tags: "web", on: s.b}, testPod{name: "db", tags: "db", on: s.c})
	s.expectAlwaysOnNode(t, s.b, testPod{affinity: web})
	s.expectUnschedulable(t, affinityMismatch, testPod{name: "elsewhere", affinity: web, only: s.c})
}

func checkRequireWithoutTag(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, "bin-without")
	const quiet = `{"require_without_tag":["batch","noisy"]}`
	s.runPods(t, testPod{name: "batch", tags: "batch", on: s.a}, testPod{name: "noisy", tags: "noisy", on: s.b})
	s.expectAlwaysOnNode(t, s.c, testPod{affinity: quiet})
	s.runPods(t, testPod{name: "late-batch", tags: "batch", on: s.c})
	s.expectUnschedulable(t, antiAffinityMismatch, testPod{name: "late", affinity: quiet})
}

func TestBinaryScheduling_PreferWithTag(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, "bin-prefer")
	const cache = `{"prefer_with_tag":["cache"]}`
	s.runPods(t, testPod{name: "cache", tags: "cache", on: s.c})
	s.expectAlwaysOnNode(t, s.c, testPod{affinity: cache})
	s.expectOnNode(t, s.a, testPod{name: "no-choice", affinity: cache, only: s.a})
}

func TestBinaryScheduling_PreferWithoutTag(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, "bin-avoid")
	const noisy = `{"prefer_without_tag":["noisy"]}`
	s.runPods(t, testPod{name: "noisy-a", tags: "noisy", on: s.a}, testPod{name: "noisy-b", tags: "noisy", on: s.b})
	s.expectAlwaysOnNode(t, s.c, testPod{affinity: noisy})
	s.expectOnNode(t, s.a, testPod{name: "no-choice", affinity: noisy, only: s.a})
}

// Only the sign of a weight is used.
func TestBinaryScheduling_WeightsActAsPreferences(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, "bin-weighted")
	s.runPods(t, testPod{name: "db", tags: "db", on: s.a}, testPod{name: "noisy", tags: "noisy", on: s.b})
	s.expectAlwaysOnNode(t, s.a, testPod{affinity: `{"db":1,"noisy":-1000}`})
}

func checkIgnoresOtherNamespaces(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, "bin-scope")
	other := s
	other.namespace = audited(t, "bin-scope-other")
	other.runPods(t, testPod{name: "web", tags: "web", on: s.a}, testPod{name: "batch", tags: "batch", on: s.b})
	s.expectUnschedulable(t, affinityMismatch, testPod{name: "with", affinity: `{"require_with_tag":["web"]}`})
	s.expectOnNode(t, s.b, testPod{name: "without", affinity: `{"require_without_tag":["batch"]}`, only: s.b})
}

// The following tests check the side effects of using native inter-Pod affinity.

func checkOnePodMustHaveAllRequiredTags(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, "bin-one")
	const both = `{"require_with_tag":["a","b"]}`
	s.runPods(t, testPod{name: "a", tags: "a", on: s.a}, testPod{name: "b", tags: "b", on: s.a})
	s.expectUnschedulable(t, affinityMismatch, testPod{name: "early", affinity: both})
	s.runPods(t, testPod{name: "both", tags: "a b", on: s.b})
	s.expectAlwaysOnNode(t, s.b, testPod{affinity: both})
}

func TestBinaryScheduling_RequireWithoutTagIsSymmetric(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, "bin-symmetry")
	const without = `{"require_without_tag":["x"]}`
	s.runPods(t, testPod{name: "there-a", affinity: without, on: s.a}, testPod{name: "there-b", affinity: without, on: s.b})
	s.expectAlwaysOnNode(t, s.c, testPod{tags: "x"})
	s.expectUnschedulable(t, existingAntiAffinity, testPod{name: "stuck", tags: "x", only: s.a})
	s.expectOnNode(t, s.a, testPod{name: "other", tags: "y", only: s.a})
}

// The scheduler normalizes each plugin's score to at most 100, then weights taints by three and
// inter-Pod affinity by two. So five tagged Pods on node a do not outweigh its PreferNoSchedule
// taint, and the one on node b decides between the untainted nodes.
func TestBinaryScheduling_PreferencesAreNormalized(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, "bin-sum", "bin-sum-a")
	for _, name := range []string{"1", "2", "3", "4", "5"} {
		s.runPods(t, testPod{name: name, tags: "cache", on: s.a})
	}
	s.runPods(t, testPod{name: "6", tags: "cache", on: s.b})
	s.expectAlwaysOnNode(t, s.b, testPod{affinity: `{"prefer_with_tag":["cache"]}`})
}

func checkFirstPodOfGroupIsScheduled(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, "bin-first")
	const group = `{"require_with_tag":["group"]}`
	s.expectUnschedulable(t, affinityMismatch, testPod{name: "no-member", affinity: group})
	s.expectOnNode(t, s.b, testPod{name: "first", tags: "group", affinity: group, only: s.b})
	s.expectUnschedulable(t, affinityMismatch, testPod{name: "elsewhere", tags: "group", affinity: group, only: s.a})
	s.expectAlwaysOnNode(t, s.b, testPod{tags: "group", affinity: group})
}
