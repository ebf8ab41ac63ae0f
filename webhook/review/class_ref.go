package review

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/internal/fix"
)

// classRef is a reference to an AffinityClass by name, with the field in which the name was found.
type classRef struct {
	class string // empty if no class is named
	field string // empty for a Pod, whose class is named on its release
	why   string // why the value is not a valid class name; empty if it is
	// unread describes a valuesFrom source that might name a class but could not be read.
	unread string
	// hidden is set if the name comes from a Secret. It is then shown only if such a class exists.
	hidden bool
	// source says where a Pod's class is named, if not on its release.
	source string
}

// hide marks the reference as coming from a Secret, and drops an invalid value so that it is never
// shown.
func (r *classRef) hide() {
	r.hidden = true
	if r.malformed() {
		r.class, r.why = "", "it is not the name of an AffinityClass"
	}
}

const nameAnother = "name another class"

func (r *classRef) ofPod() bool { return r.field == "" }

// another returns the advice to name a different class.
func (r *classRef) another() string {
	if r.source != "" {
		return nameAnother + " in " + r.source
	}
	if r.ofPod() {
		return nameAnother + " in its release"
	}
	return nameAnother
}

// String describes the class and the field that names it.
func (r *classRef) String() string {
	if r.ofPod() {
		return fmt.Sprintf("AffinityClass %q", quoted(r.class))
	}
	return fmt.Sprintf("AffinityClass %q (%s)", quoted(r.class), r.field)
}

// malformed reports whether the value is not a valid class name.
func (r *classRef) malformed() bool { return r.why != "" }

const valuesField = "spec.values.affinityClass"

// classRef returns the class that a release names in its values or, for charts whose schema forbids
// that, in its annotation.
func (h *HelmRelease) classRef(v *values) classRef {
	r := readClassName(valuesField, v.AffinityClass)
	if r.class != "" || r.malformed() {
		return r
	}
	name := h.Metadata.Annotations[policy.ClassAnnotation]
	return newClassRef("metadata.annotations["+policy.ClassAnnotation+"]", name)
}

// readClassName reads a class name from JSON. An absent, null or empty value names no class.
func readClassName(field string, value jsontext.Value) classRef {
	if empty(value) {
		return classRef{field: field}
	}
	var name string
	if err := json.Unmarshal(value, &name); err != nil {
		return classRef{field: field, why: fmt.Sprintf("it is %s, but must be a string", describeJSONKind(value))}
	}
	return newClassRef(field, name)
}

func newClassRef(field, name string) classRef {
	r := classRef{class: name, field: field}
	if name != "" {
		if why := policy.MalformedName(name); why != "" {
			r.why = fmt.Sprintf("%q is not the name of an AffinityClass: %s", quoted(name), why)
		}
	}
	return r
}

// describeJSONKind returns the type of a JSON value for a message, such as "a list".
func describeJSONKind(value jsontext.Value) string {
	switch value.Kind() {
	case '{':
		return "an object"
	case '[':
		return "a list"
	case '"':
		return "a string"
	case '0':
		return "a number"
	default:
		return "a boolean"
	}
}

// readValues decodes the class-related values once. It returns false if spec.values is not an
// object.
func (h *HelmRelease) readValues() (v values, object bool) {
	if h.read == nil {
		h.read = &decodedValues{object: true}
		if !empty(h.Spec.Values) {
			h.read.object = h.Spec.Values.Kind() == '{' && json.Unmarshal(h.Spec.Values, &h.read.values) == nil
		}
	}
	return h.read.values, h.read.object
}

// maxQuotedLength limits how many bytes of user input a message repeats.
const maxQuotedLength = 100

func quoted(chosen string) string { return bounded.Shorten(chosen, maxQuotedLength) }

// checkNewClass returns a denial if an object in the namespace cannot start using the class. The
// allow-list is checked before existence.
func checkNewClass(namespace string, r *classRef, policies *policy.Snapshot) *denial {
	if d := checkAllowed(namespace, r, policies); d != nil {
		return d
	}
	return checkClassExists(r, policies)
}

