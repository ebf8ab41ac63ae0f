package helmrelease

import (
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/fix/classref"
	"github.com/cozystack/affinityclass/webhook/internal/patch"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// A release can name its class in spec.values, in an annotation, or in an object that spec.valuesFrom refers to. The
// mutating webhook derives further fields from that class: a label, annotations and the values for the chart. This
// file reads what a request names, and whether an update changes that or the derived fields.
//
// The second result of readValues, which reports whether spec.values is an object, is ignored here. Values that are not
// an object name no class.

// Request is a create or update of a HelmRelease. Old is nil for a create.
type Request struct {
	Namespace   string
	Object, Old *HelmRelease
	DryRun      bool
	// Mode is the mode of the namespace; empty means deny. In warn and audit mode, a release that
	// names no class is never denied.
	Mode policy.Mode
	// ClassOnly checks only that the release may use its class. It skips delivery, the check that
	// the derived fields are set, and that of a reservation, which applies only when a class is first named.
	ClassOnly bool
	// ClassOrigin is set if the class in the values of Object was copied from somewhere else. Messages then name
	// ClassOrigin as the field that sets the class.
	ClassOrigin string
	// InstalledChart is the chart name in the status.history of Old, if it has one.
	InstalledChart string
	// HideValues treats a ConfigMap that spec.valuesFrom refers to with a targetPath like a Secret. Such a reference takes
	// the whole content of any key as the class, so a denial that quotes it would let the caller read every ConfigMap.
	HideValues bool

	valuesFromClass *classref.Ref // the class from valuesFrom; nil until it is read
	skippedEntry    string        // a valuesFrom entry that is not read but might name a class
	mutationWarning string        // set by CompleteRelease
}

// classRef returns the class that the release names, directly or through valuesFrom. It sees valuesFrom only after
// readValuesFrom has set req.valuesFromClass.
func (req *Request) classRef() classref.Ref {
	values, _ := req.Object.readValues()
	ref := req.Object.classRef(&values)
	if ref.IsEmpty() && req.valuesFromClass != nil {
		return *req.valuesFromClass
	}

	if req.ClassOrigin != "" {
		ref.Field = req.ClassOrigin
	}
	return ref
}

// choice returns the inputs from which the class is derived.
func (req *Request) choice(parent *parentage, nsPolicy *policy.NamespacePolicy) policy.Choice {
	own, _ := req.Object.readValues()
	ref := req.classRef()
	namesClassItself := req.Object.classRef(&own).Class != ""
	choice := policy.Choice{
		Named:          ref.Class,
		FromValuesFrom: !namesClassItself,   // Named, if set, comes from valuesFrom
		Unread:         ref.Unread != "",    // an object in valuesFrom that may name a class does not exist yet
		Remote:         req.Object.remote(), // it deploys to another cluster
		Child:          parent.child,        // it has a parent release
		Parent:         parent.class,
		Default:        nsPolicy.ReleaseDefault(),
	}

	if req.Old != nil {
		choice.Before = new(req.Old.storedClass())
		choice.Settled = req.Old.object(req.Namespace).Release.Settled()
		choice.ReappliesDefault = req.asksDefault() // apply the current default, as on creation
	}
	return choice
}

// asksDefault reports whether an update asks for the namespace's default class, by removing the
// class name or by adding affinityClass: null.
func (req *Request) asksDefault() bool {
	if req.Old == nil {
		return false
	}
	if ref := req.classRef(); !ref.IsEmpty() {
		return false
	}

	old, _ := req.Old.readValues()
	updated, _ := req.Object.readValues()
	removesName := req.Old.classRef(&old).Class != ""
	// The release names no class at this point, so a key that has appeared can only have an empty value, such as null.
	addsNull := len(old.AffinityClass) == 0 && len(updated.AffinityClass) > 0
	return removesName || addsNull
}

func (req *Request) deleted() bool { return req.Object.Metadata.DeletionTimestamp != nil }

// sameInputs reports whether an update keeps the named class, the release's parent, and whether the release
// deploys to another cluster.
func (req *Request) sameInputs() bool {
	before, after := req.Old, req.Object
	old, _ := before.readValues()
	updated, _ := after.readValues()

	sameName := patch.SameJSON(old.AffinityClass, updated.AffinityClass) &&
		!req.asksDefault() &&
		before.Metadata.Annotations[policy.ClassAnnotation] == after.Metadata.Annotations[policy.ClassAnnotation] &&
		patch.SameJSON(before.Spec.ValuesFrom, after.Spec.ValuesFrom)
	return sameName && before.remote() == after.remote() && sameParents(&before.Metadata.Metadata, &after.Metadata.Metadata)
}

// sameParents reports whether an update keeps the labels and owner references that lead to a parent release.
func sameParents(before, after *decoded.Metadata) bool {
	for _, key := range append(decoded.ApplicationLabels(), lineage.LabelFluxName, lineage.LabelFluxNamespace) {
		if before.Labels[key] != after.Labels[key] {
			return false
		}
	}

	return slices.EqualFunc(before.OwnerReferences, after.OwnerReferences, func(a, b metav1.OwnerReference) bool {
		return a.UID == b.UID && a.Name == b.Name && a.Kind == b.Kind && a.APIVersion == b.APIVersion && lineage.IsController(a) == lineage.IsController(b)
	})
}

// unchanged reports whether an update keeps both the inputs of the class and the derived fields. There is then nothing
// to validate, which makes controllers' updates cheap.
func (req *Request) unchanged() bool {
	if req.Old == nil || !req.sameInputs() {
		return false
	}

	before, after := req.Old, req.Object
	sameMetadata := before.Metadata.Labels[policy.ClassLabel] == after.Metadata.Labels[policy.ClassLabel] &&
		maps.Equal(classAnnotations(before.Metadata.Annotations), classAnnotations(after.Metadata.Annotations))
	if !sameMetadata {
		return false
	}

	old, _ := before.readValues()
	updated, _ := after.readValues()
	if !patch.SameJSON(old.Scheduling, updated.Scheduling) {
		return false
	}

	// With a delivery record, the class may be anywhere in the values or the post-renderers.
	return req.deliveryRecord() == "" || sameSpec(before, after)
}

// sameSpec reports whether an update keeps the fields in which a class can be delivered.
func sameSpec(before, after *HelmRelease) bool {
	return string(before.Spec.Values) == string(after.Spec.Values) && string(before.Spec.PostRenderers) == string(after.Spec.PostRenderers)
}

// classAnnotations returns the annotations that control or record how a class is derived and delivered. It leaves
// out policy.ClassAnnotation, which sameInputs compares.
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

func (req *Request) verdict(kind verdict.Kind, reason verdict.Reason) verdict.Verdict {
	return verdict.Verdict{Kind: kind, Reason: reason, Facts: verdict.Facts{
		Subject: verdict.Subject{Kind: lineage.HelmRelease.Kind, Namespace: req.Namespace, Name: req.Object.Metadata.Name}, DryRun: req.DryRun,
	}}
}

// hasOurAnnotations reports whether the old or new release has one of our annotations. It also returns true for
// a release that returns from another cluster.
func (req *Request) hasOurAnnotations() bool {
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

	// A release that deployed to another cluster has no annotation, but may have kept its delivered values.
	return req.Old != nil && req.Old.remote() && !req.Object.remote()
}
