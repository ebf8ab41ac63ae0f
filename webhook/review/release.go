package review

import (
	"context"
	"maps"
	"net/http"
	"slices"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// ReleaseRequest is a change of a HelmRelease: Object alone is a creation.
type ReleaseRequest struct {
	Namespace   string
	Object, Old *HelmRelease
	DryRun      bool
	// Mode is the mode of the namespace; empty means deny. In warn and audit mode, a release that
	// names no class is never denied.
	Mode Mode
	// ClassOnly asks whether the release can have its class: neither how that reaches the chart,
	// nor whether the release bears it.
	ClassOnly bool

	taken   *classRef // from what it takes values from; nil: not read
	skipped string    // what of that is not read, and may name a class
}

// derivation is what becomes of a release.
type derivation struct {
	req     *ReleaseRequest
	tenancy *policy.Tenancy
	derived policy.Derived
	// scheduling is the class as it is delivered; empty for none.
	scheduling jsontext.Value
	given      delivery.Release // what the release becomes by it
	notes      []string         // on the delivery, for its writer
	stored     bool             // all is as it was, since the class cannot be had any more
	untouched  bool             // nothing is
	denial     *denial
}

// CompleteRelease is the patch that sets on a release what is derived: its label, the
// annotations of ours and _scheduling among its values. It never denies: where
// nothing can be derived it sets nothing, and the validating side says why.
func (r *Reviewer) CompleteRelease(ctx context.Context, req *ReleaseRequest) []PatchOp {
	if req.deleted() {
		return nil
	}
	d := r.decide(ctx, req)
	if d.denial != nil {
		return nil
	}
	return d.patch()
}

// Release judges a release after CompleteRelease: what it asks for, and whether it
// bears what is derived. A release whose class inputs do not change is never denied
// for them. A verdict of Denied was reached on live reads.
func (r *Reviewer) Release(ctx context.Context, req *ReleaseRequest) Verdict {
	if req.deleted() || req.same() {
		return req.verdict(Allowed, Unchanged)
	}
	v := r.decide(ctx, req).verdict()
	if ref := req.classRef(); !v.Admits() && !enforces(req.Mode) && ref.class == "" && !ref.malformed() {
		return v.admitWithWarning(notEnforced(req.Mode))
	}
	return v
}

// decide derives from memory, and denies only what is read live.
func (r *Reviewer) decide(ctx context.Context, req *ReleaseRequest) *derivation {
	d := r.deriveFromMemory(ctx, req)
	if d.denial != nil && d.denial.kind == Denied {
		return r.deriveLive(ctx, req)
	}
	return d
}

func (r *Reviewer) deriveFromMemory(ctx context.Context, req *ReleaseRequest) *derivation {
	policies, err := r.policies.Current(ctx, req.Namespace)
	if err != nil {
		return &derivation{req: req, denial: policyUnread(err)}
	}
	return r.derive(ctx, req, r.begin(req.Namespace), policies)
}

func (r *Reviewer) deriveLive(ctx context.Context, req *ReleaseRequest) *derivation {
	get := r.begin(req.Namespace).Live()
	parent := r.parentOf(ctx, req, get)
	var asked []string
	named := []string{req.classRef().class, parent.class}
	if req.Old != nil {
		named = append(named, req.Old.derived().Class)
	}
	for _, name := range named {
		if policy.MalformedName(name) == "" {
			asked = append(asked, name)
		}
	}
	policies, err := r.policies.Live(ctx, req.Namespace, asked)
	if err != nil {
		return &derivation{req: req, denial: policyUnread(err)}
	}
	return r.derive(ctx, req, get, policies)
}

// derive finds what becomes of the release. Where its class cannot be had and nothing
// was asked anew, the release stays as it is stored.
func (r *Reviewer) derive(ctx context.Context, req *ReleaseRequest, get lineage.Getter, policies *policy.Snapshot) *derivation {
	d := &derivation{req: req, tenancy: policies.Tenancy(req.Namespace)}
	parent := r.parentOf(ctx, req, get)
	if parent.denial == nil {
		namespace, _ := policies.Namespace(req.Namespace)
		parent.denial = r.takeClass(ctx, req, &parent, enforces(namespace.Mode) && enforces(req.Mode))
	}
	d.derived = policy.Derive(req.choice(&parent, d.tenancy))
	if d.denial = d.judge(&parent, policies); d.denial != nil && d.unchanged() {
		d.asStored()
	}
	d.untouched = d.denial == nil && !d.tenancy.Tenant && d.derived.Source == "" && !req.marked()
	if d.denial == nil && !d.untouched && !req.ClassOnly {
		d.denial = d.deliver(r.options.Deliveries)
	}
	return d
}

// judge says why the release cannot have its class, and finds what its values are
// given when it can.
func (d *derivation) judge(parent *parentage, policies *policy.Snapshot) *denial {
	ref := d.req.classRef()
	switch {
	case parent.denial != nil:
		return parent.denial
	case ref.malformed() && !d.req.Object.remote():
		return malformedRef(&ref)
	case d.derived.Class == "":
		return nil
	case parent.class != "" && ref.class != "" && ref.class != parent.class && !d.unchanged():
		return parentDiffers(&ref, parent.class)
	}
	if _, err := policies.Class(ref.class); ref.hidden && ref.class == d.derived.Class && err != nil {
		return hiddenClass(&ref)
	}
	ref.class, ref.field = d.derived.Class, d.field(&ref)
	if denial := permitted(&ref, d.tenancy); denial != nil {
		return denial
	}
	class, err := policies.Class(d.derived.Class)
	if err != nil {
		return noClass(&ref, err)
	}
	if class.Terminating() && !d.bore(class.Name()) {
		return classGoing(&ref)
	}
	if !d.req.ClassOnly {
		d.scheduling, _ = json.Marshal(class.Scheduling(), json.Deterministic(true))
	}
	return nil
}

// unchanged says that nothing is asked anew: then nothing is denied, and a part
// follows its parent even where it names what the parent had before.
func (d *derivation) unchanged() bool { return d.req.Old != nil && d.req.sameInputs() }

// bore says whether the stored release has the class already.
func (d *derivation) bore(class string) bool {
	return d.req.Old != nil && d.req.Old.derived().Class == class
}

// field is where the class comes from, for people.
func (d *derivation) field(ref *classRef) string {
	switch d.derived.Source {
	case policy.Default:
		return "the default of its tenant"
	case policy.Parent:
		return "the class of its parent release"
	}
	return ref.field
}

// asStored leaves a release with what it was given before.
func (d *derivation) asStored() {
	d.denial, d.derived, d.stored = nil, d.req.Old.derived(), true
	if d.scheduling = delivery.Delivered(d.req.Old.Metadata.Annotations[delivery.RecordAnnotation]); empty(d.scheduling) {
		stored, _ := d.req.Old.readValues()
		d.scheduling = stored.Scheduling
	}
}

// verdict holds the release to what is derived of it.
func (d *derivation) verdict() Verdict {
	v := d.req.verdict(Allowed, ClassDerived)
	switch {
	case d.denial != nil:
		return v.deny(d.denial)
	case d.untouched:
		v = d.req.verdict(NotGoverned, NoClass)
		v.Warnings = d.unnamed(v.Facts.Subject.title())
		return v
	case !d.req.ClassOnly && len(d.patch()) > 0:
		return v.deny(&denial{kind: Unknown, reason: ClassUnderived, code: http.StatusServiceUnavailable,
			what: "it does not bear what is derived of its class", todo: askAgain})
	}
	if !d.stored && d.derived.Class != "" { // else nobody has looked whether it exists
		v.Facts.Classes = []string{d.derived.Class}
	}
	title := v.Facts.Subject.title()
	v.Warnings = append(d.unnamed(title), d.told(title)...)
	return v
}

// patch names only what changes.
func (d *derivation) patch() []PatchOp {
	if d.untouched {
		return nil
	}
	meta := &d.req.Object.Metadata
	labels := map[string]string{}
	if d.derived.Class != "" {
		labels[policy.ClassLabel] = d.derived.Class
	}
	ops := patch("labels", meta.Labels, labels, ClassLabels())
	annotations := d.derived.Annotations()
	if d.given.Record != "" {
		annotations[delivery.RecordAnnotation] = d.given.Record
	}
	ops = append(ops, patch("annotations", meta.Annotations, annotations,
		LabelSet{delivery.RecordAnnotation, policy.PreviousAnnotation, policy.SourceAnnotation})...)
	spec := &d.req.Object.Spec
	ops = append(ops, changes("/spec/postRenderers", spec.PostRenderers, d.given.PostRenderers)...)
	return append(ops, changes("/spec/values", spec.Values, d.given.Values)...)
}

// marked says whether the release bears or bore an annotation of ours.
func (req *ReleaseRequest) marked() bool {
	ours := []string{
		policy.ClassAnnotation, policy.SourceAnnotation, policy.PreviousAnnotation, delivery.InjectAnnotation,
		delivery.FormAnnotation, delivery.ValuesAnnotation, delivery.RecordAnnotation,
	}
	for _, release := range []*HelmRelease{req.Object, req.Old} {
		if release == nil {
			continue
		}
		for key := range maps.Keys(release.Metadata.Annotations) {
			if slices.Contains(ours, key) {
				return true
			}
		}
	}
	// What it deployed elsewhere kept the values that it had, and no annotation.
	return req.Old != nil && req.Old.remote() && !req.Object.remote()
}
