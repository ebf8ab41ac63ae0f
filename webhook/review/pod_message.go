package review

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/lineage"
)

// deny is the denial of the Pod, with what it rests on.
func (p *podReview) deny(d *denial) Verdict {
	v := d.of(p.verdict(d.kind, d.reason), p.title())
	v.Facts.Chain, v.Facts.Top = lineage.ChainString(p.shown(p.chain())), top(p.chain())
	v.Facts.Labels = p.exemptionLabels()
	v.Causes = append(v.Causes, p.grounds(v.Facts)...)
	return v
}

// denyBroken is a denial with a cause for each violation.
func (p *podReview) denyBroken(d *denial, broken []affinityclass.Violation) Verdict {
	if p.request.ready != nil {
		d.todo += afterGates
	}
	if name := p.namedNode(); name != "" {
		d.what += fmt.Sprintf("; spec.nodeName %s proves nothing, since a node's labels may change", name)
	}
	d.broken, d.causes = broken, violationCauses(broken)
	return p.deny(d)
}

// namedNode is the node that somebody gave a Pod instead of a selector; empty for none. A
// Pod that a controller made has its node of the scheduler, or of a template.
func (p *podReview) namedNode() string {
	spec, made := &p.request.Pod.Spec, p.request.Template == nil && len(p.request.Pod.Metadata.OwnerReferences) > 0
	if made || len(spec.NodeSelector) > 0 || spec.Affinity != nil {
		return ""
	}
	return spec.NodeName
}

func (p *podReview) title() string {
	title := p.subject().title()
	if names := p.applications(); names != "" {
		title += " (" + names + ")"
	}
	return title
}

func (p *podReview) grounds(facts Facts) []metav1.StatusCause {
	var causes []metav1.StatusCause
	for _, class := range p.classes {
		causes = append(causes, metav1.StatusCause{Type: CauseOfClass, Message: class})
	}
	for _, release := range p.releasesShown() {
		causes = append(causes, metav1.StatusCause{Type: CauseOfRelease, Message: release.Namespace + "/" + release.Name})
	}
	if facts.Chain != "" {
		causes = append(causes, metav1.StatusCause{Type: CauseOfLineage, Message: facts.Chain})
	}
	return causes
}

func (p *podReview) contractBroken(broken []affinityclass.Violation) Verdict {
	return p.denyBroken(&denial{
		kind: Denied, reason: ContractBroken, code: http.StatusForbidden,
		what: wants(broken), todo: p.whereToSet(broken),
	}, broken)
}

func (p *podReview) classesConflict(classes []*affinityclass.Class, broken []affinityclass.Violation) Verdict {
	var names []string
	for _, class := range classes {
		names = append(names, fmt.Sprintf("%q", class.Name()))
	}
	return p.denyBroken(&denial{
		kind: Denied, reason: ClassesConflict, code: http.StatusConflict,
		what: "it belongs to releases with contradicting classes: AffinityClass " + strings.Join(names, " and "),
		todo: "give the releases one class, or leave the Pod one owner",
	}, broken)
}

// wants lists every missing pair under its class, in the order of the
// violations, and after them how a Pod escapes a class's terms.
func wants(broken []affinityclass.Violation) string {
	var parts []string
	for len(broken) > 0 {
		class := broken[0].Class
		var pairs []string
		for len(broken) > 0 && broken[0].Class == class && broken[0].Key != "" {
			pairs = append(pairs, fmt.Sprintf("nodeSelector %s=%s (%s)", broken[0].Key, broken[0].Want, broken[0].Seen))
			broken = broken[1:]
		}
		if len(pairs) > 0 {
			parts = append(parts, fmt.Sprintf("AffinityClass %q requires %s", class, strings.Join(pairs, ", ")))
		}
		if len(broken) > 0 && broken[0].Class == class {
			parts = append(parts, fmt.Sprintf("AffinityClass %q: %s", class, broken[0].Message))
			broken = broken[1:]
		}
	}
	return strings.Join(parts, "; ")
}

// whereToSet names the field to mend: nodeSelector, unless only an affinity can
// say what a class with terms wants.
func (p *podReview) whereToSet(broken []affinityclass.Violation) string {
	verb, where := "set it in ", affinityclass.NodeSelectorField
	if last := broken[len(broken)-1]; last.Key == "" {
		verb, where = "narrow it by ", last.Field
	}
	if p.request.Template != nil {
		return verb + p.request.Template.Field(where)
	}
	what := verb + where
	if owner := top(p.chain()); owner != nil {
		return fmt.Sprintf("%s of the Pods of %s %s", what, owner.Object.Kind, owner.Object.Name)
	}
	return what
}

func violationCauses(broken []affinityclass.Violation) []metav1.StatusCause {
	causes := make([]metav1.StatusCause, 0, len(broken))
	for _, violation := range broken {
		path := violation.Field
		if violation.Key != "" {
			path = field.NewPath("spec", "nodeSelector").Key(violation.Key).String()
		}
		causes = append(causes, metav1.StatusCause{Type: CauseViolation, Field: path,
			Message: violationText(violation)})
	}
	return causes
}

func violationText(v affinityclass.Violation) string {
	if v.Fence {
		return v.Message
	}
	return fmt.Sprintf("AffinityClass %q: %s", v.Class, v.Message)
}

const ownersField = "metadata.ownerReferences"

// secret is the kind that no role may be extended by.
var secret = schema.GroupKind{Kind: "Secret"}

// ownerBroken answers for a chain that leads nowhere. All dangling references
// are worded alike: the difference would tell a tenant what exists.
func ownerBroken(outcome lineage.Broken, code int32, todo string) *denial {
	return &denial{kind: Denied, reason: OwnerBroken, code: code, cause: CauseOwner, field: ownersField,
		what: string(outcome.Why), todo: todo}
}

// ownerUnread answers for a hop that could not be read. What a tenant is told
// is the kind, which the tenant wrote, never the error.
func ownerUnread(outcome lineage.Unknown, todo string) *denial {
	return &denial{kind: Unknown, reason: OwnerUnreadable, code: http.StatusServiceUnavailable, cause: CauseOwner, field: ownersField,
		what: fmt.Sprintf("its owner, a %s, could not be read now", kindText(outcome)), todo: todo, err: outcome.Err}
}

// ownerUnread is that of a Pod, with who can make the owner's kind readable.
func (p *podReview) ownerUnread(outcome lineage.Unknown) Verdict {
	d := ownerUnread(outcome, tryAgain)
	if !outcome.Lasting {
		return p.deny(d)
	}
	d.reason, d.code = OwnerForbidden, http.StatusForbidden
	d.what = fmt.Sprintf("its owner's kind %s may not be read by the affinity webhook", kindText(outcome))
	d.todo = fmt.Sprintf("add it to the chart value extraOwnerKinds (ClusterRole %s)", p.options.OwnerKindsRole)
	switch {
	case outcome.Hop.Ref.GroupKind == secret:
		d.todo = "remove the owner reference: Secrets are never read"
	case errors.Is(outcome.Err, lineage.ErrNoKind):
		d.what = fmt.Sprintf("its owner's kind %s is not served by this cluster", kindText(outcome))
		d.todo = "remove the owner reference, or have the platform admin install the kind"
	}
	return p.deny(d)
}

// kindText is the kind that an owner reference names, cut: the API server bounds
// neither a kind nor a group there, and what is said here is repeated in Events.
func kindText(outcome lineage.Unknown) string {
	return quoted(outcome.Hop.Ref.GroupKind.String())
}
