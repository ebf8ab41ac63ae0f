package review_test

import (
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

const queue = "system:serviceaccount:queue:controller"

// queued returns a gated Pod that violates its class. The controller that removes such gates is
// exempt.
func queued(t *testing.T, restricted bool) (*world, *review.Request) {
	t.Helper()
	w, req := shop()
	if restricted {
		w = tenantWorld()
		req = tenantPod(w, "", "")
	}
	exemption := &v1alpha1.AffinityExemption{Spec: v1alpha1.AffinityExemptionSpec{Usernames: []string{queue}, Reason: "queues"}}
	exemption.Name = "queue"
	w.classes = w.classes.WithExemption(exemption)
	w.liveClasses = w.classes
	req.Pod.Spec.NodeSelector = nil
	return w, req
}

// lift removes the Pod's last gate as the given user.
func lift(t *testing.T, w *world, req *review.Request, by review.Creator) review.Verdict {
	t.Helper()
	old := gatedBy(req.Pod, "quota")
	ready := *req
	ready.Creator = by
	return review.New(w.begin, w, review.Options{}).Update(t.Context(), &ready, &old)
}

func TestExemption_IgnoresUserWhoRemovesGate(t *testing.T) {
	for _, tt := range []struct {
		name       string
		restricted bool
		want       review.Reason
	}{{"outside its class", false, review.ContractBroken}, {"outside its tenant's fence", true, review.FenceBroken}} {
		for _, user := range []string{queue, "jane", ""} {
			t.Run(tt.name+" by "+user, func(t *testing.T) {
				w, req := queued(t, tt.restricted)
				got := lift(t, w, req, review.Creator{Username: user})
				if got.Kind != review.Denied || got.Reason != tt.want || got.Facts.Exempt != "" {
					t.Errorf("got %s %s %q", got.Kind, got.Reason, got.Facts.Exempt)
				}
				if !strings.Contains(got.Problem, "scheduling gate") {
					t.Errorf("the message does not say why now: %s", got.Message)
				}
			})
		}
	}
}

// The creator is unknown when the gate is removed, so the exemption ends there. The creator is
// warned at creation.
func TestExemption_DoesNotCoverGatedPod(t *testing.T) {
	w, req := queued(t, true)
	req.Creator.Username = queue
	if got := evaluatePod(w, req); got.Reason != review.Exempt {
		t.Fatalf("without gates: got %s %s", got.Kind, got.Reason)
	}
	gated := *req
	gated.Pod = gatedBy(req.Pod, "quota")
	got := evaluatePod(w, &gated)
	explainsGates := func(text string) bool {
		return strings.Contains(text, `AffinityExemption "queue" does not cover Pods with scheduling gates`)
	}
	if got.Kind != review.Allowed || got.Reason != review.Gated || got.Facts.Exempt != "" || !slices.ContainsFunc(got.Warnings, explainsGates) {
		t.Errorf("with gates: got %s %s, exempt %q, warnings %q", got.Kind, got.Reason, got.Facts.Exempt, got.Warnings)
	}
	if got := lift(t, w, req, req.Creator); got.Reason != review.FenceBroken {
		t.Errorf("when its creator takes the gate away: got %s %s", got.Kind, got.Reason)
	}
	req.Pod.Spec.NodeSelector = map[string]string{"zone": "dc1"}
	if got := lift(t, w, req, req.Creator); got.Reason != review.FenceKept {
		t.Errorf("when it was narrowed meanwhile: got %s: %s", got.Reason, got.Message)
	}
}

func TestUpdate_ByNodeIsNotAMirrorPod(t *testing.T) {
	node := review.Creator{Username: "system:node:n1", Groups: []string{"system:nodes"}}
	w, req := queued(t, true)
	req.Pod.Metadata.Annotations = map[string]string{lineage.AnnotationMirrorPod: "x"}
	if got := lift(t, w, req, node); got.Reason != review.FenceBroken {
		t.Errorf("the last gate: got %s %s", got.Kind, got.Reason)
	}
	old := req.Pod
	ask(req, "x")
	req.Pod.Metadata.Annotations[lineage.AnnotationMirrorPod] = "x"
	req.Creator = node
	if got := review.New(w.begin, w, review.Options{}).Update(t.Context(), req, &old); got.Reason != review.BinaryMalformed {
		t.Errorf("another binary value: got %s %s", got.Kind, got.Reason)
	}
}

func TestExemption_CoversTemplatesByTheirCreator(t *testing.T) {
	const (
		replicaSets = "system:serviceaccount:kube-system:replicaset-controller"
		manager     = "system:kube-controller-manager"
	)
	deployment, operated := schema.GroupKind{Group: "apps", Kind: "Deployment"}, schema.GroupKind{Group: "postgresql.cnpg.io", Kind: "Cluster"}
	for name, c := range map[string]struct {
		kind            schema.GroupKind
		exempt, creator string
		maker           *schema.GroupKind
		gated, want     bool
	}{
		"the controller":                      {kind: deployment, exempt: replicaSets, want: true},
		"the controller manager":              {kind: deployment, exempt: manager, want: true},
		"the other account of the controller": {kind: deployment, exempt: manager, creator: replicaSets},
		"whoever applies the workload":        {kind: deployment, exempt: replicaSets, creator: "jane", want: true},
		"only the user who applies it":        {kind: deployment, exempt: "jane", creator: "jane"},
		"Pods with gates":                     {kind: deployment, exempt: replicaSets, gated: true},
		"an operator":                         {kind: operated, exempt: queue, creator: queue, want: true},
		"an operator that is not known":       {kind: operated, exempt: queue},
		"a creator that the caller supplies":  {kind: deployment, maker: &replicaSet, exempt: queue, creator: queue, want: true},
	} {
		t.Run(name, func(t *testing.T) {
			exemption := &v1alpha1.AffinityExemption{Spec: v1alpha1.AffinityExemptionSpec{Usernames: []string{c.exempt}, Reason: "ours"}}
			exemption.Name = "ours"
			w, _ := shop()
			w.classes = w.classes.WithExemption(exemption)
			owner := &lineage.Object{GroupKind: c.kind, Namespace: "shop", Name: "own", Annotations: map[string]string{policy.ClassAnnotation: "dc1"}}
			req := &review.Request{Namespace: "shop", Creator: review.Creator{Username: c.creator}, Template: &review.Template{Owner: owner, Path: "spec.template"}}
			req.TemplateController = c.maker
			if c.gated {
				req.Pod = gatedBy(req.Pod, "quota")
			}
			want := review.ContractBroken
			if c.want {
				want = review.Exempt
			}
			if got := review.New(w.begin, w, review.Options{}).Template(t.Context(), req); got.Reason != want || c.want != (len(got.Warnings) == 0) {
				t.Errorf("got %s with the warnings %q, want %s", got.Reason, got.Warnings, want)
			}
		})
	}
}
