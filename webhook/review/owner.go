package review

import (
	"errors"
	"fmt"
	"net/http"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/lineage"
)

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
