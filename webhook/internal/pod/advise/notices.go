package advise

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/webhook/internal/decoded"
	"github.com/cozystack/affinityclass/webhook/internal/lookup"
	"github.com/cozystack/affinityclass/webhook/internal/message"
	"github.com/cozystack/affinityclass/webhook/internal/mistakes"
	"github.com/cozystack/affinityclass/webhook/internal/pod/decide"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/internal/verdict"
)

// This file writes the warnings that do not depend on the decision, such as one about deprecated weights.

// addNotices puts those warnings before the ones of the verdict. earlier is as for OnPod.
func (w *writer) addNotices(v verdict.Verdict, earlier []string) verdict.Verdict {
	d, finding := w.Description, &w.decision.Finding
	v.Facts.Ignored, v.Facts.Mistakes = w.ignoredKeys()
	admitted := finding.Kind == verdict.Allowed || finding.Kind == verdict.NotGoverned || w.decision.Waiver != decide.NoWaiver
	storedAnyway := d.Template != nil && finding.Reason != verdict.BinaryMalformed
	switch {
	case !admitted && !storedAnyway:
		v.Warnings = slices.Concat(v.Facts.Ignored, v.Warnings) // a misspelled key may be the cause
		return v
	case d.Kind == gather.GateRemoval: // the Pod got its notices when it was created
		v.Warnings = slices.Concat(earlier, v.Warnings)
		return v
	}
	v.Warnings = slices.Concat(w.notices(v.Facts.Ignored), v.Warnings)
	if reportsWeights(d) {
		v.Facts.Top = topOwner(d.Owners.Chain)
		v.Facts.Weighted = &verdict.Weighted{
			Message: fmt.Sprintf("%s: %s; write %s", title(d), weightsNotice(d), d.Binary.Value),
			Self:    self(d), Once: dedupeKey(d.Request),
		}
	}
	return v
}

// notices returns the warnings about weights and impossible terms, followed by those about ignored keys.
func (w *writer) notices(ignored []string) []string {
	d := w.Description
	notices := append(impossibleTermWarnings(d), ignored...)
	if !reportsWeights(d) {
		return notices
	}
	note := fmt.Sprintf("%s; write %s", weightsNotice(d), d.Binary.Value)
	if len(note) > message.MaxWarningLength {
		note = weightsNotice(d) + "; affinityctl binary convert prints what to write"
	}
	return append([]string{note}, notices...)
}

// ignoredKeys returns a warning for each label or annotation that has no effect, and the Mistakes among them.
func (w *writer) ignoredKeys() (warnings []string, found []verdict.Mistake) {
	object, path := self(w.Description).Object, ""
	if w.Template != nil {
		path = w.Template.Path
	} else if object.Name == "" {
		object.Name = w.Pod.Metadata.GenerateName
	}
	found = mistakes.PodKeys(object, path, &w.Pod.Metadata, w.Owners.TopLevel)
	for _, m := range found {
		warnings = append(warnings, mistakes.Warning(m))
	}
	warnings = append(warnings, w.ignoredClassRequests()...)
	return warnings[:min(len(warnings), mistakes.MaxPerObject)], found
}

// ignoredClassRequests describes the class annotations of owners in between and of a jobTemplate,
// which have no effect.
func (w *writer) ignoredClassRequests() (ignored []string) {
	unused := func(name string) bool { return name != "" && !slices.Contains(w.classes, name) }
	for _, chain := range w.Owners.Workloads {
		top := chain[len(chain)-1]
		for i, owner := range chain[:len(chain)-1] {
			copied := owner.Kind == "ReplicaSet" && chain[i+1].Kind == "Deployment"
			if name := owner.Annotations[policy.ClassAnnotation]; unused(name) && !copied {
				ignored = append(ignored, message.Clip(message.Printable(fmt.Sprintf("annotation %s=%s on %s %s has no effect; set it on the top-level owner, %s %s",
					policy.ClassAnnotation, message.Quoted(name), owner.Kind, owner.Name, top.Kind, top.Name))))
			}
		}
	}
	if t := w.Template; t != nil && unused(t.JobClass) {
		ignored = append(ignored, message.Clip(message.Printable(fmt.Sprintf("annotation %s=%s in spec.jobTemplate.metadata has no effect; set it on the CronJob", policy.ClassAnnotation, message.Quoted(t.JobClass)))))
	}
	return ignored[:min(len(ignored), 2)]
}

const classChangeWarning = "the new class applies at once: until the rollout ends, a Pod recreated from the old template is denied if it violates that class; " +
	"to avoid this, annotate the Pod template instead, or label the namespace " + policy.InjectLabel + "=true"

