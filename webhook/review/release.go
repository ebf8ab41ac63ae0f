package review

import (
	"cmp"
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

// This file evaluates the creation or update of a HelmRelease.

// ReleaseRequest is a create or update of a HelmRelease. Old is nil for a create.
type ReleaseRequest struct {
	Namespace   string
	Object, Old *HelmRelease
	DryRun      bool
	// Mode is the mode of the namespace; empty means deny. In warn and audit mode, a release that
	// names no class is never denied.
	Mode Mode
	// ClassOnly checks only that the release may use its class. It skips delivery and the check that
	// the derived fields are set.
	ClassOnly bool
	// ClassOrigin, if set, says in messages where the class in the values of Object really comes from.
	ClassOrigin string
	// InstalledChart is the chart name in the status.history of Old, if it has one.
	InstalledChart string

	taken   *classRef // the class from valuesFrom; nil until it is read
	skipped string    // a valuesFrom entry that is not read but might name a class
}

// derivation is the result of deriving a release's class and delivering it to the chart.
type derivation struct {
	req     *ReleaseRequest
	tenancy *policy.Tenancy
	derived policy.Derived
	// scheduling is the class as JSON for the chart. It is empty if there is no class.
	scheduling jsontext.Value
	given      delivery.Release // the release after delivery
	notes      []string         // warnings about the delivery
	stored     bool             // the class is no longer usable, so the stored fields are kept
	untouched  bool             // the release has no class and needs no change
	denial     *denial
}

// CompleteRelease returns the patch that sets a release's derived fields: the class label, our
// annotations, and the delivered values. It never denies. If no class can be derived it returns no
// patch, and Release reports why.
func (r *Reviewer) CompleteRelease(ctx context.Context, req *ReleaseRequest) []PatchOp {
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
func (r *Reviewer) Release(ctx context.Context, req *ReleaseRequest) Verdict {
	if req.deleted() || req.unchanged() {
		return req.verdict(Allowed, Unchanged)
	}
	v := r.deriveConfirmed(ctx, req).verdict()
	if ref := req.classRef(); !v.Admits() && !enforces(req.Mode) && ref.class == "" && !ref.malformed() {
		return v.admitWithWarning(notEnforced(req.Mode))
	}
	return v
}

// deriveConfirmed derives from cached data, and again with live reads if the result is a denial.
func (r *Reviewer) deriveConfirmed(ctx context.Context, req *ReleaseRequest) *derivation {
	d := r.deriveCached(ctx, req)
	if d.denial != nil && d.denial.kind == Denied {
		d = r.deriveLive(ctx, req)
		d.denial = r.suggestClass(ctx, req.Namespace, d.denial)
	}
	return d
}

func (r *Reviewer) deriveCached(ctx context.Context, req *ReleaseRequest) *derivation {
	policies, err := r.policies.Current(ctx, req.Namespace)
	if err != nil {
		return &derivation{req: req, denial: policyUnread(err)}
	}
	return r.derive(ctx, req, r.begin(req.Namespace), policies)
}

func (r *Reviewer) deriveLive(ctx context.Context, req *ReleaseRequest) *derivation {
	get := r.begin(req.Namespace).Live()
	parent := r.findParent(ctx, req, get)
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

// derive determines the release's class and delivers it. If the class has become unusable but the
// update does not ask for a change, the release keeps its stored fields.
func (r *Reviewer) derive(ctx context.Context, req *ReleaseRequest, get lineage.Getter, policies *policy.Snapshot) *derivation {
	d := &derivation{req: req, tenancy: policies.Tenancy(req.Namespace)}
	parent := r.findParent(ctx, req, get)
	if parent.denial == nil {
		namespace, _ := policies.Namespace(req.Namespace)
		parent.denial = r.readValuesFrom(ctx, req, &parent, enforces(namespace.Mode) && enforces(req.Mode))
	}
	d.derived = policy.Derive(req.choice(&parent, d.tenancy))
	if d.denial = d.resolveClass(&parent, policies); d.denial != nil && d.inputsUnchanged() {
		d.keepStored()
	}
	d.untouched = d.denial == nil && !d.tenancy.Tenant && d.derived.Source == "" && !req.hasOurAnnotations() && d.labelIsAllowed()
	if d.denial == nil && !d.untouched && !req.ClassOnly {
		target, _ := policies.Namespace(cmp.Or(req.Object.Spec.TargetNamespace, req.Namespace))
		d.denial = d.deliver(r.options.Deliveries, target.Inject || r.options.Inject)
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
func (d *derivation) resolveClass(parent *parentage, policies *policy.Snapshot) *denial {
	ref := d.req.classRef()
	switch {
	case parent.denial != nil:
		return parent.denial
	case ref.malformed() && !d.req.Object.remote():
		return malformedRef(&ref)
	case d.derived.Class == "":
		return nil
	case parent.class != "" && ref.class != "" && ref.class != parent.class && !d.inputsUnchanged():
		return parentDiffers(&ref, parent.class)
	}
	if _, err := policies.Class(ref.class); ref.hidden && ref.class == d.derived.Class && err != nil {
		return hiddenClass(&ref)
	}
	ref.class, ref.field = d.derived.Class, d.classOrigin(&ref)
	if denial := checkAllowed(d.req.Namespace, &ref, policies); denial != nil {
		return denial
	}
	class, err := policies.Class(d.derived.Class)
	if err != nil {
		return classUnavailable(&ref, err)
	}
	if class.Terminating() && !d.alreadyHas(class.Name()) {
		return classTerminating(&ref)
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
func (d *derivation) classOrigin(ref *classRef) string {
	switch d.derived.Source {
	case policy.Default:
		if d.tenancy.DefaultByNamespace {
			return "the default of its namespace"
		}
		return "the default of its tenant"
	case policy.Parent:
		return "the class of its parent release"
	}
	return ref.field
}

// keepStored keeps the derived fields of the stored release.
func (d *derivation) keepStored() {
	d.denial, d.derived, d.stored = nil, d.req.Old.derived(), true
	if d.scheduling = delivery.Delivered(d.req.Old.Metadata.Annotations[delivery.RecordAnnotation]); empty(d.scheduling) {
		stored, _ := d.req.Old.readValues()
		d.scheduling = stored.Scheduling
	}
}

// verdict checks that the release has its derived fields.
func (d *derivation) verdict() Verdict {
	v := d.req.verdict(Allowed, ClassDerived)
	switch {
	case d.denial != nil:
		return v.deny(d.denial)
	case d.untouched:
		v = d.req.verdict(NotGoverned, NoClass)
		v.Warnings = d.missingClassWarnings(v.Facts.Subject.title())
		return v
	case !d.req.ClassOnly && len(d.patch()) > 0:
		return v.deny(&denial{kind: Unknown, reason: ClassUnderived, code: http.StatusServiceUnavailable,
			problem: "it lacks the fields that the mutating webhook derives from its class", fixes: retry()})
	}
	if !d.stored && d.derived.Class != "" { // a stored class was not checked for existence
		v.Facts.Classes = []string{d.derived.Class}
	}
	title := v.Facts.Subject.title()
	v.Warnings = append(d.missingClassWarnings(title), d.deliveryWarnings(title)...)
	return v
}

// patch returns the operations for the derived fields that differ.
func (d *derivation) patch() []PatchOp {
	if d.untouched {
		return nil
	}
	meta := &d.req.Object.Metadata
	labels := map[string]string{}
	if d.derived.Class != "" {
		labels[policy.ClassLabel] = d.derived.Class
	}
	ops := patchMap("labels", meta.Labels, labels, ClassLabels())
	annotations := d.derived.Annotations()
	if d.given.Record != "" {
		annotations[delivery.RecordAnnotation] = d.given.Record
	}
	ops = append(ops, patchMap("annotations", meta.Annotations, annotations,
		LabelSet{delivery.RecordAnnotation, policy.PreviousAnnotation, policy.SourceAnnotation})...)
	spec := &d.req.Object.Spec
	ops = append(ops, diffJSON("/spec/postRenderers", spec.PostRenderers, d.given.PostRenderers)...)
	return append(ops, diffJSON("/spec/values", spec.Values, d.given.Values)...)
}

// hasOurAnnotations reports whether the old or new release has one of our annotations.
func (req *ReleaseRequest) hasOurAnnotations() bool {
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
	// A release that deployed to another cluster kept its delivered values but has no annotation.
	return req.Old != nil && req.Old.remote() && !req.Object.remote()
}
