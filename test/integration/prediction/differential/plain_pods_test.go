package differential_test

import (
	"encoding/json"
	"regexp"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// This file confirms the findings for which impact fails although every workload runs. Each is about a plain Pod, which
// names one class or none, and asks for nothing else. The test creates that Pod before and after the change.

// finding is about a class or a namespace.
type finding struct {
	Object                    struct{ Kind, Name string }
	Reason, Severity, Problem string
}

// loss is a finding of the severity "problem", with the outcome that it predicts for its plain Pod.
type loss struct {
	finding
	outcome string
}

// The outcomes that only a plain Pod has.
const (
	warned    = "warned"
	overQuota = "over quota"
)

// reasonUntainted says that a Pod needs no toleration to run on a reserved node.
const reasonUntainted = "NodesUntainted"

// lossOutcomes has the only reasons for which a finding may fail the check.
var lossOutcomes = map[string]string{
	"NodesNotTolerated": pending,
	"NoNodes":           pending,
	"NoUsableNodes":     pending,
	"ClassNotFound":     denied,
	"ClassReserved":     denied,
	"FenceBroken":       denied,
	reasonUntainted:     runs,
}

// classOfPlainPod finds the class in the text of a finding about a namespace, and whether the Pod names it.
var classOfPlainPod = regexp.MustCompile(`that (name|get the default) class ([a-z0-9.-]+)`)

// readLosses returns the findings that fail the check. Call it before the change. It fails the test if a finding has an
// unexpected reason, or if its plain Pod has the predicted outcome already.
func (c *cluster) readLosses(findings []finding) (losses []loss) {
	c.t.Helper()
	for _, f := range findings {
		if f.Severity != "problem" {
			continue
		}

		l := loss{f, lossOutcomes[f.Reason]}
		if strings.Contains(f.Problem, "would violate the policy") {
			l.outcome = warned
		}
		switch {
		case lossOutcomes[f.Reason] == "":
			c.t.Errorf("impact fails for an unexpected finding: %+v", f)
		case f.Reason != reasonUntainted && c.tryPlainPod(f) == l.outcome: // a node may be reserved only after the change
			c.t.Errorf("false alarm: the plain Pod is %s without the change too: %+v", l.outcome, f)
		default:
			losses = append(losses, l)
		}
	}
	return losses
}

// confirmLosses creates the plain Pod of each loss after the change, and fails the test unless it has the predicted
// outcome. It reports whether the losses justify a failure of the check.
func (c *cluster) confirmLosses(losses []loss) (justified bool) {
	c.t.Helper()
	for _, l := range losses {
		switch got := c.tryPlainPod(l.finding); got {
		case l.outcome:
			c.counts["findings that a plain Pod confirmed: "+l.Object.Kind+" "+l.Reason]++
			justified = true
		case overQuota:
			c.excuse(plainPodOverQuota, l.Problem)
			justified = true
		default:
			c.t.Errorf("false alarm: the outcome of the plain Pod is %q: %+v", got, l)
		}
	}
	return justified
}

// tryPlainPod returns the outcome of the plain Pod that a finding is about.
func (c *cluster) tryPlainPod(f finding) string {
	c.t.Helper()
	if f.Object.Kind != "Namespace" {
		pod := c.injectedPod(f.Object.Name)
		if f.Reason == reasonUntainted {
			pod.Namespace, pod.Annotations, pod.Spec.Tolerations = metav1.NamespaceDefault, nil, nil
		}
		return c.tryPod(pod)
	}

	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: f.Object.Name}}
	c.refresh(namespace)
	pod := newPlainPod(namespace.Name)
	if match := classOfPlainPod.FindStringSubmatch(f.Problem); match != nil {
		isNamed, class := match[1] == "name", match[2]
		mustCopyClass := namespace.Labels[policy.EnforceLabel] != "" && namespace.Labels[policy.InjectLabel] != "true"
		if mustCopyClass && f.Reason != "ClassNotFound" {
			injected := c.injectedPod(class)
			pod.Labels, pod.Spec = injected.Labels, injected.Spec
		}
		if isNamed {
			pod.Annotations = map[string]string{policy.ClassAnnotation: class}
		}
	}
	return c.tryPod(pod)
}

func newPlainPod(namespace string) *corev1.Pod {
	return &corev1.Pod{
		TypeMeta:   metav1.TypeMeta{APIVersion: "v1", Kind: "Pod"},
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "plain", Labels: map[string]string{unmanagedKey: "true"}},
		Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: "main", Image: "example.com/app:1"}}},
	}
}

// injectedPod returns a plain Pod with the constraints that the server injects for a class. Its namespace allows only
// that class, and has no other Pods.
func (c *cluster) injectedPod(class string) *corev1.Pod {
	c.t.Helper()
	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{
		Name:        "plain-" + class,
		Labels:      map[string]string{policy.EnforceLabel: "deny", policy.InjectLabel: "true"},
		Annotations: map[string]string{policy.AllowedClassesAnnotation: class, policy.DefaultClassAnnotation: class},
	}}
	objects.Must(c.t, client.IgnoreAlreadyExists(c.api.Create(c.t.Context(), namespace)))

	pod := newPlainPod(namespace.Name)
	harness.Eventually(c.t, func() error { // the namespace needs its ServiceAccount, and the server has to see it
		admitted := pod.DeepCopy()
		if err := c.api.Create(c.t.Context(), admitted, client.DryRunAll); err != nil {
			return err
		}
		pod.Labels, pod.Spec.NodeSelector, pod.Spec.Affinity = admitted.Labels, admitted.Spec.NodeSelector, admitted.Spec.Affinity
		pod.Spec.Tolerations, pod.Spec.TopologySpreadConstraints = admitted.Spec.Tolerations, admitted.Spec.TopologySpreadConstraints
		return nil
	})
	return pod
}

// tryPod creates a Pod, waits for the scheduler's decision, and deletes the Pod again. It uses kubectl to see warnings.
func (c *cluster) tryPod(pod *corev1.Pod) string {
	c.t.Helper()
	manifest, err := json.Marshal(pod)
	objects.Must(c.t, err)

	result := c.shell(admin, "kubectl create -f -", manifest)
	switch {
	case result.status == 0:
	case strings.Contains(result.stderr, "exceeded quota: "):
		return overQuota
	case strings.Contains(result.stderr, `affinity.cozystack.io" denied the request`):
		return denied
	default:
		c.t.Fatalf("create the plain Pod in namespace %s: %s", pod.Namespace, result.stderr)
	}

	harness.Holds(c.t, "the scheduler has tried the plain Pod", func() bool {
		c.refresh(pod)
		return pod.Spec.NodeName != "" || unschedulable(pod) != ""
	})
	objects.Must(c.t, c.api.Delete(c.t.Context(), pod, client.GracePeriodSeconds(0)))

	switch {
	case pod.Spec.NodeName == "":
		return pending
	case strings.Contains(result.stderr, "Warning:"):
		return warned
	}
	return runs
}
