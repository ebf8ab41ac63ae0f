package review

import (
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// classRef returns the class that the release names, directly or through valuesFrom.
func (req *ReleaseRequest) classRef() classRef {
	values, _ := req.Object.readValues()
	if ref := req.Object.classRef(&values); req.taken == nil || ref.class != "" || ref.malformed() {
		if req.ClassOrigin != "" {
			ref.field = req.ClassOrigin
		}
		return ref
	}
	return *req.taken
}

// choice returns the inputs from which the class is derived.
func (req *ReleaseRequest) choice(parent *parentage, tenancy *policy.Tenancy) policy.Choice {
	own, _ := req.Object.readValues()
	ref := req.classRef()
	c := policy.Choice{Named: ref.class, Taken: req.Object.classRef(&own).class == "", Unread: ref.unread != "", Remote: req.Object.remote(), Child: parent.child, Parent: parent.class, Default: tenancy.Default}
	if req.Old != nil {
		before := req.Old.storedClass()
		c.Before, c.Settled = &before, req.Old.object(req.Namespace).Release.Settled()
		c.Anew = req.asksDefault()
	}
	return c
}

// storedClass returns the derived class of a stored release. A release that names a class but has no
// label was stored without admission. Deriving its class then does not count as a class change,
// which would admit Pods without a class in the meantime.
func (h *HelmRelease) storedClass() policy.Derived {
	d := h.derived()
	values, _ := h.readValues()
	if ref := h.classRef(&values); d.Class == "" && !ref.malformed() && !h.remote() {
		d.Class = ref.class
	}
	return d
}

// asksDefault reports whether an update asks for the namespace's default class, by removing the
// class name or by adding affinityClass: null.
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

// sameInputs reports whether an update keeps the named class and the release's parent.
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

// unchanged reports whether an update also keeps the derived fields. There is then nothing to
// validate, which makes controllers' updates cheap.
func (req *ReleaseRequest) unchanged() bool {
	if req.Old == nil || !req.sameInputs() {
		return false
	}
	before, after := req.Old, req.Object
	old, _ := before.readValues()
	updated, _ := after.readValues()
	return before.Metadata.Labels[policy.ClassLabel] == after.Metadata.Labels[policy.ClassLabel] &&
		maps.Equal(classAnnotations(before.Metadata.Annotations), classAnnotations(after.Metadata.Annotations)) &&
		sameJSON(old.Scheduling, updated.Scheduling) && (req.deliveryRecord() == "" || sameSpec(before, after))
}

// sameSpec reports whether an update keeps the fields in which a class can be delivered.
func sameSpec(before, after *HelmRelease) bool {
	return string(before.Spec.Values) == string(after.Spec.Values) && string(before.Spec.PostRenderers) == string(after.Spec.PostRenderers)
}

// classAnnotations returns the annotations that select or record a class.
func classAnnotations(annotations map[string]string) map[string]string {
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
