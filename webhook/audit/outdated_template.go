package audit

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/nodeset"
	"github.com/cozystack/affinityclass/webhook/audit/internal/podrequest"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/decoded"
	"github.com/cozystack/affinityclass/webhook/internal/inject"
)

// addOutdatedTemplate reports a DaemonSet whose template has an earlier version of its classes. Its controller
// chooses the nodes by that version until the DaemonSet is written again.
func (s *scan) addOutdatedTemplate(record *WorkloadRecord) {
	template := record.template()
	if template == nil || s.unsaved || !podrequest.IsDaemonTemplate(template.subject.request) {
		return
	}
	namespace, v := record.Object.Namespace, &template.evaluation.verdict
	settings, _ := s.scanner.state.Policy().Namespace(namespace)
	injects := settings.Inject && s.diagnosis.isGoverned(namespace) // otherwise a restart would not update the template
	if !injects || v.Wrong() {                                      // a violation has its own finding
		return
	}
	limit := s.diagnosis.limitOf(namespace, v)
	if !hasOutdatedInjection(&template.subject.request.Pod, limit.Classes) {
		return
	}
	restart := fix.Fix{Kind: fix.Recreate, Actor: fix.User, Object: template.Object.fixObject(), Text: "restart it"}
	restart.Command = restart.Object.Kubectl("rollout restart")
	problem := fmt.Sprintf("its template was injected before %s was edited, so its Pods may be missing on some nodes or remain on others", limit)
	s.diagnosis.add(groupOf(namespace, v), TemplateOutdated, advise(problem, restart), template.Object)
}

// hasOutdatedInjection reports whether injecting the recorded classes again would add something else.
func hasOutdatedInjection(template *decoded.Pod, classes []*affinityclass.Class) bool {
	past := affinityclass.RecordedInjection(template.Metadata.Annotations)
	isNew := func(class *affinityclass.Class) bool { return past.Sources[class.Name()] == "" }
	if past == nil || len(classes) == 0 || slices.ContainsFunc(classes, isNew) {
		return false
	}
	stored, next := decoded.Core(template), decoded.Core(template)
	past.Revert(next)
	added, err := affinityclass.Inject(next, classes...)
	if err != nil {
		return false
	}
	inject.ForTemplate(added).Apply(next)
	return !allowsAtLeast(&stored.Spec, &next.Spec) || !allowsAtLeast(&next.Spec, &stored.Spec)
}

// allowsAtLeast reports whether a has all tolerations of b, and is not known to exclude a node that b selects.
func allowsAtLeast(a, b *corev1.PodSpec) bool {
	for _, wanted := range b.Tolerations {
		isWanted := func(t corev1.Toleration) bool { return t.Key == wanted.Key && equality.Semantic.DeepEqual(t, wanted) }
		if !slices.ContainsFunc(a.Tolerations, isWanted) {
			return false
		}
	}
	_, excludes := nodeset.Subset(selectedNodes(b), selectedNodes(a)).(nodeset.Outside)
	return !excludes
}

func selectedNodes(spec *corev1.PodSpec) nodeset.Set {
	return nodeset.Of(spec.NodeSelector, requiredTerms(&decoded.Spec{Constraints: affinityclass.ConstraintsOf(spec)}))
}
