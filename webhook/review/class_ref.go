package review

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// classRef names a class, and says where it does.
type classRef struct {
	class string // empty: none
	field string // empty for a Pod's, which is named on its release
	why   string // set: what was written there is not the name of a class
	// unread is what may name one and does not exist yet, in words.
	unread string
	// hidden: it stands in a Secret, whose text nobody is told but where it is a class's name.
	hidden bool
}

// hide keeps to itself what was written in a Secret.
func (r *classRef) hide() {
	r.hidden = true
	if r.malformed() {
		r.class, r.why = "", "it is not the name of an AffinityClass"
	}
}

const nameAnother = "name another class"

func (r *classRef) ofPod() bool { return r.field == "" }

// another asks for another class where this one was named.
func (r *classRef) another() string {
	if r.ofPod() {
		return nameAnother + " on the application"
	}
	return nameAnother
}

// String is the class with its place, for people.
func (r *classRef) String() string {
	if r.ofPod() {
		return fmt.Sprintf("AffinityClass %q", quoted(r.class))
	}
	return fmt.Sprintf("AffinityClass %q (%s)", quoted(r.class), r.field)
}

// malformed says whether a person has to mend it before anything can be decided.
func (r *classRef) malformed() bool { return r.why != "" }

const valuesField = "spec.values.affinityClass"

// classRef reads the class that a release names: in its values, else by the annotation
// for charts that cannot have it there.
func (h *HelmRelease) classRef(v *values) classRef {
	r := readClassName(valuesField, v.AffinityClass)
	if r.class != "" || r.malformed() {
		return r
	}
	name := h.Metadata.Annotations[policy.ClassAnnotation]
	return named("metadata.annotations["+policy.ClassAnnotation+"]", name)
}

// readClassName reads a class named in JSON. Absent, null and empty name none.
func readClassName(field string, value jsontext.Value) classRef {
	if empty(value) {
		return classRef{field: field}
	}
	var name string
	if err := json.Unmarshal(value, &name); err != nil {
		return classRef{field: field, why: fmt.Sprintf("it is %s, and has to be a string", kindOf(value))}
	}
	return named(field, name)
}

func named(field, name string) classRef {
	r := classRef{class: name, field: field}
	if name != "" {
		if why := policy.MalformedName(name); why != "" {
			r.why = fmt.Sprintf("%q is not the name of an AffinityClass: %s", quoted(name), why)
		}
	}
	return r
}

