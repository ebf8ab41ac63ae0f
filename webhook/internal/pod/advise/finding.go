package advise

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/classref"
	"github.com/cozystack/affinityclass/webhook/internal/message"
	"github.com/cozystack/affinityclass/webhook/internal/pod/decide"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// describeFinding returns the problem, the fixes and the status code of a Denied or Unknown finding.
func describeFinding(d *gather.Description, finding *decide.Finding) *verdict.Denial {
	switch finding.Reason {
	case verdict.BinaryMalformed:
		return describeBinaryErrors(d)
	case verdict.BinaryLost:
		return describeLostTerms(d)
	case verdict.ClassUnreadable, verdict.ClassForbidden:
		return describeUnreadPolicy(d, finding.Err)
	case verdict.OwnerBroken, verdict.OwnerUnreadable, verdict.OwnerForbidden:
		return describeOwner(d)
	case verdict.ClassAwaited:
		return &verdict.Denial{Code: http.StatusServiceUnavailable,
			Problem: "the AffinityClass of its release is not known yet, because an object in the release's spec.valuesFrom did not exist",
			Fixes:   verdict.ByUser("create that object, or name the class in the release's " + classref.ValuesField)}
	case verdict.PolicyChanged:
		return &verdict.Denial{Code: http.StatusTooManyRequests,
			Problem: "an AffinityClass or the settings of its namespace changed while it was being admitted", Fixes: verdict.Retry()}
	}
	if finding.Reason.IsUnusableClass() {
		return describeUnusableClass(d, finding.Reason)
	}

	if field := decide.UnknownSyntax(d, finding.Violations); field != "" {
		field = inTemplate(d, field)
		return &verdict.Denial{Code: http.StatusForbidden, Cause: verdict.CauseViolation, Field: field,
			Problem: "its nodes cannot be verified, because " + field + " has an operator or field that affinityclass does not know",
			Fixes:   append(verdict.ByUser("correct it, or add a nodeSelector that selects only nodes which the Pod may use"), verdict.ByAdmin("upgrade affinityclass")...)}
	}
	return describeViolated(d, finding)
}

// describeUnreadPolicy describes a class, Tenant or node that could not be read.
func describeUnreadPolicy(d *gather.Description, err error) *verdict.Denial {
	if errors.Is(err, gather.ErrNoNodes) {
		field := pinningField(d)
		return &verdict.Denial{Code: http.StatusServiceUnavailable, Cause: verdict.CauseClass, Field: field,
			Problem: "it is pinned to a node by " + field + ", and no Nodes were read", Fixes: verdict.ByUser("add that Node to the input")}
	}

	// Unread uses ClassForbidden if RBAC forbade the read, and otherwise advises a retry.
	denied := &verdict.Denial{Cause: verdict.CauseClass}
	return denied.Unread(verdict.UnreadSubject(err, "its AffinityClass or Tenant"), err, verdict.Retry(), verdict.ClassForbidden)
}

// describeOwner describes a missing or unreadable owner, with the fix if the failure is permanent.
func describeOwner(d *gather.Description) *verdict.Denial {
	if broken, ok := d.Owners.Outcome.(lineage.Broken); ok {
		return verdict.BrokenOwner(broken, http.StatusConflict, "recreate it under an owner that exists, or without the owner reference")
	}

	unknown, _ := d.Owners.Outcome.(lineage.Unknown)
	denied := verdict.UnreadOwner(unknown)
	if !unknown.Lasting {
		return denied
	}

	// A retry does not help, so replace the code, the problem and the fixes of a temporary failure.
	denied.Code = http.StatusForbidden
	denied.Problem = fmt.Sprintf("its owner's kind %s may not be read by the affinity webhook", verdict.OwnerKind(unknown))
	switch {
	case unknown.Hop.Ref.GroupKind == schema.GroupKind{Kind: "Secret"}:
		denied.Fixes = verdict.ByUser("remove the owner reference: Secrets are never read")
	case errors.Is(unknown.Err, lineage.ErrNoKind):
		denied.Problem = fmt.Sprintf("its owner's kind %s is not served by this cluster", verdict.OwnerKind(unknown))
		denied.Fixes = append(verdict.ByUser("remove the owner reference"), verdict.ByAdmin("install its CRD")...)
	default: // the webhook lacks RBAC permissions for the kind
		denied.Fixes = verdict.ByAdmin(fmt.Sprintf("add it to the chart value extraOwnerKinds (ClusterRole %s)", d.Settings.OwnerKindsRole))
	}
	return denied
}

// describeUnusableClass describes a class that is malformed, missing or invalid.
func describeUnusableClass(d *gather.Description, reason verdict.Reason) *verdict.Denial {
	name := d.Unusable.Name
	ref := &classref.Ref{Class: name, Source: d.Classes.Sources[name]}
	if strings.Contains(name, ",") {
		return &verdict.Denial{Code: http.StatusBadRequest, Cause: verdict.CauseClass,
			Problem: fmt.Sprintf("its class %q is not a valid name, and classes do not combine", message.Quoted(name)),
			Fixes:   verdict.ByUser("name one class and select the rest with a nodeSelector, or " + combinedClassAdvice)}
	}

	var denied *verdict.Denial
	if reason == verdict.ClassMalformed {
		denied = &verdict.Denial{Code: http.StatusBadRequest, Cause: verdict.CauseClass,
			Problem: fmt.Sprintf("its class %q is not a valid name", message.Quoted(name)), Fixes: verdict.ByUser(ref.Another())}
	} else {
		denied = classref.Unavailable(ref, d.Unusable.Err)
	}

	// The rest looks for a better class to name. That does not apply to an invalid class, which exists. Nor does it
	// apply to a release's class: a release is validated when it is written, so its class was deleted and not misspelled.
	if reason == verdict.ClassInvalid || d.Classes.Origins[name] == gather.FromRelease {
		return denied
	}

	// The name may be a typo of an existing class. Offer that class first, and keep the first of the general fixes.
	if nearest := classref.Nearest(name, d.NamespacePolicy, d.Caches.Policy); nearest != nil {
		denied.Fixes = append(newAdviser(d).moveFixes(nearest, name), denied.Fixes[0])
		return denied
	}

	// If the name is a default or is in the list of allowed classes, an admin chose it. The user is not asked to choose another.
	isListed := d.NamespacePolicy.Restricted && d.NamespacePolicy.Allows(name)
	if d.Classes.Origins[name] == gather.FromDefault || isListed {
		return denied
	}

	a := newAdviser(d)
	if suitable := a.suitableClasses(); len(suitable) > 0 {
		denied.Fixes = []fix.Fix{a.chooseSuitable(suitable, name), denied.Fixes[0]}
	}
	return denied
}
