// Package helmrelease derives the class of a HelmRelease, delivers it to the chart, and validates the
// result. It also validates the class that an application names for its HelmRelease.
package helmrelease

import (
	"cmp"
	"context"
	"net/http"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/internal/classref"
	"github.com/cozystack/affinityclass/webhook/internal/decoded"
	"github.com/cozystack/affinityclass/webhook/internal/lookup"
	"github.com/cozystack/affinityclass/webhook/internal/patch"
	"github.com/cozystack/affinityclass/webhook/internal/sources"
	"github.com/cozystack/affinityclass/webhook/internal/verdict"
)

// Reviewer completes and validates HelmReleases, and validates applications.
type Reviewer struct {
	Begin      sources.Begin
	Policies   sources.Policies
	Values     ValuesSource
	Deliveries delivery.Config
	Inject     bool // injection is on in every namespace
}

// derivation is the result of deriving a release's class and delivering it to the chart.
type derivation struct {
	req     *Request
	tenancy *policy.Tenancy
	derived policy.Derived
	// scheduling is the class as JSON for the chart. It is empty if there is no class.
	scheduling jsontext.Value
	given      delivery.Release // the release after delivery
	notes      []string         // warnings about the delivery
	stored     bool             // the class is no longer usable, so the stored fields are kept
	untouched  bool             // the release has no class and needs no change
	denial     *verdict.Denial
}

// CompleteRelease returns the patch that sets a release's derived fields: the class label, our
// annotations, and the delivered values. It never denies. If no class can be derived it returns no
// patch, and Release reports why.
func (r *Reviewer) CompleteRelease(ctx context.Context, req *Request) []patch.Op {
	if req.deleted() {
		return nil
	}
	d := r.deriveConfirmed(ctx, req)
	if d.denial != nil {
		return nil
	}
	return d.patch()
}

// Release validates a release after CompleteRelease. It checks that the class is usable and that the
// derived fields are set. An update that does not change the class's inputs is never denied because
// of them. A denial is confirmed with live reads.
func (r *Reviewer) Release(ctx context.Context, req *Request) verdict.Verdict {
	if req.deleted() || req.unchanged() {
		return req.verdict(verdict.Allowed, verdict.Unchanged)
	}
	v := r.deriveConfirmed(ctx, req).verdict()
	if ref := req.classRef(); !v.Admits() && !lookup.Enforces(req.Mode) && ref.Class == "" && !ref.Malformed() {
		return verdict.AdmitWithWarning(v, verdict.NotEnforced(req.Mode))
	}
	return v
}

// deriveConfirmed derives from cached data, and again with live reads if the result is a denial.
func (r *Reviewer) deriveConfirmed(ctx context.Context, req *Request) *derivation {
	d := r.deriveCached(ctx, req)
	if d.denial != nil && d.denial.Kind == verdict.Denied {
		d = r.deriveLive(ctx, req)
		d.denial = classref.Suggest(ctx, r.Policies, req.Namespace, d.denial)
	}
	return d
}

func (r *Reviewer) deriveCached(ctx context.Context, req *Request) *derivation {
	policies, err := r.Policies.Current(ctx, req.Namespace)
	if err != nil {
		return &derivation{req: req, denial: verdict.PolicyUnread(err)}
	}
	return r.derive(ctx, req, r.Begin(req.Namespace), policies)
}

func (r *Reviewer) deriveLive(ctx context.Context, req *Request) *derivation {
	get := r.Begin(req.Namespace).Live()
	parent := findParent(ctx, req, get)
	var asked []string
	named := []string{req.classRef().Class, parent.class}
	if req.Old != nil {
		named = append(named, req.Old.derived().Class)
	}
	for _, name := range named {
		if policy.MalformedName(name) == "" {
			asked = append(asked, name)
		}
	}
	policies, err := r.Policies.Live(ctx, req.Namespace, asked)
	if err != nil {
		return &derivation{req: req, denial: verdict.PolicyUnread(err)}
	}
	return r.derive(ctx, req, get, policies)
}

// derive determines the release's class and delivers it. If the class has become unusable but the
// update does not ask for a change, the release keeps its stored fields.
func (r *Reviewer) derive(ctx context.Context, req *Request, get lineage.Getter, policies *policy.Snapshot) *derivation {
	d := &derivation{req: req, tenancy: policies.Tenancy(req.Namespace)}
	parent := findParent(ctx, req, get)
	if parent.denial == nil {
		namespace, _ := policies.Namespace(req.Namespace)
		parent.denial = r.readValuesFrom(ctx, req, &parent, lookup.Enforces(namespace.Mode) && lookup.Enforces(req.Mode))
	}
	d.derived = policy.Derive(req.choice(&parent, d.tenancy))
	d.denial = d.resolveClass(&parent, policies)
	if d.denial != nil && d.inputsUnchanged() {
		d.keepStored()
	}
	d.untouched = d.denial == nil && !d.tenancy.Tenant && d.derived.Source == "" && !req.hasOurAnnotations() && d.labelIsAllowed()
	if d.denial == nil && !d.untouched && !req.ClassOnly {
		target, _ := policies.Namespace(cmp.Or(req.Object.Spec.TargetNamespace, req.Namespace))
		d.denial = d.deliver(r.Deliveries, target.Inject || r.Inject)
	}
	return d
}

