package review

import (
	"fmt"
	"net/http"
	"slices"

	corev1 "k8s.io/api/core/v1"
	nodev1 "k8s.io/api/node/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/webhook/internal/fix"
)

// This file predicts the Pod that a template really produces: the API server's admission plugins
// run first, then injection, then validation.

// Predict modifies a new Pod as the API server and the mutating webhook would, and reports whether
// it would be created. template locates the Pod in its workload, and is nil for a Pod of its own.
// evaluate returns the verdict on a request that is BeforeMutation. It is nil if the webhooks are
// not called for the Pod's namespace.
func Predict(pod *corev1.Pod, template *Template, from podmodel.Source, evaluate func(*Request) Verdict) podmodel.Result {
	result := podmodel.Admit(pod, from)
	if evaluate != nil && result.Rejected == "" {
		result = applyWebhooks(result, pod, template, evaluate)
	}
	result.AssumeTolerations(pod, from)
	return result
}

// applyWebhooks injects the Pod, and returns the result of built-in admission with the verdict added.
func applyWebhooks(result podmodel.Result, pod *corev1.Pod, template *Template, evaluate func(*Request) Verdict) podmodel.Result {
	req := &Request{Namespace: pod.Namespace, Template: template, BeforeMutation: true, defaulted: true}
	req.Pod.Metadata = Metadata{Name: pod.Name, GenerateName: pod.GenerateName, Labels: pod.Labels, Annotations: pod.Annotations, OwnerReferences: pod.OwnerReferences}
	req.Pod.Spec = Spec{
		Constraints: affinityclass.ConstraintsOf(&pod.Spec), NodeName: pod.Spec.NodeName, Tolerations: pod.Spec.Tolerations,
		SchedulingGates: pod.Spec.SchedulingGates, TopologySpreadConstraints: pod.Spec.TopologySpreadConstraints, Claims: claimsOf(pod.Spec.Volumes),
	}
	req.Devices = func() []string { return fix.DevicesOf(&pod.Spec) }
	if name := pod.Spec.RuntimeClassName; name != nil {
		req.Pod.Spec.RuntimeClassName = *name
	}
	v := evaluate(req)
	v.Facts.Reverted.Revert(pod)
	if injection := v.Facts.Injection; injection != nil {
		injection.Apply(pod)
		for _, class := range injection.Classes {
			result.Notes = append(result.Notes, fmt.Sprintf("AffinityClass %s is injected", class))
		}
	}
	switch {
	case v.Kind == Denied:
		result.Rejected = fmt.Sprintf("the affinity webhook denies it (%s): %s", v.Reason, v.Message)
	case v.Kind == Unknown && v.Reason != RuntimeClassUnread: // Admit has named the RuntimeClass
		result.Unread = append(result.Unread, UnreadVerdict)
		result.Notes = append(result.Notes, fmt.Sprintf("the affinity webhook's verdict is unknown (%s): %s", v.Reason, v.Message))
	case v.Kind == Warned:
		result.Notes = append(result.Notes, "the affinity webhook warns: "+v.Message)
	}
	return result
}

// UnreadVerdict is the entry in podmodel.Result.Unread for a Pod whose verdict is Unknown.
const UnreadVerdict = "affinity policy"

// needsRuntimeClass reports whether the Pod names a RuntimeClass that the API server has not applied
// yet.
func (r *Request) needsRuntimeClass() bool {
	return r.Pod.Spec.RuntimeClassName != "" && r.BeforeMutation && !r.Stored
}

// withRuntimeClass evaluates a Pod with the node selector and tolerations of its RuntimeClass. If the
// RuntimeClass could not be read, a verdict that it could change is Unknown: its selector may remove
// a violation, and its tolerations may reach an exclusive class.
func (r *Reviewer) withRuntimeClass(req *Request, evaluate func(*Request) Verdict) Verdict {
	merged := *req
	spec, name := &merged.Pod.Spec, req.Pod.Spec.RuntimeClassName
	spec.RuntimeClassName, merged.runtimeClass = "", name
	class, err := r.options.Admission.RuntimeClass(name)
	switch {
	case class != nil:
		if spec.NodeSelector, spec.Tolerations, err = podmodel.MergeScheduling(spec.NodeSelector, spec.Tolerations, class); err != nil {
			return rejectRuntimeClass(evaluate(&merged), err.Error(), "remove that pair from the nodeSelector, or name another RuntimeClass")
		}
		return evaluate(&merged)
	case err == nil:
		return rejectRuntimeClass(evaluate(&merged), fmt.Sprintf("RuntimeClass %q does not exist", quoted(name)), "create it, or name another one")
	}

	v, unread := evaluate(&merged), fmt.Sprintf("RuntimeClass %q was not read", quoted(name))
	switch {
	case len(v.Violations) > 0 && v.Wrong():
		unread += ", and its nodeSelector may remove the violation"
		v.Message += "; " + unread
		v.Problem += "; " + unread
		if v.Kind == Denied {
			v.Kind, v.Reason, v.Code = Unknown, RuntimeClassUnread, http.StatusServiceUnavailable
		}
	case !v.Admits():
		return v
	default:
		tolerant := merged
		tolerant.Pod.Spec.Tolerations = append(slices.Clip(spec.Tolerations), corev1.Toleration{Operator: corev1.TolerationOpExists})
		if worst := evaluate(&tolerant); worst.Kind == Denied {
			unread += ", and its tolerations may reach the nodes of an exclusive AffinityClass"
			v = v.deny(&denial{kind: Unknown, reason: RuntimeClassUnread, code: http.StatusServiceUnavailable, problem: unread})
		} else if v.Facts.Injection != nil {
			unread += ", and its nodeSelector may contradict the injected class"
		} else {
			return v
		}
	}
	return v.prependWarning(unread)
}

// RuntimeClassRejected is the reason for a template whose Pods the API server itself rejects, in every
// mode, because of their RuntimeClass. The verdict is Denied with code 403.
const RuntimeClassRejected Reason = "RuntimeClassRejected"

// rejectRuntimeClass turns a verdict into the API server's rejection, which comes before any webhook.
func rejectRuntimeClass(v Verdict, problem, advice string) Verdict {
	v.Facts.Reverted, v.Facts.Injection, v.Facts.InjectionPatch, v.Facts.Exempt = nil, nil, nil, ""
	v = v.deny(&denial{kind: Denied, reason: RuntimeClassRejected, code: http.StatusForbidden, problem: "the API server rejects its Pods: " + problem, fixes: byUser(advice)})
	v.Warnings, v.Repeated = []string{clip(printable(v.Message))}, 1
	return v
}

// noAdmissionObjects is the default of Options.Admission. It assumes that there are no LimitRanges,
// and knows no class.
type noAdmissionObjects struct{}

func (noAdmissionObjects) LimitRanges(string) ([]*corev1.LimitRange, error) { return nil, nil }

func (noAdmissionObjects) PriorityClasses() ([]*schedulingv1.PriorityClass, error) {
	return nil, errUnread
}

func (noAdmissionObjects) RuntimeClass(string) (*nodev1.RuntimeClass, error) { return nil, errUnread }

func (noAdmissionObjects) NamespaceNodeSelector(string) string { return "" }
