package placement_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// withTags adds tags to a Pod. The label values do not matter.
func withTags(tags ...string) func(*v1.Pod) {
	return func(p *v1.Pod) {
		for _, tag := range tags {
			p.Labels[binaryaffinity.TagPrefix+tag] = "any"
		}
	}
}

// binary sets a Pod's binary affinity annotation.
func binary(text string) func(*v1.Pod) {
	return func(p *v1.Pod) { p.Annotations = map[string]string{binaryaffinity.Annotation: text} }
}

// translated adds the terms for a Pod's binary affinity, as admission does.
func translated(p *v1.Pod) {
	parsed, errs := binaryaffinity.Of(p.Annotations, binaryaffinity.Path(nil))
	if len(errs) > 0 {
		panic(errs)
	}
	p.Spec.Affinity = binaryaffinity.Translate(parsed.Value, p.Spec.Affinity).Append(p.Spec.Affinity)
}

func withoutHostname(n *v1.Node) { delete(n.Labels, v1.LabelHostname) }

const (
	withWeb      = `{"require_with_tag":["web"]}`
	withoutBatch = `{"require_without_tag":["batch"]}`
	noWeb        = "require_with_tag web: no Pod on the node has this tag"
	hasBatch     = "require_without_tag batch: a Pod on the node has this tag"
)

func TestBinaryFilter_Requirements(t *testing.T) {
	web, batch := pod("web", on("a"), withTags("web")), pod("job", on("a"), withTags("batch"))
	tests := []struct {
		reason string
		state  []any
		pod    *v1.Pod
		want   string // candidates, by name
		why    string // the aggregate
	}{
		{"require_with_tag needs a Pod with the tag", []any{node("a"), node("b"), web}, pod("new", binary(withWeb)), "a", "1 node(s): " + noWeb},
		{"require_without_tag drops a node with the tag", []any{node("a"), node("b"), batch}, pod("new", binary(withoutBatch)), "b", "1 node(s): " + hasBatch},
		{"the Pod affinity stage skips translated terms", []any{node("a"), node("b"), web}, pod("new", binary(withWeb), translated), "a", "1 node(s): " + noWeb},
		{"the Pod anti-affinity stage skips translated terms", []any{node("a"), node("b"), batch}, pod("new", binary(withoutBatch), translated), "b", "1 node(s): " + hasBatch},
		{"one Pod must have all required tags", []any{node("a"), web, pod("db", on("a"), withTags("db"))}, pod("new", binary(`{"require_with_tag":["db","web"]}`)), "",
			"1 node(s): require_with_tag: no single Pod on the node has all the tags"},
		{"it is evaluated last", []any{node("a", cordoned), node("b")}, pod("new", binary(withWeb)), "", "1 node(s): node unschedulable; 1 node(s): " + noWeb},
		{"the first of a group is rejected, although Pod affinity would allow it", []any{node("a")}, pod("new", withTags("web"), binary(withWeb), translated), "", "1 node(s): " + noWeb},
		{"the Pod's own tag does not satisfy require_with_tag", []any{node("a"), pod("new", on("a"), withTags("web"))}, pod("new", withTags("web"), binary(withWeb)), "", "1 node(s): " + noWeb},
		{"the Pod's own tag does not violate require_without_tag", []any{node("a"), pod("new", on("a"), withTags("batch"))}, pod("new", withTags("batch"), binary(withoutBatch)), "a", ""},
		{"an earlier Pod with the same name counts", []any{node("a"), web}, pod("web", func(p *v1.Pod) { p.UID = "another" }, binary(withWeb)), "a", ""},
		{"a tag in another namespace does not satisfy require_with_tag", []any{node("a"), pod("web", in("bank"), on("a"), withTags("web"))}, pod("new", binary(withWeb)), "", "1 node(s): " + noWeb},
		{"a tag in another namespace does not violate require_without_tag", []any{node("a"), pod("job", in("bank"), on("a"), withTags("batch"))}, pod("new", binary(withoutBatch)), "a", ""},
		{"a finished Pod is ignored", []any{node("a"), pod("web", on("a"), withTags("web"), done)}, pod("new", binary(withWeb)), "", "1 node(s): " + noWeb},
		{"the tags of a Machine are ignored", []any{node("a"), machineOn("a", binaryaffinity.TagPrefix+"web")}, pod("new", binary(withWeb)), "", "1 node(s): " + noWeb},
		{"require_with_tag drops a node without the hostname label", []any{node("a", withoutHostname), web}, pod("new", binary(withWeb)), "", "1 node(s): node has no label kubernetes.io/hostname"},
		{"require_without_tag does not need the hostname label", []any{node("a", withoutHostname), node("b", withoutHostname), batch}, pod("new", binary(withoutBatch)), "b", "1 node(s): " + hasBatch},
		{"a malformed value is ignored", []any{node("a")}, pod("new", binary(`{"require_with_tag":"web"}`)), "a", ""},
		{"a preference drops no node", []any{node("a"), batch}, pod("new", binary(`{"prefer_without_tag":["batch"]}`), translated), "a", ""},
		{"the Pod's own affinity term still applies", []any{node("a"), node("b"), web}, pod("new", binary(`{"prefer_with_tag":["web"]}`), near("web", host)), "a",
			"1 node(s): pod affinity app=web on " + host + " not satisfied"},
		{"the translated terms of an existing Pod apply", []any{node("a"), node("b"), pod("db", on("a"), binary(withoutBatch), translated)}, pod("new", withTags("batch")), "b",
			"1 node(s): excluded by the anti-affinity of an existing Pod: " + binaryaffinity.TagPrefix + "batch on " + host},
	}
	for _, tt := range tests {
		t.Run(tt.reason, func(t *testing.T) {
			p := ask(t, cluster(tt.state...), tt.pod)
			got := names(p)
			slices.Sort(got)
			if diff := cmp.Diff([]string{tt.want, tt.why}, []string{strings.Join(got, " "), p.Aggregate()}); diff != "" {
				t.Errorf("candidates and reasons (-want +got):\n%s", diff)
			}
		})
	}
}

