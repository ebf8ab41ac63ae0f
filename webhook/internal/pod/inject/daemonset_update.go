package inject

import (
	"cmp"
	"maps"
	"slices"

	"github.com/go-json-experiment/json/jsontext"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/webhook/internal/patch"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// This file decides which updates of a DaemonSet change its injection. Any change of a template starts a rollout, and
// the controller deletes the Pods outside a narrower template at once, whatever its update strategy. An unchanged sync
// from Git, a new label or an operator's periodic write must do neither, even if the policy or the server has changed.

// KeepStoredTemplate returns the patch that gives a DaemonSet its stored template again, and true. It returns false if
// the update changes the author's template or class, or if the stored injection needs a repair. d needs no policy.
// object and old are the JSON of the submitted and the stored DaemonSet.
func KeepStoredTemplate(d *gather.Description, stored *decoded.Pod, object, old []byte) ([]patch.Op, bool) {
	record := affinityclass.RecordedInjection(stored.Metadata.Annotations)
	if d.ChangesClass || lacksNamedClass(d, record) || !IsIntact(stored, record) {
		return nil, false
	}

	removable := d.Record
	if d.Manifest != nil && !d.Manifest.MayBeInjected {
		removable = keepManifestFields(removable, &d.Pod, d.Manifest)
	}
	submittedByAuthor, storedByAuthor := withoutInjection(d.Pod, removable), withoutInjection(*stored, record)
	// The metadata includes the annotations, which are all that kubectl rollout restart changes.
	sameMetadata := equality.Semantic.DeepEqual(submittedByAuthor.Core().ObjectMeta, storedByAuthor.Core().ObjectMeta)
	if !sameMetadata || !samePodSpec(submittedByAuthor, storedByAuthor, object, old) {
		return nil, false
	}
	return schedulingPatch(&d.Pod, stored), true
}

// lacksNamedClass reports whether a stored record lacks the class that an annotation names. That happens if the
// DaemonSet was written during an outage, or before the class existed.
func lacksNamedClass(d *gather.Description, record *affinityclass.Injection) bool {
	named := d.Owners.Named().Class
	switch {
	case named == "":
		return false
	case record == nil:
		return true
	case record.Sources[named] != "":
		return false
	}

	// The class of an operator's resource changes without a write of the DaemonSet. The previous class then stays
	// until the next rollout.
	isInherited := named != d.WorkloadClass()
	hasPreviousClass := slices.Contains(slices.Collect(maps.Values(record.Sources)), gather.FromAnnotation)
	return !isInherited || !hasPreviousClass
}

// IsIntact reports whether a Pod or template still has everything that its record lists. An apply during an outage can
// replace a field and leave the record.
func IsIntact(template *decoded.Pod, record *affinityclass.Injection) bool {
	if record == nil {
		return true
	}

	own := withoutInjection(*template, record)
	hasSelector := len(template.Spec.NodeSelector) == len(own.Spec.NodeSelector)+len(record.NodeSelector)
	hasTerms := record.NodeAffinity == nil || !decoded.SameTerms(template.Spec.RequiredNodeAffinity(), own.Spec.RequiredNodeAffinity())
	hasTolerations := len(missingTolerations(template.Spec.Tolerations, record.Tolerations)) == 0
	return hasSelector && hasTerms && hasTolerations
}

// samePodSpec reports whether two templates without injection have the same Pod spec. object and old are the JSON of their
// DaemonSets, which has the fields that are not decoded.
func samePodSpec(submitted, stored decoded.Pod, object, old []byte) bool {
	return equality.Semantic.DeepEqual(comparableSpec(submitted), comparableSpec(stored)) &&
		maps.EqualFunc(otherSpecFields(object), otherSpecFields(old), patch.SameJSON)
}

// comparableSpec returns the scheduling fields of a template. Charts often render "affinity: {}", which Revert does not
// restore, so a missing affinity becomes an empty one.
func comparableSpec(template decoded.Pod) *corev1.PodSpec {
	spec := &template.Core().Spec
	spec.Affinity = cmp.Or(spec.Affinity, &corev1.Affinity{})
	spec.Affinity.NodeAffinity = cmp.Or(spec.Affinity.NodeAffinity, &corev1.NodeAffinity{})
	return spec
}

// otherSpecFields returns the fields of a DaemonSet's Pod spec that injection never changes.
func otherSpecFields(daemonSet []byte) map[string]jsontext.Value {
	fields, _ := bounded.Fields(daemonSet) // the caller has decoded it, so it is valid
	for _, name := range []string{"spec", "template", "spec"} {
		fields, _ = bounded.Fields(fields[name])
	}
	for _, name := range []string{"nodeSelector", "affinity", "tolerations"} {
		delete(fields, name)
	}
	return fields
}