func checkClassExists(r *classRef, policies *policy.Snapshot) *denial {
	class, err := policies.Class(r.class)
	switch {
	case err != nil:
		return classUnavailable(r, err)
	case class.Terminating():
		return classTerminating(r)
	}
	return nil
}

func malformedRef(r *classRef) *denial {
	return &denial{kind: Denied, reason: ClassMalformed, code: http.StatusBadRequest, cause: CauseClass, field: r.field,
		problem: r.field + ": " + r.why, fixes: byUser("name an AffinityClass, or none")}
}

func valuesNotObject(h *HelmRelease) *denial {
	return &denial{kind: Denied, reason: ClassMalformed, code: http.StatusBadRequest, cause: CauseClass, field: "spec.values",
		problem: fmt.Sprintf("spec.values: it is %s, but must be an object so that %s can be added", describeJSONKind(h.Spec.Values), delivery.SchedulingKey),
		fixes:   byUser("make it an object, or set the annotation " + delivery.FormAnnotation + ": none")}
}

// checkAllowed returns a denial if the tenant does not allow the class, whether or not it exists.
func checkAllowed(namespace string, r *classRef, policies *policy.Snapshot) *denial {
	tenancy := policies.Tenancy(namespace)
	if tenancy.Allows(r.class) {
		return nil
	}
	fixes := []Fix{grantClass(namespace, r.class, policies)}
	if nearest := nearestClass(r.class, tenancy, policies); nearest != nil {
		fixes = slices.Insert(fixes, 0, useClass(nearest))
	} else if len(tenancy.Allowed) > 0 {
		fixes = append(byUser("name an allowed class"), fixes...)
	}
	return notAllowed(r, tenancy, "its namespace allows", fixes)
}

// useClass returns the fix for a misspelled class in the field that the problem names.
func useClass(class *affinityclass.Class) Fix {
	return Fix{Kind: fix.Correct, Actor: fix.User, Text: fmt.Sprintf("use class %q", class.Name())}
}

// suggestClass puts the nearest usable class first among the fixes of a denial for a missing class. It
// uses the cached policy, because a live one has only the named classes. d may be nil.
func (r *Reviewer) suggestClass(ctx context.Context, namespace string, d *denial) *denial {
	if d == nil || d.missing == "" {
		return d
	}
	if policies, err := r.policies.Current(ctx, namespace); err == nil {
		if nearest := nearestClass(d.missing, policies.Tenancy(namespace), policies); nearest != nil {
			d.fixes = []Fix{useClass(nearest), d.fixes[0]}
		}
	}
	return d
}

// checkAllowedByParents returns a denial if a Tenant names a class that its parent tenants do not
// allow.
func checkAllowedByParents(r *classRef, left *policy.Tenancy) *denial {
	if left.Allows(r.class) {
		return nil
	}
	who, allow := "the parent tenants", "allow it in the parent Tenant"
	if above := left.RestrictedByAncestor; above != "" {
		who, allow = who+" and the annotation of namespace "+above, "allow it"+inAnnotationOf(above)
	}
	return notAllowed(r, left, who+" allow", append(byUser("remove it"), byAdmin(allow)...))
}

// inAnnotationOf names the places that must allow a class if an ancestor's annotation restricts a tenant.
func inAnnotationOf(ancestor string) string {
	return " in the Tenants and in annotation " + policy.AllowedClassesAnnotation + " of namespace " + ancestor
}

// defaultNotListed is the denial for a default class that is missing from the Tenant's own
// allow-list.
func defaultNotListed(r *classRef, list []string) *denial {
	return &denial{kind: Denied, reason: ClassNotAllowed, code: http.StatusForbidden, cause: CauseClass, field: r.field,
		problem: fmt.Sprintf("%s is not in the Tenant's own list, %s: %s", r, allowedField, cmp.Or(strings.Join(list, ", "), "which is empty")),
		fixes:   byUser("add it there, or name another default")}
}

const missingTenant = "the namespace's Tenant or one of its parents does not exist, so no class is allowed"