// kindOf calls a JSON value by its kind.
func kindOf(value jsontext.Value) string {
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

// readValues reads the two values, once; false when the values are no object.
func (h *HelmRelease) readValues() (v values, object bool) {
	if h.read == nil {
		h.read = &readValues{object: true}
		if !empty(h.Spec.Values) {
			h.read.object = h.Spec.Values.Kind() == '{' && json.Unmarshal(h.Spec.Values, &h.read.values) == nil
		}
	}
	return h.read.values, h.read.object
}

// longestQuoted bounds what a message repeats of a text that its writer chose, in bytes.
const longestQuoted = 100

func quoted(chosen string) string { return bounded.Shorten(chosen, longestQuoted) }

// usable says why something that did not have a class before cannot have it now:
// whether it is allowed is asked before whether it exists.
func usable(namespace string, r *classRef, policies *policy.Snapshot) *denial {
	if d := permitted(r, policies.Tenancy(namespace)); d != nil {
		return d
	}
	return exists(r, policies)
}

func exists(r *classRef, policies *policy.Snapshot) *denial {
	class, err := policies.Class(r.class)
	switch {
	case err != nil:
		return noClass(r, err)
	case class.Terminating():
		return classGoing(r)
	}
	return nil
}

func malformedRef(r *classRef) *denial {
	return &denial{kind: Denied, reason: ClassMalformed, code: http.StatusBadRequest, cause: CauseClass, field: r.field,
		what: r.field + ": " + r.why, todo: "name an AffinityClass, or none"}
}

func valuesNoObject(h *HelmRelease) *denial {
	return &denial{kind: Denied, reason: ClassMalformed, code: http.StatusBadRequest, cause: CauseClass, field: "spec.values",
		what: fmt.Sprintf("spec.values: it is %s, and has to be an object to be given %s", kindOf(h.Spec.Values), delivery.SchedulingKey),
		todo: "give the chart an object, or set the annotation " + delivery.FormAnnotation + ": none"}
}

// permitted says why tenants do not let the class be named, whether it exists or not.
func permitted(r *classRef, tenancy *policy.Tenancy) *denial {
	return notAllowed(r, tenancy, "is not allowed by its tenant", "name one that is allowed, or have whoever manages the tenant allow it")
}

// within says why a Tenant cannot name the class: tenants above leave it less.
func within(r *classRef, left *policy.Tenancy) *denial {
	return notAllowed(r, left, "is beyond its effective list", "leave it out, or have the parent tenant allow it")
}

// outsideOwn answers for a default that the Tenant's own list leaves out.
func outsideOwn(r *classRef, list []string) *denial {
	return &denial{kind: Denied, reason: ClassNotAllowed, code: http.StatusForbidden, cause: CauseClass, field: r.field,
		what: fmt.Sprintf("%s is not in the Tenant's own list, %s: %s", r, allowedField, cmp.Or(strings.Join(list, ", "), "which is empty")),
		todo: "add it there, or name another default"}
}

func notAllowed(r *classRef, tenancy *policy.Tenancy, is, todo string) *denial {
	if tenancy.Allows(r.class) {
		return nil
	}
	if tenancy.Missing {
		todo = "have the platform admin restore the Tenant"
	}
	return &denial{kind: Denied, reason: ClassNotAllowed, code: http.StatusForbidden, cause: CauseClass, field: r.field,
		what: fmt.Sprintf("%s %s; %s", r, is, allowedText(tenancy)), todo: todo}
}

func allowedText(tenancy *policy.Tenancy) string {
	switch {
	case tenancy.Missing:
		return "the Tenant of the namespace, or one above it, does not exist, so none is allowed"
	case len(tenancy.Allowed) == 0:
		return "none is allowed"
	default:
		return "allowed: " + strings.Join(tenancy.Allowed, ", ")
	}
}

// noClass answers for a class that is absent, or stored without a selector. For a Pod
// absent is a state that may pass, so it is a conflict.
func noClass(r *classRef, err error) *denial {
	if !errors.Is(err, policy.ErrClassNotFound) {
		return &denial{kind: Denied, reason: ClassInvalid, code: http.StatusForbidden, cause: CauseClass, field: r.field,
			what: fmt.Sprintf("%s cannot hold a Pod: %v", r, err), todo: "have the platform admin replace it, or " + r.another()}
	}
	d := &denial{kind: Denied, reason: ClassNotFound, code: http.StatusForbidden, cause: CauseNotFound, field: r.field,
		what: r.String() + " not found", todo: "have the platform admin create it, or " + r.another()}
	if r.ofPod() {
		d.code = http.StatusConflict
	}
	return d
}

// hiddenClass answers for a name in a Secret that is no class's. It may be anything, so that
// it is neither told nor asked for; a class that was made just now is known soon.
func hiddenClass(r *classRef) *denial {
	return &denial{kind: Unknown, reason: ValuesUnreadable, code: http.StatusServiceUnavailable, cause: CauseClass, field: "spec.valuesFrom",
		what: r.field + ": it is not the name of an AffinityClass that is known", todo: nameItself}
}

func classGoing(r *classRef) *denial {
	return &denial{kind: Denied, reason: ClassNotFound, code: http.StatusForbidden, cause: CauseNotFound, field: r.field,
		what: r.String() + " is being deleted", todo: nameAnother}
}

func parentDiffers(r *classRef, parent string) *denial {
	return &denial{kind: Denied, reason: ClassOfParent, code: http.StatusForbidden, cause: CauseClass, field: r.field,
		what: fmt.Sprintf("%s is not %q, that of the release which it is a part of", r, parent),
		todo: "name none here: it is taken from there"}
}

func parentsDiffer(classes []string) *denial {
	return &denial{kind: Denied, reason: ClassOfParent, code: http.StatusForbidden, cause: CauseClass, field: ownersField,
		what: fmt.Sprintf("it is a part of releases with different AffinityClasses (%s)", strings.Join(classes, ", ")),
		todo: "give the releases one class, or leave it one owner"}
}

// parentUnread answers for the owner of a release, which no admin is to make readable.
func parentUnread(outcome lineage.Unknown) *denial {
	d := ownerUnread(outcome, askAgain)
	if outcome.Lasting {
		d.reason, d.code = OwnerForbidden, http.StatusForbidden
		d.what = fmt.Sprintf("its owner's kind %s cannot be read by the affinity webhook", kindText(outcome))
		d.todo = "remove the owner reference, or have the platform admin extend the webhook's role"
	}
	return d
}
