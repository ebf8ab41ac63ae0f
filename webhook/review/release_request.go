package review

import (
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

func (req *ReleaseRequest) classRef() classRef {
	values, _ := req.Object.readValues()
	if ref := req.Object.classRef(&values); req.taken == nil || ref.class != "" || ref.malformed() {
		return ref
	}
	return *req.taken
}

// choice is what the class is derived from.
func (req *ReleaseRequest) choice(parent *parentage, tenancy *policy.Tenancy) policy.Choice {
	own, _ := req.Object.readValues()
	ref := req.classRef()
	c := policy.Choice{Named: ref.class, Taken: req.Object.classRef(&own).class == "", Unread: ref.unread != "", Remote: req.Object.remote(), Child: parent.child, Parent: parent.class, Default: tenancy.Default}
	if req.Old != nil {
		before := req.Old.before()
		c.Before, c.Settled = &before, req.Old.object(req.Namespace).Release.Settled()
		c.Anew = req.asksDefault()
	}
	return c
}

// before is what a stored release had. One that names a class and bears none was stored
// where no admission was asked: to derive it is no change of its class, which would let
// Pods of none pass meanwhile.
func (h *HelmRelease) before() policy.Derived {
	d := h.derived()
	values, _ := h.readValues()
	if ref := h.classRef(&values); d.Class == "" && !ref.malformed() && !h.remote() {
		d.Class = ref.class
	}
	return d
}

// asksDefault says whether an update leaves the class to the namespace, as at creation:
// it names none where one was named, or null where nothing stood.
func (req *ReleaseRequest) asksDefault() bool {
	if req.Old == nil {
		return false
	}
	old, _ := req.Old.readValues()
	now, _ := req.Object.readValues()
	was, ref := req.Old.classRef(&old), req.classRef()
	return ref.class == "" && !ref.malformed() && (was.class != "" || len(old.AffinityClass) == 0 && len(now.AffinityClass) > 0)
}

func (req *ReleaseRequest) deleted() bool { return req.Object.Metadata.DeletionTimestamp != nil }

// sameInputs says whether an update leaves what the class is derived from: what is
// named, and what it is a part of.
func (req *ReleaseRequest) sameInputs() bool {
	before, after := req.Old, req.Object
	old, _ := before.readValues()
	updated, _ := after.readValues()
	return sameJSON(old.AffinityClass, updated.AffinityClass) && !req.asksDefault() &&
		before.Metadata.Annotations[policy.ClassAnnotation] == after.Metadata.Annotations[policy.ClassAnnotation] &&
		sameJSON(before.Spec.ValuesFrom, after.Spec.ValuesFrom) &&
		before.remote() == after.remote() && sameParents(&before.Metadata.Metadata, &after.Metadata.Metadata)
}

func sameParents(before, after *Metadata) bool {
	labels := append(ApplicationLabels(), lineage.LabelFluxName, lineage.LabelFluxNamespace)
	return !slices.ContainsFunc(labels, func(key string) bool { return before.Labels[key] != after.Labels[key] }) &&
		slices.EqualFunc(before.OwnerReferences, after.OwnerReferences, func(a, b metav1.OwnerReference) bool {
			return a.UID == b.UID && a.Name == b.Name && a.Kind == b.Kind && a.APIVersion == b.APIVersion && controls(a) == controls(b)
		})
}

func controls(owner metav1.OwnerReference) bool { return owner.Controller != nil && *owner.Controller }

// same says whether an update leaves what is derived, too: then there is nothing to
// judge, and controllers' own updates cost nothing.
func (req *ReleaseRequest) same() bool {
	if req.Old == nil || !req.sameInputs() {
		return false
	}
	before, after := req.Old, req.Object
	old, _ := before.readValues()
	updated, _ := after.readValues()
	return before.Metadata.Labels[policy.ClassLabel] == after.Metadata.Labels[policy.ClassLabel] &&
		maps.Equal(ours(before.Metadata.Annotations), ours(after.Metadata.Annotations)) &&
		sameJSON(old.Scheduling, updated.Scheduling) && (req.record() == "" || sameSpec(before, after))
}

// sameSpec says whether an update leaves all that a class may be delivered in.
func sameSpec(before, after *HelmRelease) bool {
	return string(before.Spec.Values) == string(after.Spec.Values) && string(before.Spec.PostRenderers) == string(after.Spec.PostRenderers)
}

// ours are the annotations that decide or record a class.
func ours(annotations map[string]string) map[string]string {
	found := map[string]string{}
	for _, key := range []string{
		policy.SourceAnnotation, policy.PreviousAnnotation, policy.ResolveAnnotation,
		delivery.InjectAnnotation, delivery.FormAnnotation, delivery.ValuesAnnotation, delivery.RecordAnnotation,
	} {
		if value, ok := annotations[key]; ok {
			found[key] = value
		}
	}
	return found
}

func (req *ReleaseRequest) verdict(kind Kind, reason Reason) Verdict {
	return Verdict{Kind: kind, Reason: reason, Facts: Facts{
		Subject: Subject{lineage.HelmRelease.Kind, req.Namespace, req.Object.Metadata.Name}, DryRun: req.DryRun,
	}}
}
