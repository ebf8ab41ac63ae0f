package review

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// deny returns the denial of the Pod, with the class, release and lineage that it is based on.
func (p *podReview) deny(d *denial) Verdict {
	p.fix = d.fix
	v := d.apply(p.verdict(d.kind, d.reason), p.title())
	v.Facts.Chain, v.Facts.Top = lineage.ChainString(p.visibleChain(p.chain())), topOwner(p.chain())
	v.Facts.Labels = p.exemptionLabels()
	v.Causes = append(v.Causes, p.contextCauses(v.Facts)...)
	return v
}

// denyViolations returns a denial with one cause per violation.
func (p *podReview) denyViolations(d *denial, broken []affinityclass.Violation) Verdict {
	if p.request.ready != nil {
		d.fix += afterGates
	}
	if p.request.isDaemonSetTemplate() && len(broken) > 0 && broken[0].Field != classField {
		d.fix = p.daemonSetAdvice(d.fix)
	}
	d.broken, d.causes = broken, violationCauses(broken)
	return p.deny(d)
}

func (p *podReview) title() string {
	title := p.subject().title()
	if names := p.applicationNames(); names != "" {
		title += " (" + names + ")"
	}
	return title
}

func (p *podReview) contextCauses(facts Facts) []metav1.StatusCause {
	var causes []metav1.StatusCause
	for _, class := range p.classes {
		causes = append(causes, metav1.StatusCause{Type: CauseOfClass, Message: class})
	}
	for _, release := range p.visibleReleases() {
		causes = append(causes, metav1.StatusCause{Type: CauseOfRelease, Message: release.Namespace + "/" + release.Name})
	}
	if facts.Chain != "" {
		causes = append(causes, metav1.StatusCause{Type: CauseOfLineage, Message: facts.Chain})
	}
	return causes
}

func (p *podReview) contractBroken(broken []affinityclass.Violation, classes []*affinityclass.Class, policies *policy.Snapshot) Verdict {
	d := &denial{kind: Denied, reason: ContractBroken, code: http.StatusForbidden, problem: describeViolations(broken), fix: p.whereToSet(broken)}
	if source := p.sources[broken[0].Class]; source != "" {
		d.problem += "; the class comes from " + source
	}
	p.explainInjection(d, classes, policies)
	return p.denyViolations(d, broken)
}

func (p *podReview) classesConflict(classes []*affinityclass.Class, broken []affinityclass.Violation) Verdict {
	var names []string
	for _, class := range classes {
		names = append(names, fmt.Sprintf("%q", class.Name()))
	}
	if len(p.sources) > 0 {
		for i, class := range classes {
			names[i] += " (" + cmp.Or(p.sources[class.Name()], "its release") + ")"
		}
		return p.denyViolations(&denial{
			kind: Denied, reason: ClassesConflict, code: http.StatusConflict,
			problem: "no node can be in all of its classes: AffinityClass " + strings.Join(names, " and "),
			fix:     "an annotated class applies in addition to the release's, so name one that overlaps with it",
		}, broken)
	}
	return p.denyViolations(&denial{
		kind: Denied, reason: ClassesConflict, code: http.StatusConflict,
		problem: "it belongs to releases with contradicting classes: AffinityClass " + strings.Join(names, " and "),
		fix:     "give the releases the same class, or keep only one owner reference",
	}, broken)
}

// describeViolations lists the missing nodeSelector pairs of each class, followed by the node
// selector terms that the Pod does not satisfy.
func describeViolations(broken []affinityclass.Violation) string {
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

// whereToSet names the field to fix. That is nodeSelector, unless only a node affinity can express
// the class.
func (p *podReview) whereToSet(broken []affinityclass.Violation) string {
	verb, where := "set it in ", affinityclass.NodeSelectorField
	if last := broken[len(broken)-1]; last.Key == "" {
		verb, where = "narrow it by ", last.Field
	}
	return verb + p.placeOf(where)
}

// placeOf says where a user sets a field of the Pod.
func (p *podReview) placeOf(field string) string {
	if p.request.Template != nil {
		return p.request.Template.Field(field)
	}
	if owner := topOwner(p.chain()); owner != nil {
		return fmt.Sprintf("%s of the Pods of %s %s", field, owner.Object.Kind, owner.Object.Name)
	}
	return field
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
	if v.Fence || v.Class == "" {
		return v.Message
	}
	return fmt.Sprintf("AffinityClass %q: %s", v.Class, v.Message)
}

const ownersField = "metadata.ownerReferences"

// secret is the one owner kind that the server is never allowed to read.
var secret = schema.GroupKind{Kind: "Secret"}

// ownerBroken is the denial for a missing owner or an invalid chain. All dangling references get the
// same message, so that it does not reveal which objects exist.
func ownerBroken(outcome lineage.Broken, code int32, todo string) *denial {
	return &denial{kind: Denied, reason: OwnerBroken, code: code, cause: CauseOwner, field: ownersField,
		problem: string(outcome.Why), fix: todo}
}

// ownerUnread is the verdict for an owner that could not be read. The message names the kind, which
// the tenant wrote, and never the error.
func ownerUnread(outcome lineage.Unknown, todo string) *denial {
	return &denial{kind: Unknown, reason: OwnerUnreadable, code: http.StatusServiceUnavailable, cause: CauseOwner, field: ownersField,
		problem: fmt.Sprintf("its owner, a %s, could not be read now", kindText(outcome)), fix: todo, err: outcome.Err}
}

// ownerUnread is the verdict for a Pod whose owner could not be read, with the fix if the failure is
// permanent.
func (p *podReview) ownerUnread(outcome lineage.Unknown) Verdict {
	d := ownerUnread(outcome, retryPodAdvice)
	if !outcome.Lasting {
		return p.deny(d)
	}
	d.reason, d.code = OwnerForbidden, http.StatusForbidden
	d.problem = fmt.Sprintf("its owner's kind %s may not be read by the affinity webhook", kindText(outcome))
	d.fix = fmt.Sprintf("add it to the chart value extraOwnerKinds (ClusterRole %s)", p.options.OwnerKindsRole)
	switch {
	case outcome.Hop.Ref.GroupKind == secret:
		d.fix = "remove the owner reference: Secrets are never read"
	case errors.Is(outcome.Err, lineage.ErrNoKind):
		d.problem = fmt.Sprintf("its owner's kind %s is not served by this cluster", kindText(outcome))
		d.fix = "remove the owner reference, or ask the platform admin to install its CRD"
	}
	return p.deny(d)
}

// kindText returns the kind in an owner reference, truncated. The API server does not limit its
// length, and the message is repeated in Events.
func kindText(outcome lineage.Unknown) string {
	return quoted(outcome.Hop.Ref.GroupKind.String())
}