func notAllowed(r *classRef, tenancy *policy.Tenancy, whoAllows string, fixes []Fix) *denial {
	d := &denial{kind: Denied, reason: ClassNotAllowed, code: http.StatusForbidden, cause: CauseClass, field: r.field,
		problem: fmt.Sprintf("%s is not allowed: %s %s", r, whoAllows, allowedNames(tenancy)), fixes: fixes}
	if tenancy.Missing {
		d.problem, d.fixes = missingTenant, byAdmin("restore the Tenant")
	}
	return d
}

// allowedNames completes a phrase such as "the namespace allows".
func allowedNames(tenancy *policy.Tenancy) string {
	switch names := tenancy.Allowed; {
	case len(names) == 0:
		return "no class"
	case len(names) == 1 || len(names) > maxNamed:
		return "only " + bounded.JoinTruncated(names, maxNamed, len(names))
	default:
		return "only " + strings.Join(names[:len(names)-1], ", ") + " and " + names[len(names)-1]
	}
}

// classUnavailable is the denial for a class that does not exist or has no valid selector. For a
// Pod, a missing class is a conflict (409), because it may be created later.
func classUnavailable(r *classRef, err error) *denial {
	if !errors.Is(err, policy.ErrClassNotFound) {
		return &denial{kind: Denied, reason: ClassInvalid, code: http.StatusForbidden, cause: CauseClass, field: r.field,
			problem: fmt.Sprintf("%s is invalid: %v", r, err), fixes: append(byAdmin("replace it"), byUser(r.another())...)}
	}
	d := &denial{kind: Denied, reason: ClassNotFound, code: http.StatusForbidden, cause: CauseNotFound, field: r.field,
		problem: r.String() + " not found", missing: r.class,
		fixes: append([]Fix{{Kind: fix.CreateClass, Actor: fix.Admin, Text: "create it"}}, byUser(r.another())...)}
	if r.ofPod() {
		d.code = http.StatusConflict
	}
	return d
}

// hiddenClass is the verdict for a value in a Secret that matches no cached class. The value could
// be anything, so it is neither shown nor sent to the API server. A class that was just created
// reaches the cache soon.
func hiddenClass(r *classRef) *denial {
	return &denial{kind: Unknown, reason: ValuesUnreadable, code: http.StatusServiceUnavailable, cause: CauseClass, field: "spec.valuesFrom",
		problem: r.field + ": it is not the name of a known AffinityClass", fixes: byUser(useAnnotationAdvice)}
}

func classTerminating(r *classRef) *denial {
	return &denial{kind: Denied, reason: ClassNotFound, code: http.StatusForbidden, cause: CauseNotFound, field: r.field,
		problem: r.String() + " is being deleted", fixes: byUser(nameAnother)}
}

func parentDiffers(r *classRef, parent string) *denial {
	return &denial{kind: Denied, reason: ClassOfParent, code: http.StatusForbidden, cause: CauseClass, field: r.field,
		problem: fmt.Sprintf("%s differs from %q, the class of its parent release", r, parent),
		fixes:   byUser("remove the name: a child release inherits its parent's class")}
}

func parentsDiffer(classes []string) *denial {
	return &denial{kind: Denied, reason: ClassOfParent, code: http.StatusForbidden, cause: CauseClass, field: ownersField,
		problem: fmt.Sprintf("its parent releases have different AffinityClasses (%s)", strings.Join(classes, ", ")),
		fixes:   byUser("give the parents the same class, or keep only one owner reference")}
}

// parentUnread is the verdict for a release whose owner could not be read.
func parentUnread(outcome lineage.Unknown) *denial {
	d := ownerUnread(outcome)
	if outcome.Lasting {
		d.reason, d.code = OwnerForbidden, http.StatusForbidden
		d.problem = fmt.Sprintf("its owner's kind %s cannot be read by the affinity webhook", kindText(outcome))
		d.fixes = append(byAdmin("add the kind to the chart value extraOwnerKinds"), byUser("remove the owner reference")...)
	}
	return d
}
