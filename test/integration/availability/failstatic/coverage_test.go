package failstatic_test

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admission/v1"
	registrationv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// laterPatches are what the later webhook does to a Pod, by the value of its label "hook".
var laterPatches = map[string]string{
	"selector":    `[{"op":"add","path":"/spec/nodeSelector/kubernetes.io~1os","value":"linux"}]`,
	"annotations": `[{"op":"add","path":"/metadata/annotations","value":{"sidecar.example.com/status":"injected"}}]`,
}

// laterPatch also handles the value "affinity", which adds a requirement to the Pod's only term.
func laterPatch(pod *corev1.Pod) string {
	const requirement = `{"key":"retired","operator":"DoesNotExist"}`
	switch {
	case pod.Labels["hook"] != "affinity":
		return laterPatches[pod.Labels["hook"]]
	case pod.Spec.Affinity == nil:
		return `[{"op":"add","path":"/spec/affinity","value":{"nodeAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":{"nodeSelectorTerms":[{"matchExpressions":[` + requirement + `]}]}}}}]`
	case strings.Contains(pod.Spec.Affinity.String(), "retired"):
		return "[]"
	}
	return `[{"op":"add","path":"/spec/affinity/nodeAffinity/requiredDuringSchedulingIgnoredDuringExecution/nodeSelectorTerms/0/matchExpressions/-","value":` + requirement + `}]`
}

// startLaterWebhook runs a stand-in for a sidecar injector, which the API server calls after ours.
func startLaterWebhook(t *testing.T) {
	t.Helper()
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var review admissionv1.AdmissionReview
		var pod corev1.Pod
		if json.NewDecoder(r.Body).Decode(&review) != nil || json.Unmarshal(review.Request.Object.Raw, &pod) != nil {
			http.Error(w, "not the review of a Pod", http.StatusBadRequest)
			return
		}
		review.Request, review.Response = nil, &admissionv1.AdmissionResponse{
			UID: review.Request.UID, Allowed: true, PatchType: new(admissionv1.PatchTypeJSONPatch), Patch: []byte(laterPatch(&pod)),
		}
		_ = json.NewEncoder(w).Encode(&review) // the API server reports a failure
	}))
	pair, err := cp.CA().IssueServing("127.0.0.1")
	objects.Must(t, err)
	certificate, err := tls.X509KeyPair(pair.Cert, pair.Key)
	objects.Must(t, err)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{certificate}}
	server.StartTLS()
	t.Cleanup(server.Close)

	configuration := &registrationv1.MutatingWebhookConfiguration{ObjectMeta: metav1.ObjectMeta{Name: "z-later"}, Webhooks: []registrationv1.MutatingWebhook{{
		Name: "later.example.com", AdmissionReviewVersions: []string{"v1"}, SideEffects: new(registrationv1.SideEffectClassNone),
		ReinvocationPolicy: new(registrationv1.IfNeededReinvocationPolicy),
		ClientConfig:       registrationv1.WebhookClientConfig{URL: &server.URL, CABundle: cp.CA().CertPEM()},
		ObjectSelector:     &metav1.LabelSelector{MatchExpressions: []metav1.LabelSelectorRequirement{{Key: "hook", Operator: metav1.LabelSelectorOpExists}}},
		Rules: []registrationv1.RuleWithOperations{{
			Operations: []registrationv1.OperationType{registrationv1.Create},
			Rule:       registrationv1.Rule{APIGroups: []string{""}, APIVersions: []string{"v1"}, Resources: []string{"pods"}},
		}},
	}}}
	objects.Must(t, installed.Client.Create(t.Context(), configuration))
}

// applyWorkload applies a workload of the apps group whose Pods run on the node z1.
func applyWorkload(t *testing.T, namespace, kind, name, spec, labels, podSpec string) {
	t.Helper()
	_, err := run(t.Context(), fmt.Sprintf(`{apiVersion: apps/v1, kind: %s, metadata: {name: %[2]s}, spec: {selector: {matchLabels: {app: %[2]s}}, %[3]s
		template: {metadata: {labels: {app: %[2]s, %[4]s}}, spec: {containers: [{name: main, image: app}], nodeSelector: {%[5]s: z1}, %[6]s}}}}`,
		kind, name, spec, labels, zone, podSpec), "kubectl", "apply", "-n", namespace, "-f", "-")
	objects.Must(t, err)
}

