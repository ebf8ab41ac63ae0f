package audit

import (
	"cmp"
	"reflect"
	"slices"
	"strconv"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/webhook/audit/internal/owners"
	"github.com/cozystack/affinityclass/webhook/audit/internal/podrequest"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file handles existing Pods that differ from the Pods that would replace them, because their
// owner's template or the injected class has changed since.

func (o Object) key() owners.Key {
	return owners.Key{GroupKind: schema.FromAPIVersionAndKind(o.APIVersion, o.Kind).GroupKind(), Namespace: o.Namespace, Name: o.Name}
}

// topKey identifies the top-level owner in a verdict. It is zero if there is none.
func topKey(v *review.Verdict) owners.Key {
	if v.Facts.Top == nil {
		return owners.Key{}
	}
	return owners.KeyOf(v.Facts.Top.Object)
}

// violatesClass reports whether a verdict denies a Pod for its node constraints.
func violatesClass(kind review.Kind, reason review.Reason) bool {
	return kind == review.Denied && (reason == review.ContractBroken || reason == review.FenceBroken || reason == review.ClassReserved)
}

// templateVerdicts summarizes the verdicts on the current templates of each workload.
type templateVerdicts map[owners.Key]templateVerdict

type templateVerdict struct {
	refused bool // some template is not admitted
	missing bool
}

func (r templateVerdicts) add(t *Templates, v *review.Verdict) {
	r[t.key()] = templateVerdict{r[t.key()].refused || !v.Admits(), t.status.Missing > 0}
}

// repeatsController reports whether the verdict on a controlled workload adds nothing to that on its
// top-level owner.
func (r templateVerdicts) repeatsController(t *Templates, v *review.Verdict) bool {
	return t.controlled && (v.Admits() || t.Owner.Object.GroupKind != jobKind && r[topKey(v)].refused)
}

// findReplacements decides from what each Pod of a workload would be created again: the current
// template if the Pod's revision is older, or else the Pod itself. A denied Pod that an admitted
// template would replace is outdated. An unscheduled one stays denied, because it can still be
// scheduled outside its class.
func (s *scan) findReplacements(record *WorkloadRecord) {
	var templates []*Standing // those of the topmost workload that has any
	for _, st := range record.Standings {
		if t := st.subject.templates; t != nil && !t.controlled {
			templates = append(templates, st)
		}
		if st.subject.needs != nil {
			st.replacement = st
		}
	}
	for _, st := range record.Standings {
		if len(templates) == 0 || !st.isPod() || st.subject.request.Template != nil || st.subject.failure != nil {
			continue
		}
		controllers, t := s.scanner.controllersOf(st.subject), templates[0].subject.templates
		if t.KeepsRevision(st.Object.Name) || !slices.Contains(controllers, t) || !isOlder(st.subject.request, controllers, t) {
			continue
		}
		if st.Node != "" && violatesClass(st.Verdict, st.Reason) && !s.templates[t.key()].refused {
			st.Verdict, st.Reason, st.Code, st.Message, st.Outdated = review.Allowed, review.ContractKept, 0, "", true
		}
		if t.needs != nil {
			st.replacement, st.older = templates[0], true
		}
	}
}

// KeepsRevision reports whether the controller may create the named Pod again from an older template:
// the rollout is paused or stuck, or the Pod is below the partition of a StatefulSet.
func (t *Templates) KeepsRevision(pod string) bool {
	ordinal, _ := strconv.Atoi(pod[strings.LastIndex(pod, "-")+1:]) // only the Pods of a StatefulSet have one
	return t.status.Halted || t.status.Partition > 0 && ordinal < t.status.FirstOrdinal+t.status.Partition
}

// controllersOf returns the added workloads that control a Pod, from its direct controller upwards.
func (sc *Scanner) controllersOf(pod *subject) []*Templates {
	if template := pod.request.Template; template != nil { // an applied template has replaced the Pod
		return []*Templates{sc.workloads[owners.KeyOf(template.Owner)]}
	}
	return sc.controllersAbove(pod.object.Namespace, pod.request.Pod.Metadata.OwnerReferences)
}

func (sc *Scanner) controllersAbove(namespace string, refs []metav1.OwnerReference) (controllers []*Templates) {
	for ref := owners.Controller(refs); ref != nil; {
		t := sc.workloads[Object{ref.APIVersion, ref.Kind, namespace, ref.Name}.key()]
		if t == nil || slices.Contains(controllers, t) {
			break
		}
		controllers, ref = append(controllers, t), owners.Controller(t.Owner.Object.Owners)
	}
	return controllers
}

// isOlder reports whether a Pod comes from an older revision than the current one of the workload t.
// It compares the revisions that the controllers record. Without those, the Pod is older only if it
// lacks a constraint of the template: a webhook may have added one, but rarely removes one.
func isOlder(pod *review.Request, controllers []*Templates, t *Templates) bool {
	if len(controllers) > 0 && controllers[0].Owner.Object.GroupKind == jobKind {
		return false // its template cannot be changed
	}
	if own, current := revisionsOf(pod, controllers); own != "" && current != "" {
		return own != current
	}
	have := &cmp.Or(podrequest.WithoutPastInjection(pod), pod).Pod.Spec
	return !slices.ContainsFunc(t.requests, func(template *review.Request) bool {
		want := &template.Pod.Spec
		required := requiredTerms(want)
		return labels.SelectorFromValidatedSet(want.NodeSelector).Matches(labels.Set(have.NodeSelector)) && (required == nil || reflect.DeepEqual(required, requiredTerms(have)))
	})
}

// revisionsOf returns the revision of a Pod and the current one of its controllers, as far as they are recorded.
func revisionsOf(pod *review.Request, controllers []*Templates) (own, current string) {
	if len(controllers) == 0 {
		return "", ""
	}
	switch direct, labels := controllers[0], pod.Pod.Metadata.Labels; direct.Owner.Object.GroupKind {
	case statefulSetKind:
		return labels[appsv1.ControllerRevisionHashLabelKey], direct.status.Revision
	case daemonSetKind:
		return labels["pod-template-generation"], direct.status.Revision
	case replicaSetKind:
		if len(controllers) > 1 {
			return direct.status.Revision, controllers[1].status.Revision
		}
	}
	return "", ""
}

// isBuiltFrom reports whether a Pod is known to come from the current template of the last of its
// controllers. Unlike isOlder, it gives no benefit of the doubt.
func isBuiltFrom(pod *subject, controllers []*Templates) bool {
	direct, top := controllers[0], controllers[len(controllers)-1]
	switch kind := direct.Owner.Object.GroupKind; {
	case kind == daemonSetKind || top.applied:
		return false // a DaemonSet's Pod shows the constraints for one node only
	case kind == jobKind || kind == replicaSetKind && direct.controlled:
		return direct == top || direct.status.Digest == top.status.Digest // neither template ever changes
	}
	own, current := revisionsOf(pod.request, controllers)
	return direct == top && own != "" && own == current
}

func requiredTerms(spec *review.Spec) *corev1.NodeSelector {
	if spec.Affinity == nil || spec.Affinity.NodeAffinity == nil {
		return nil
	}
	return spec.Affinity.NodeAffinity.Required
}

// PredatesInjection reports whether an existing Pod lacks a class that its replacement would get by
// injection.
func (e *Evaluator) PredatesInjection(pod *review.Pod, v *review.Verdict) bool {
	if v.Facts.Injection == nil {
		return false
	}
	for _, name := range v.Facts.Classes {
		if class, err := e.state.Policy().Class(name); err == nil && len(class.Check(pod.Spec.Constraints)) > 0 {
			return true
		}
	}
	return false
}
