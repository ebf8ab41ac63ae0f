package review_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	nodev1 "k8s.io/api/node/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/webhook/review"
)

// admissionReviewer returns a Reviewer for namespace shop. Class "local" selects zone dc1, and class
// "gpu" is exclusive. If scheduling is not nil, RuntimeClass kata has it; otherwise none was read.
func admissionReviewer(t *testing.T, inject bool, scheduling *nodev1.Scheduling, placed ...any) *review.Reviewer {
	t.Helper()
	w, _ := shop()
	for name, spec := range map[string]string{
		"local": `{"nodeSelector":{"zone":"dc1"}}`,
		"gpu":   `{"nodeSelector":{"zone":"gpu"},"exclusive":{"taints":[{"key":"gpu","effect":"NoSchedule"}]}}`,
	} {
		class := &v1alpha1.AffinityClass{}
		class.Name = name
		if err := json.Unmarshal([]byte(spec), &class.Spec); err != nil {
			t.Fatal(err)
		}
		w.classes = w.classes.With(class)
	}
	w.classes = w.classes.WithNamespace("shop", policy.Namespace{Mode: policy.Deny, Inject: inject})
	w.liveClasses = w.classes
	objects := state.New(state.Options{})
	objects.MarkRead(state.LimitRange, "")
	if scheduling != nil {
		class := &nodev1.RuntimeClass{Scheduling: scheduling}
		class.Name = "kata"
		if err := objects.Set(state.RuntimeClass, class); err != nil {
			t.Fatal(err)
		}
	}
	return review.New(w.begin, w, review.Options{Admission: objects, State: &placedAt{cached: placed}})
}

// classedDeployment returns a Deployment of two Pods that names a class, with more fields of its Pod spec.
func classedDeployment(class, spec string) []byte {
	return fmt.Appendf(nil, `{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"web","annotations":{%q:%q}},
		"spec":{"replicas":2,"selector":{"matchLabels":{"app":"web"}},"template":{"metadata":{"labels":{"app":"web"}},"spec":{%s}}}}`, policy.ClassAnnotation, class, spec)
}

func TestTemplate_RuntimeClass(t *testing.T) {
	inDC1 := &nodev1.Scheduling{NodeSelector: map[string]string{"zone": "dc1"}}
	tolerant := &nodev1.Scheduling{Tolerations: []corev1.Toleration{{Key: "gpu", Operator: corev1.TolerationOpExists}}}
	for name, tt := range map[string]struct {
		class, spec string
		scheduling  *nodev1.Scheduling
		kind        review.Kind
		reason      review.Reason
	}{
		"its selector satisfies the class":      {"local", "", inDC1, review.Allowed, review.ContractKept},
		"its selector conflicts":                {"", `,"nodeSelector":{"zone":"dc2"}`, inDC1, review.Denied, review.RuntimeClassRejected},
		"it has no selector":                    {"local", "", &nodev1.Scheduling{}, review.Denied, review.ContractBroken},
		"its tolerations reach reserved nodes":  {"", "", tolerant, review.Denied, review.ClassReserved},
		"unread, and may satisfy the class":     {"local", "", nil, review.Unknown, review.RuntimeClassUnread},
		"unread, and may reach reserved nodes":  {"", "", nil, review.Unknown, review.RuntimeClassUnread},
		"unread, but cannot change the verdict": {"local", `,"nodeSelector":{"zone":"dc1"}`, nil, review.Allowed, review.ContractKept},
	} {
		req, err := review.NewTemplate("shop", "apps", classedDeployment(tt.class, `"runtimeClassName":"kata"`+tt.spec))
		if err != nil {
			t.Fatal(err)
		}
		req.BeforeMutation = true
		r := admissionReviewer(t, false, tt.scheduling)
		for _, v := range []review.Verdict{r.Template(t.Context(), req), r.Pod(t.Context(), req)} {
			if v.Kind != tt.kind || v.Reason != tt.reason {
				t.Errorf("%s: got %s %s (%s), want %s %s", name, v.Kind, v.Reason, v.Message, tt.kind, tt.reason)
			}
		}
	}
}

// The RuntimeClass may select the reserved nodes, and injection could then not keep the Pod off them.
func TestTemplate_UnreadRuntimeClassIsUnknownDespiteInjection(t *testing.T) {
	req, err := review.NewTemplate("shop", "apps", classedDeployment("", `"runtimeClassName":"kata"`))
	if err != nil {
		t.Fatal(err)
	}
	if v := admissionReviewer(t, true, nil).Template(t.Context(), req); v.Reason != review.RuntimeClassUnread {
		t.Errorf("got %s %s: %s", v.Kind, v.Reason, v.Message)
	}
}

func TestPod_RuntimeClassIsNoEvidenceAtAdmission(t *testing.T) {
	req := &review.Request{Namespace: "shop"}
	req.Pod.Metadata.Annotations, req.Pod.Spec.RuntimeClassName = classAnnotation("local"), "kata"
	r := admissionReviewer(t, false, &nodev1.Scheduling{NodeSelector: map[string]string{"zone": "dc1"}})
	if v := r.Pod(t.Context(), req); v.Kind != review.Denied {
		t.Errorf("got %s for a Pod that lacks the selector of its RuntimeClass", v.Kind)
	}
}

func TestPreview_SeesThePodThatWouldBeCreated(t *testing.T) {
	const large = `"containers":[{"name":"c","image":"%s","resources":{"requests":{"cpu":"3"}}}]`
	objects := stage()
	for _, node := range []string{"n1", "n2"} {
		running := tagged("shop", node, "web", "3")
		running.Name, running.Labels = "web-old-"+node, map[string]string{"app": "web", "pod-template-hash": "old"}
		objects = append(objects, running)
	}
	stored := classedDeployment("local", fmt.Sprintf(large, "old"))
	for name, tt := range map[string]struct {
		inject     bool
		spec, want string
		old        []byte
	}{
		"injected":           {true, "", "2 of 4 nodes", nil},
		"denied":             {false, "", string(review.ContractBroken), nil},
		"unread":             {true, `"runtimeClassName":"kata"`, "not read: RuntimeClass kata", nil},
		"rollout":            {true, fmt.Sprintf(large, "new"), "stalls with 2 old", stored},
		"unchanged template": {true, fmt.Sprintf(large, "old"), "2 of 2 Pods", stored},
	} {
		draft := &review.Draft{Namespace: "shop", Workload: classedDeployment("local", tt.spec), OldWorkload: tt.old, Detail: review.PreviewNames}
		if got := admissionReviewer(t, tt.inject, nil, objects...).Preview(draft); len(got) == 0 || !strings.Contains(got[0], tt.want) {
			t.Errorf("%s: got %q, want %q in the first line", name, got, tt.want)
		}
	}
}