// Every answer of status is checked by deleting the Pods during an outage.
func TestStatus_CoverageFollowsTheNextPod(t *testing.T) {
	const (
		namespace = "next"
		onDelete  = "updateStrategy: {type: OnDelete},"
		partition = "updateStrategy: {rollingUpdate: {partition: 1}},"
		spot      = "tolerations: [{key: spot, operator: Exists}]"
		differs   = "NextPodDiffers"
	)
	govern(t, namespace, true, "eu")
	startLaterWebhook(t)
	defer kubectl(t, "delete mutatingwebhookconfiguration z-later")
	probe := &corev1.Pod{Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "main", Image: "app"}}}}
	probe.Namespace, probe.Name, probe.Labels = namespace, "probe", map[string]string{"hook": "annotations"}
	harness.Holds(t, "a Pod whose annotations a later webhook replaces is admitted", func() bool {
		stored, err := dryRun(t, probe)
		return err == nil && stored.Annotations["sidecar.example.com/status"] != ""
	})

	workloads := []struct{ name, kind, spec, labels, before, after, want string }{
		{"added", "StatefulSet", onDelete, "", "", spot, differs},
		{"removed", "StatefulSet", onDelete, "", spot, "", differs},
		{"unrelated", "StatefulSet", onDelete, "", "", "hostname: other", ""},
		{"partition", "StatefulSet", partition, "", "", spot, ""},
		{"daemon", "DaemonSet", onDelete, "", "", spot, differs},
		{"bare", "ReplicaSet", "", "", spot, "", differs},
		{"paused", "Deployment", "", "", "", spot, ""},
		{"hooked", "Deployment", "", "hook: selector", "", "", ""},
		{"hookedchanged", "StatefulSet", onDelete, "hook: selector", spot, "", differs},
		{"unrecorded", "Deployment", "", "hook: annotations", "", "", differs},
	}
	running, coverage, replaced := map[string]int{}, map[string]string{}, map[string]int{}
	for _, w := range workloads {
		applyWorkload(t, namespace, w.kind, w.name, w.spec, w.labels, w.before)
		running[w.name+" on z1"], coverage[w.name] = 1, w.want
		if w.want == "" {
			replaced[w.name+" on z1"] = 1
		}
	}
	awaitRunning(t, namespace, nil, running)
	kubectl(t, "rollout pause deployment paused -n "+namespace)
	for _, w := range workloads {
		applyWorkload(t, namespace, w.kind, w.name, w.spec, w.labels, w.after)
	}
	awaitCoverage(t, namespace, coverage)

	duringOutage(t, func() {
		kubectl(t, "delete pods --all --force --wait=false -n "+namespace)
		harness.Eventually(t, func() error {
			denied := kubectl(t, "get events --field-selector reason=FailedCreate -o jsonpath={..involvedObject.name} -n "+namespace)
			for _, w := range workloads {
				if w.want != "" && !strings.Contains(denied, w.name) {
					return fmt.Errorf("no Pod of %s was denied", w.name)
				}
			}
			return nil
		})
		awaitRunning(t, namespace, nil, replaced)
	})
}

func TestOutage_ReplaysTermsThatALaterWebhookExtends(t *testing.T) {
	const namespace = "extended"
	govern(t, namespace, true, "eu-by-term")
	startLaterWebhook(t)
	defer kubectl(t, "delete mutatingwebhookconfiguration z-later")
	probe := &corev1.Pod{Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "main", Image: "app"}}}}
	probe.Namespace, probe.Name, probe.Labels = namespace, "probe", map[string]string{"hook": "affinity"}
	harness.Holds(t, "the later webhook is called", func() bool {
		stored, err := dryRun(t, probe)
		return err == nil && strings.Contains(stored.Spec.Affinity.String(), "retired")
	})
	applyWorkload(t, namespace, "Deployment", "web", "", "hook: affinity", "")
	awaitCoverage(t, namespace, map[string]string{"web": ""})
	duringOutage(t, func() {
		kubectl(t, "delete pods --all --force --wait=false -n "+namespace)
		awaitRunning(t, namespace, client.MatchingLabels{replayedLabel: "true"}, map[string]int{"web on z1": 1})
	})
}

