package plainpod

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/webhook/review"
)

// admitter sends plain Pods through the server's review.
type admitter struct {
	evaluator *evaluate.Evaluator
	policies  *policy.Snapshot
	classes   []*affinityclass.Class
	nodes     *placer

	reaches map[string][]string // by class, the reservations whose nodes its Pods could use
	cache   map[access]*Result
}

// access has what the review of a Pod that names a class depends on. It omits the default class and unrelated grants,
// so that most namespaces share one review.
type access struct{ class, settings, grants string }

func newAdmitter(in *source.Inventory, classes []*affinityclass.Class, nodes *placer) *admitter {
	a := &admitter{
		evaluator: in.Evaluator, policies: in.State().Policy(), classes: classes, nodes: nodes,
		reaches: map[string][]string{}, cache: map[access]*Result{},
	}
	for _, class := range classes {
		spec := &podOf(class).Spec
		constraints := affinityclass.NewChecker(affinityclass.ConstraintsOf(spec))
		for _, reserved := range a.policies.Exclusive() {
			if _, reaches := constraints.ReachesReserved(reserved, spec.Tolerations); reaches {
				a.reaches[class.Name()] = append(a.reaches[class.Name()], reserved.Name())
			}
		}
	}
	return a
}

// tryClasses returns a result for each of a.classes.
func (a *admitter) tryClasses(ctx context.Context, namespace string) []*Result {
	settings, _ := a.policies.Namespace(namespace)
	nsPolicy := a.policies.NamespacePolicy(namespace)
	settingsKey := fmt.Sprint(settings.Mode, settings.Inject, nsPolicy.Allowed)

	results := make([]*Result, len(a.classes))
	for i, class := range a.classes {
		name := class.Name()
		lacksGrant := len(class.ExclusiveTaints()) > 0 && !nsPolicy.Grants(name)
		if settings.Mode == "" || !nsPolicy.Allows(name) || lacksGrant {
			results[i] = notOffered
			continue
		}

		key := access{class: name, settings: settingsKey}
		for _, reserved := range a.reaches[name] {
			if nsPolicy.Grants(reserved) {
				key.grants += reserved + ","
			}
		}
		if a.cache[key] == nil {
			a.cache[key] = a.try(ctx, namespace, map[string]string{policy.ClassAnnotation: name})
		}
		results[i] = a.cache[key]
	}
	return results
}

// tryUnnamed returns the result of a Pod that names no class.
func (a *admitter) tryUnnamed(ctx context.Context, namespace string) *Result {
	if settings, _ := a.policies.Namespace(namespace); settings.Mode == "" {
		return a.nodes.place(noClass, newPod(), nil)
	}
	return a.try(ctx, namespace, nil)
}

// try returns the result of a plain Pod in a governed namespace.
func (a *admitter) try(ctx context.Context, namespace string, annotations map[string]string) *Result {
	settings, _ := a.policies.Namespace(namespace)
	admit := func(pod *corev1.Pod) *Result {
		pod.Namespace, pod.Annotations = namespace, annotations
		return a.admitAndPlace(ctx, pod, settings.Mode)
	}

	result := admit(newPod())
	class, err := a.policies.Class(result.Class)
	if settings.Inject || result.Stage > Violates || err != nil {
		return result
	}

	// Without injection, the author of a Pod has to copy the constraints of its class.
	copied := *admit(podOf(class))
	copied.CopiesClass = true
	return &copied
}

func (a *admitter) admitAndPlace(ctx context.Context, pod *corev1.Pod, mode policy.Mode) *Result {
	// The request has no creator, so no exemption applies.
	request := &review.Request{Namespace: pod.Namespace, Mode: mode, BeforeMutation: true}
	metadata, spec := &request.Pod.Metadata, &request.Pod.Spec
	metadata.Name, metadata.Labels, metadata.Annotations = pod.Name, pod.Labels, pod.Annotations
	spec.Constraints, spec.Tolerations = affinityclass.ConstraintsOf(&pod.Spec), pod.Spec.Tolerations

	v := a.evaluator.ReviewerFor(pod.Namespace).Pod(ctx, request)
	if v.HasViolation() {
		result := &Result{Stage: Violates, Class: v.Facts.Class(), Reason: string(v.Reason), Cause: describeViolation(&v)}
		// Outside deny mode, the second review, which protects reserved nodes, may still deny the Pod.
		if v.Kind == review.Denied || a.evaluator.Verdict(ctx, request).Kind == review.Denied {
			result.Stage = Denied
		}
		return result
	}

	class, err := a.policies.Class(v.Facts.Class())
	if err != nil {
		class = noClass
	}
	var excluded []string
	if injection := v.Facts.Injection; injection != nil {
		injection.Apply(pod)
		excluded = injection.ExcludedClasses
	}
	return a.nodes.place(class, pod, excluded)
}

// describeViolation replaces the server's message, which names only one of the namespaces that share a Result.
func describeViolation(v *review.Verdict) string {
	switch class := v.Facts.Class(); {
	case class == "":
		return "the namespace is restricted, and no default class applies"
	case v.Reason == review.ClassNotFound:
		return "class " + class + " does not exist"
	case v.Reason == review.ClassReserved:
		return "class " + class + " leads to nodes that are reserved for other namespaces"
	default:
		return "the namespace cannot use class " + class
	}
}