// labelIsAllowed reports whether the namespace allows the class in the release's label, if it has
// one. Outside a tenant, a platform may set that label itself.
func (d *derivation) labelIsAllowed() bool {
	class, labelled := policy.ClassName(d.req.Object.Metadata.Labels)
	return !labelled || d.tenancy.Allows(class)
}

// resolveClass returns a denial if the release cannot use its class. Otherwise it sets d.scheduling.
func (d *derivation) resolveClass(parent *parentage, policies *policy.Snapshot) *verdict.Denial {
	ref := d.req.classRef()
	switch {
	case parent.denial != nil:
		return parent.denial
	case ref.Malformed() && !d.req.Object.remote():
		return classref.MalformedName(&ref)
	case d.derived.Class == "":
		return nil
	case parent.class != "" && ref.Class != "" && ref.Class != parent.class && !d.inputsUnchanged():
		return parentDiffers(&ref, parent.class)
	}
	if _, err := policies.Class(ref.Class); ref.Hidden && ref.Class == d.derived.Class && err != nil {
		return hiddenClass(&ref)
	}
	ref.Class, ref.Field = d.derived.Class, d.classOrigin(&ref)
	if denied := classref.CheckAllowed(d.req.Namespace, &ref, policies); denied != nil {
		return denied
	}
	class, err := policies.Class(d.derived.Class)
	if err != nil {
		return classref.Unavailable(&ref, err)
	}
	if class.Terminating() && !d.alreadyHas(class.Name()) {
		return classref.Terminating(&ref)
	}
	if !d.req.ClassOnly {
		d.scheduling, _ = json.Marshal(class.Scheduling(), json.Deterministic(true))
	}
	return nil
}

// inputsUnchanged reports whether the update leaves the class's inputs alone. Such an update is not
// denied, and a child follows its parent even if it still names the parent's previous class.
func (d *derivation) inputsUnchanged() bool { return d.req.Old != nil && d.req.sameInputs() }

// alreadyHas reports whether the stored release has the class.
func (d *derivation) alreadyHas(class string) bool {
	return d.req.Old != nil && d.req.Old.derived().Class == class
}

// classOrigin describes where the class comes from, for messages.
func (d *derivation) classOrigin(ref *classref.Ref) string {
	switch d.derived.Source {
	case policy.Default:
		if d.tenancy.DefaultByNamespace {
			return "the default of its namespace"
		}
		return "the default of its tenant"
	case policy.Parent:
		return "the class of its parent release"
	}
	return ref.Field
}

// keepStored keeps the derived fields of the stored release.
func (d *derivation) keepStored() {
	d.denial, d.derived, d.stored = nil, d.req.Old.derived(), true
	d.scheduling = delivery.Delivered(d.req.Old.Metadata.Annotations[delivery.RecordAnnotation])
	if patch.IsEmpty(d.scheduling) {
		stored, _ := d.req.Old.readValues()
		d.scheduling = stored.Scheduling
	}
}

// verdict checks that the release has its derived fields.
func (d *derivation) verdict() verdict.Verdict {
	v := d.req.verdict(verdict.Allowed, verdict.ClassDerived)
	switch {
	case d.denial != nil:
		return verdict.Deny(v, d.denial)
	case d.untouched:
		v = d.req.verdict(verdict.NotGoverned, verdict.NoClass)
		v.Warnings = d.missingClassWarnings(verdict.Title(v.Facts.Subject))
		return v
	case !d.req.ClassOnly && len(d.patch()) > 0:
		return verdict.Deny(v, &verdict.Denial{Kind: verdict.Unknown, Reason: verdict.ClassUnderived, Code: http.StatusServiceUnavailable,
			Problem: "it lacks the fields that the mutating webhook derives from its class", Fixes: verdict.Retry()})
	}
	if !d.stored && d.derived.Class != "" { // a stored class was not checked for existence
		v.Facts.Classes = []string{d.derived.Class}
	}
	title := verdict.Title(v.Facts.Subject)
	v.Warnings = append(d.missingClassWarnings(title), d.deliveryWarnings(title)...)
	return v
}

// patch returns the operations for the derived fields that differ.
func (d *derivation) patch() []patch.Op {
	if d.untouched {
		return nil
	}
	meta := &d.req.Object.Metadata
	labels := map[string]string{}
	if d.derived.Class != "" {
		labels[policy.ClassLabel] = d.derived.Class
	}
	ops := patch.Map("labels", meta.Labels, labels, decoded.ClassLabels())
	annotations := d.derived.Annotations()
	if d.given.Record != "" {
		annotations[delivery.RecordAnnotation] = d.given.Record
	}
	ops = append(ops, patch.Map("annotations", meta.Annotations, annotations,
		decoded.LabelSet{delivery.RecordAnnotation, policy.PreviousAnnotation, policy.SourceAnnotation})...)
	spec := &d.req.Object.Spec
	ops = append(ops, patch.JSON("/spec/postRenderers", spec.PostRenderers, d.given.PostRenderers)...)
	return append(ops, patch.JSON("/spec/values", spec.Values, d.given.Values)...)
}