func TestStatus_CoveringNoWorkloadIsNotOK(t *testing.T) {
	result := func() string {
		var report struct {
			Checks []struct{ Name, Result string }
		}
		out, _ := run(t.Context(), "", "affinityctl", "status", "-n", "uncovered", "-o", "json") // the report has the result
		objects.Must(t, json.Unmarshal(out, &report))
		last := report.Checks[len(report.Checks)-1]
		return last.Name + ": " + last.Result
	}
	govern(t, "uncovered", true, "eu")
	if got := result(); got != "outage: NotChecked" {
		t.Errorf("got %q without workloads", got)
	}
	kubectl(t, "run bare --image=app -n uncovered")
	if got := result(); got != "outage: Warning" {
		t.Errorf("got %q for a Pod without an owner", got)
	}
}

// A restore from a backup creates Pods without owners, and their controller adopts them later.
func TestPublisher_PublishesAnAdoptedPod(t *testing.T) {
	govern(t, "restored", true, "eu")
	createSet(t, "restored", "control", nil)
	awaitCoverage(t, "restored", map[string]string{"control": ""}) // the next list is ten minutes away
	kubectl(t, `run web-restored --image=app --labels=app=web -n restored`)
	kubectl(t, "wait pod web-restored -n restored --for=condition=Ready --timeout=2m")
	next := createSet(t, "restored", "web", nil)
	awaitCoverage(t, "restored", map[string]string{"control": "", "web": ""})
	if pods := kubectl(t, "get pods -l app=web -o name -n restored"); pods != "pod/web-restored\n" {
		t.Fatalf("the ReplicaSet did not adopt the Pod: %s", pods)
	}
	duringOutage(t, func() { awaitAdmission(t, next, true) })
}

func TestPublisher_NewLeaderKeepsAndRecomputesDecisions(t *testing.T) {
	const namespace = "takeover"
	govern(t, namespace, true, "eu,us")
	for _, name := range []string{"idle", "moved"} {
		applyWorkload(t, namespace, "Deployment", name, "", "", "")
	}
	awaitCoverage(t, namespace, map[string]string{"idle": "", "moved": ""})
	kubectl(t, "scale deployment idle moved --replicas=0 -n "+namespace)
	awaitRunning(t, namespace, nil, map[string]int{})
	duringOutage(t, func() { kubectl(t, "annotate deployment moved affinity.cozystack.io/class=gpu -n "+namespace) })

	createSet(t, namespace, "control", nil)
	awaitCoverage(t, namespace, map[string]string{"control": ""}) // the new leader has written the object
	if owners := kubectl(t, "get affinityreplay decisions -o jsonpath={.spec.compact.owners..name} -n "+namespace); strings.Contains(owners, "moved") {
		t.Errorf("the decision for a workload that is now denied was kept: %s", owners)
	}
	duringOutage(t, func() {
		kubectl(t, "scale deployment idle --replicas=2 -n "+namespace)
		awaitRunning(t, namespace, client.MatchingLabels{replayedLabel: "true"}, map[string]int{"idle on z1": 2})
	})
	// The spread still selects the revision, although no Pod was left to show it.
	selectors := kubectl(t, "get pods -l app=idle -o jsonpath={.items[0].spec.topologySpreadConstraints[0]} -n "+namespace)
	if !strings.Contains(selectors, `"deployment-idle","pod-template-hash"`) || !strings.Contains(selectors, "DoNotSchedule") {
		t.Errorf("the replayed Pod has the constraint %s", selectors)
	}
}
