package review

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/internal/fix"
)

// deny returns the denial of the Pod, with the class, release and lineage that it is based on.
func (p *podReview) deny(d *denial) Verdict {
	v := d.apply(p.verdict(d.kind, d.reason), p.title())
	v.Facts.Chain, v.Facts.Top = lineage.ChainString(p.visibleChain(p.chain())), topOwner(p.chain())
	v.Facts.Labels = p.exemptionLabels()
	v.Causes = append(v.Causes, p.contextCauses(v.Facts)...)
	return v
}

// violated returns the verdict for a Pod with violations, under the effective action. Its message names
// the one cause that explain finds, and its causes list every violation.
func (p *podReview) violated(reason Reason, violations []affinityclass.Violation, policies *policy.Snapshot, explain func(*adviser, affinityclass.Violation) (string, []Fix)) Verdict {
	d := &denial{kind: Denied, reason: reason, code: http.StatusForbidden, broken: violations, causes: violationCauses(violations)}
	if reason == ClassesConflict {
		d.code = http.StatusConflict
	}
	if repeated := p.unconfirmed && p.action == v1alpha1.Deny && !p.request.gated(); !repeated && !p.verdictOnly {
		a := p.newAdviser(policies)
		if d.problem, d.fixes = explain(a, violations[0]); a.isDaemonSet() {
			d.fixes = append(d.fixes, Fix{Kind: fix.Exempt, Actor: fix.Admin, Text: "create an AffinityExemption for its namespace, if it must run on every node"})
		}
	}
	if p.request.ready != nil {
		d.problem = "its last scheduling gate cannot be removed: " + d.problem
	}
	return p.applyAction(p.deny(d))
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

// classUnusable returns the denial of a Pod whose class is malformed, missing or invalid.
func (p *podReview) classUnusable(policies *policy.Snapshot) Verdict {
	ref := p.unusable
	d := classUnavailable(&ref, p.classErr)
	if ref.malformed() {
		d = &denial{kind: Denied, reason: ClassMalformed, code: http.StatusBadRequest, cause: CauseClass,
			problem: fmt.Sprintf("its class %q is not a valid name", quoted(ref.class)), fixes: byUser(ref.another())}
	}
	// A release is validated when it is written, so its class was deleted and not misspelled.
	if p.verdictOnly || p.unconfirmed || d.reason == ClassInvalid || p.origins[ref.class] == fromRelease {
		return p.deny(d)
	}
	if nearest := nearestClass(ref.class, p.tenancy, cmp.Or(p.cachedPolicies, policies)); nearest != nil {
		d.fixes = append(p.newAdviser(policies).moveFixes(nearest, ref.class), d.fixes[0])
	}
	return p.deny(d)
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
		problem: string(outcome.Why), fixes: byUser(todo)}
}

// ownerUnread is the verdict for an owner that could not be read. The message names the kind, which
// the tenant wrote, and never the error.
func ownerUnread(outcome lineage.Unknown) *denial {
	return &denial{kind: Unknown, reason: OwnerUnreadable, code: http.StatusServiceUnavailable, cause: CauseOwner, field: ownersField,
		problem: fmt.Sprintf("its owner, a %s, could not be read now", kindText(outcome)), fixes: retry(), err: outcome.Err}
}

// ownerUnread is the verdict for a Pod whose owner could not be read, with the fix if the failure is
// permanent.
func (p *podReview) ownerUnread(outcome lineage.Unknown) Verdict {
	d := ownerUnread(outcome)
	if !outcome.Lasting {
		return p.deny(d)
	}
	d.reason, d.code = OwnerForbidden, http.StatusForbidden
	d.problem = fmt.Sprintf("its owner's kind %s may not be read by the affinity webhook", kindText(outcome))
	d.fixes = byAdmin(fmt.Sprintf("add it to the chart value extraOwnerKinds (ClusterRole %s)", p.options.OwnerKindsRole))
	switch {
	case outcome.Hop.Ref.GroupKind == secret:
		d.fixes = byUser("remove the owner reference: Secrets are never read")
	case errors.Is(outcome.Err, lineage.ErrNoKind):
		d.problem = fmt.Sprintf("its owner's kind %s is not served by this cluster", kindText(outcome))
		d.fixes = append(byUser("remove the owner reference"), byAdmin("install its CRD")...)
	}
	return p.deny(d)
}

// kindText returns the kind in an owner reference, truncated. The API server does not limit its
// length, and the message is repeated in Events.
func kindText(outcome lineage.Unknown) string {
	return quoted(outcome.Hop.Ref.GroupKind.String())
}