// machineOn returns a scheduled Machine with a label.
func machineOn(name, label string) string {
	return `{"apiVersion":"kairon.zyvor.dev/v1alpha1","kind":"Machine","metadata":{"namespace":"shop","name":"vm","labels":{"` +
		label + `":""}},"spec":{"nodeName":"` + name + `"}}`
}

// The tag index must follow Pods as they are added, changed and removed.
func TestBinaryFilter_FollowsPodUpdates(t *testing.T) {
	asking := pod("new", binary(withWeb))
	s := cluster(node("a"), pod("web-1", on("a"), app("web"), withTags("web")), pod("web-2", on("a"), app("web"), withTags("web")))
	step := func(reason, want string) {
		t.Helper()
		if got := strings.Join(names(ask(t, s, asking)), " "); got != want {
			t.Errorf("%s: candidates %q, want %q", reason, got, want)
		}
	}
	step("two Pods have the tag", "a")
	remove(s, pod("web-1"))
	step("one Pod has the tag", "a")
	s.SetPod(pod("web-2", on("a"), app("web")))
	step("the last has lost its tag", "")
	s.SetPod(pod("web-2", on("a"), app("web"), withTags("web")))
	step("it has it again", "a")
	s.SetPod(pod("web-2", on("a"), app("web"), withTags("web"), done))
	step("it is finished", "")
}

func TestBinaryFilter_BlockingPod(t *testing.T) {
	asking := pod("new", binary(`{"require_with_tag":["web"],"require_without_tag":["batch"]}`))
	tests := []struct {
		reason, want, fix string
		there             []any
	}{
		{"the fix is to move the only conflicting Pod", hasBatch + ": shop/job", "move shop/job away",
			[]any{pod("job", on("a"), withTags("batch")), pod("web", on("a"), withTags("web"))}},
		{"with two conflicting Pods, the first is named and there is no fix", hasBatch + ": shop/job-1", "",
			[]any{pod("job-2", on("a"), withTags("batch")), pod("job-1", on("a"), withTags("batch")), pod("web", on("a"), withTags("web"))}},
		{"no fix if the conflicting Pod also has the required tag", hasBatch + ": shop/both", "", []any{pod("both", on("a"), withTags("batch", "web"))}},
		{"no Pod is named if the required tag is missing", noWeb, "", nil},
	}
	for _, tt := range tests {
		t.Run(tt.reason, func(t *testing.T) {
			s := cluster(append(tt.there, node("a"))...)
			p := s.Preview(request(t, asking), placement.Options{Explain: true})
			row := p.Matrix[0]
			if len(row.Reasons) != 1 || row.Reasons[0].Stage != binaryaffinity.Stage {
				t.Fatalf("got %+v", row)
			}
			if diff := cmp.Diff([]string{tt.want, tt.fix}, []string{row.Reasons[0].String(), row.Fix}); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

// Pods placed by one Rank call are neighbours of later requests in the same namespace.
func TestRank_PlacedPodsHaveTags(t *testing.T) {
	with, without := pod("new", binary(withWeb)), pod("new", binary(withoutBatch))
	tests := []struct {
		reason string
		pods   []*v1.Pod
		want   []string
	}{
		{"an earlier Pod satisfies require_with_tag", []*v1.Pod{pod("one", withTags("web")), with}, []string{"one 0 Fits a", "new 0 Fits a"}},
		{"an earlier Pod in another namespace does not satisfy require_with_tag", []*v1.Pod{pod("one", in("bank"), withTags("web")), with}, []string{"one 0 Fits a", "new 0 Unsatisfiable"}},
		{"an earlier Pod violates require_without_tag", []*v1.Pod{pod("one", withTags("batch")), without}, []string{"one 0 Fits a", "new 0 Unsatisfiable"}},
		{"an earlier Pod in another namespace does not violate require_without_tag", []*v1.Pod{pod("one", in("bank"), withTags("batch")), without}, []string{"one 0 Fits a", "new 0 Fits a"}},
		{"require_without_tag of an earlier Pod excludes a later one", []*v1.Pod{without, pod("two", withTags("batch"))}, []string{"new 0 Fits a", "two 0 Unsatisfiable"}},
		{"the translated terms of an earlier Pod exclude a later one", []*v1.Pod{pod("new", binary(withoutBatch), translated), pod("two", withTags("batch"))}, []string{"new 0 Fits a", "two 0 Unsatisfiable"}},
	}
	for _, tt := range tests {
		t.Run(tt.reason, func(t *testing.T) {
			var requests []*placement.Request
			for _, p := range tt.pods {
				requests = append(requests, request(t, p))
			}
			if diff := cmp.Diff(tt.want, summarizePreviews(placement.Rank(cluster(node("a")), requests, placement.Options{}))); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestBinaryFilter_WithOwnAffinityIsUnmodelled(t *testing.T) {
	for _, tt := range []struct {
		reason string
		pod    *v1.Pod
		want   []string
	}{
		{"Pod affinity together with require_with_tag", pod("new", near("db", host), binary(withWeb), translated), []string{"pod affinity beside require_with_tag"}},
		{"only the translated terms", pod("new", binary(withWeb), translated), nil},
		{"Pod affinity together with require_without_tag", pod("new", near("db", host), binary(withoutBatch), translated), nil},
	} {
		t.Run(tt.reason, func(t *testing.T) {
			if diff := cmp.Diff(tt.want, ask(t, cluster(node("a")), tt.pod).Unmodelled); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}