// changesClassAtOnce reports whether an update changes the class annotation of a workload. Where nothing is
// injected, the new class also applies to Pods that are recreated from the previous template.
func (w *writer) changesClassAtOnce() bool {
	if w.Template == nil || w.Template.OldAnnotations == nil {
		return false
	}
	changed := w.Template.OldAnnotations[policy.ClassAnnotation] != w.Template.Owner.Annotations[policy.ClassAnnotation]
	applies := len(w.classes) > 0 && w.AnnotatedClass() == ""
	return changed && applies && lookup.Enforces(w.Mode)
}

// impossibleTermWarnings warns about node affinity terms that can match no node.
func impossibleTermWarnings(d *gather.Description) []string {
	terms := d.Pod.Spec.Nevers()
	if len(terms) > 0 && d.Record != nil { // a term that only lies outside the class is not a mistake
		written := d.Pod
		decoded.Edit(&written, d.Record.Revert)
		terms = written.Spec.Nevers()
	}
	if len(terms) == 0 {
		return nil
	}
	text := inTemplate(d, terms[0])
	if len(terms) > 1 {
		text = fmt.Sprintf("%d terms match no node: %s", len(terms), text)
	}
	return []string{message.Clip(text)}
}

func weightsNotice(d *gather.Description) string {
	return inTemplate(d, decoded.BinaryField().String()) + " has weights, which are deprecated; only their sign is used"
}

// reportsWeights reports whether to warn about weights. The Pods of a workload are not reported, because its
// author was already warned.
func reportsWeights(d *gather.Description) bool {
	if !d.Binary.Weighted || d.Kind == gather.BinaryChange {
		return d.Binary.Weighted
	}
	for i, hop := range d.Owners.Chain {
		if i > 0 && hop.Object != nil && templateIsValidated(hop.Object.GroupKind) {
			return false
		}
	}
	return true
}

// templateIsValidated reports whether the webhook validates the Pod templates of a kind when they
// are written.
func templateIsValidated(kind schema.GroupKind) bool {
	return kind.Kind != "ReplicaSet" && kind.Kind != "ReplicationController" && slices.Contains(workload.BuiltInKinds(), kind)
}

// dedupeKey returns Weighted.Once. It is empty for a Pod that a user created or changed directly.
func dedupeKey(r *gather.Request) string {
	if template := r.Template; template != nil && template.Owner.UID != "" {
		return fmt.Sprintf("%s at generation %d", template.Owner.UID, template.Generation)
	}
	if r.Template != nil || r.Kind == gather.BinaryChange {
		return ""
	}
	for _, owner := range r.Pod.Metadata.OwnerReferences {
		if decoded.Controls(owner) {
			return string(owner.UID)
		}
	}
	return ""
}

// missingTolerationWarnings warns about a template that selects the nodes of its classes, but lacks
// their tolerations even after injection. Its Pods are admitted, and a DaemonSet simply gets none on
// the tainted nodes. The tolerations of an operator's resource are not read, so it is skipped.
func missingTolerationWarnings(d *gather.Description) []string {
	template, classes := d.Template, d.Compiled
	tolerates := func(class *affinityclass.Class) bool { return len(class.Scheduling().Tolerations) > 0 }
	if template == nil || template.Fields != nil || !slices.ContainsFunc(classes, tolerates) {
		return nil
	}
	missing, err := affinityclass.Inject(&corev1.Pod{Spec: corev1.PodSpec{Tolerations: d.Pod.Spec.Tolerations}}, classes...)
	if err != nil || missing == nil {
		return nil
	}
	taints := blockingTaints(missing.Tolerations)
	if len(taints) == 0 {
		return nil
	}
	return []string{message.Clip(fmt.Sprintf("%s: it cannot run on nodes with the taint %s, which its class tolerates; add that toleration to %s",
		title(d), strings.Join(taints, " or "), template.Field(affinityclass.TolerationsField)))}
}

// blockingTaints describes the taints that would keep a Pod off a node without these tolerations.
func blockingTaints(tolerations []corev1.Toleration) (taints []string) {
	for _, t := range tolerations {
		// A Pod can run without tolerating a preference, or a node condition such as unreachable.
		if t.Effect != corev1.TaintEffectPreferNoSchedule && !strings.HasPrefix(t.Key, "node.kubernetes.io/") {
			taint := corev1.Taint{Key: cmp.Or(t.Key, "*"), Value: t.Value, Effect: t.Effect}
			taints = append(taints, strings.TrimSuffix(taint.ToString(), ":"))
		}
	}
	return taints
}
