package classref

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/message"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// CheckNew returns a denial if an object in the namespace cannot start using the class. The
// list of allowed classes is checked before existence.
func CheckNew(namespace string, r *Ref, policies *policy.Snapshot) *verdict.Denial {
	if d := CheckAllowed(namespace, r, policies); d != nil {
		return d
	}
	if d := CheckExists(r, policies); d != nil {
		return d
	}
	return CheckGranted(namespace, r, policies)
}

// CheckGranted returns a denial if the class reserves its nodes for other namespaces.
func CheckGranted(namespace string, r *Ref, policies *policy.Snapshot) *verdict.Denial {
	class, err := policies.Class(r.Class)
	if err != nil || len(class.ExclusiveTaints()) == 0 || policies.NamespacePolicy(namespace).Grants(r.Class) {
		return nil
	}
	return &verdict.Denial{Kind: verdict.Denied, Reason: verdict.ClassReserved, Code: http.StatusForbidden, Cause: verdict.CauseClass, Field: r.Field,
		Problem: r.String() + " is reserved for other namespaces", Fixes: []fix.Fix{NameAnother, Grant(namespace, r.Class)}}
}

// CheckExists returns a denial if the class is missing, invalid or being deleted.
func CheckExists(r *Ref, policies *policy.Snapshot) *verdict.Denial {
	class, err := policies.Class(r.Class)
	switch {
	case err != nil:
		return Unavailable(r, err)
	case class.Terminating():
		return Terminating(r)
	}
	return nil
}

// CheckAllowed returns a denial if the tenant does not allow the class, whether or not it exists.
func CheckAllowed(namespace string, r *Ref, policies *policy.Snapshot) *verdict.Denial {
	nsPolicy := policies.NamespacePolicy(namespace)
	if nsPolicy.Allows(r.Class) {
		return nil
	}

	byUser := []fix.Fix{UseAnotherNamespace}
	if nearest := Nearest(r.Class, nsPolicy, policies); nearest != nil {
		byUser = []fix.Fix{useClass(nearest)}
	} else if len(nsPolicy.Allowed) > 0 {
		byUser = []fix.Fix{NameAnother}
	}
	return NotAllowed(r, nsPolicy, "its namespace allows", append(byUser, Allow(namespace, r.Class, nsPolicy)))
}

// MalformedName is the denial for a value that is not a class name.
func MalformedName(r *Ref) *verdict.Denial {
	return &verdict.Denial{Kind: verdict.Denied, Reason: verdict.ClassMalformed, Code: http.StatusBadRequest, Cause: verdict.CauseClass, Field: r.Field,
		Problem: r.Field + ": " + r.Why, Fixes: verdict.ByUser("name an AffinityClass, or none")}
}

// MissingTenant is the problem of a namespace whose Tenant is gone.
const MissingTenant = "the namespace's Tenant or one of its parents does not exist, so no class is allowed"

// NotAllowed is the denial for a class that a list of allowed classes lacks. whoAllows is a phrase such as "its
// namespace allows".
func NotAllowed(r *Ref, nsPolicy *policy.NamespacePolicy, whoAllows string, fixes []fix.Fix) *verdict.Denial {
	d := &verdict.Denial{Kind: verdict.Denied, Reason: verdict.ClassNotAllowed, Code: http.StatusForbidden, Cause: verdict.CauseClass, Field: r.Field,
		Problem: fmt.Sprintf("%s is not allowed: %s %s", r, whoAllows, AllowedNames(nsPolicy)), Fixes: fixes}
	if nsPolicy.Missing {
		d.Problem = MissingTenant
		d.Fixes = verdict.ByAdmin("restore the Tenant")
	}
	return d
}

// AllowedNames completes a phrase such as "the namespace allows".
func AllowedNames(nsPolicy *policy.NamespacePolicy) string {
	names := nsPolicy.Allowed
	switch {
	case len(names) == 0:
		return "no class"
	case len(names) == 1 || len(names) > message.MaxNamed: // "only a", or a list that ends in "and 2 more"
		return "only " + bounded.JoinTruncated(names, message.MaxNamed, len(names))
	default: // "only a, b and c"
		return "only " + strings.Join(names[:len(names)-1], ", ") + " and " + names[len(names)-1]
	}
}

// Unavailable is the denial for a class that does not exist or has no valid selector. For a
// Pod, a missing class is a conflict (409), because it may be created later.
func Unavailable(r *Ref, err error) *verdict.Denial {
	if !errors.Is(err, policy.ErrClassNotFound) {
		return &verdict.Denial{Kind: verdict.Denied, Reason: verdict.ClassInvalid, Code: http.StatusForbidden, Cause: verdict.CauseClass, Field: r.Field,
			Problem: fmt.Sprintf("%s is invalid: %v", r, err), Fixes: append(verdict.ByAdmin("replace it"), verdict.ByUser(r.Another())...)}
	}

	d := &verdict.Denial{Kind: verdict.Denied, Reason: verdict.ClassNotFound, Code: http.StatusForbidden, Cause: verdict.CauseNotFound, Field: r.Field,
		Problem: r.String() + " not found", Missing: r.Class,
		Fixes: append([]fix.Fix{{Kind: fix.CreateClass, Actor: fix.Admin, Text: "create it"}}, verdict.ByUser(r.Another())...)}
	if r.ofPod() {
		d.Code = http.StatusConflict
	}
	return d
}

// Terminating is the denial for a class that is being deleted.
func Terminating(r *Ref) *verdict.Denial {
	return &verdict.Denial{Kind: verdict.Denied, Reason: verdict.ClassNotFound, Code: http.StatusForbidden, Cause: verdict.CauseNotFound, Field: r.Field,
		Problem: r.String() + " is being deleted", Fixes: verdict.ByUser(nameAnother)}
}

// AllowInAncestor says where to allow a class if the annotation of an ancestor's namespace restricts a tenant.
func AllowInAncestor(ancestor string) string {
	return "allow it in the Tenants and in annotation " + policy.AllowedClassesAnnotation + " of namespace " + ancestor
}
