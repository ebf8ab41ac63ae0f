package mistakes

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/lineage/typo"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
	"github.com/cozystack/affinityclass/webhook/internal/message"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// This file finds labels and annotations under affinity.cozystack.io/, or under a near miss of that prefix, that have no
// effect. The table ownKeys says where each key is read. Keys and PodKeys call keyedMetadata.mistakes, which finds and
// describes the keys that are not read where they are. For example, the annotation affinity.cozystack.io/klass on a
// Deployment gets the fix to replace it with affinity.cozystack.io/class.

const keyPrefix = "affinity.cozystack.io/"

// ownerKindsLabel adds the role's rules to the server's permission to read owners, if the value is
// `"true"`.
//
// The server does not read it. The aggregation rule of the chart's owner-kinds role does.
//
// Type: label. On: ClusterRole. Set by: admin.
//
//reference:table other-keys
const ownerKindsLabel = "affinity.cozystack.io/owner-kinds"

// keyType says which map of an object's metadata holds a key.
type keyType string

const (
	labelKey      keyType = "label"
	annotationKey keyType = "annotation"
)

// keyHolder is a set of the kinds of object on which a key is read.
type keyHolder uint8

const (
	onNamespace keyHolder = 1 << iota
	onRelease
	onPod      // or a Pod template
	onWorkload // a built-in one
	onClass
	onOther   // any other kind, which may be an owner of Pods
	onAnyKind = onNamespace | onRelease | onPod | onWorkload | onClass | onOther
)

func holderOf(kind schema.GroupKind) keyHolder {
	switch {
	case kind == decoded.NamespaceKind:
		return onNamespace
	case kind == lineage.HelmRelease:
		return onRelease
	case kind == schema.GroupKind{Group: v1alpha1.GroupVersion.Group, Kind: "AffinityClass"}:
		return onClass
	case kind == decoded.PodKind:
		return onPod
	case workload.Path(kind) != "":
		return onWorkload
	}
	return onOther
}

// ownKey is a label or annotation that this project reads.
type ownKey struct {
	name   string
	typ    keyType
	on     keyHolder
	hidden bool // never suggested: the server sets it, or few users need it
}

// isReadOn reports whether the key has an effect on that kind of object.
func (k ownKey) isReadOn(holder keyHolder) bool { return k.on&holder != 0 }

// ownKeys lists every key under keyPrefix.
var ownKeys = []ownKey{
	{name: policy.EnforceLabel, typ: labelKey, on: onNamespace},
	{name: policy.TenantLabel, typ: labelKey, on: onNamespace},
	{name: policy.InjectLabel, typ: labelKey, on: onNamespace},
	{name: policy.DefaultClassAnnotation, typ: annotationKey, on: onNamespace},
	{name: policy.AllowedClassesAnnotation, typ: annotationKey, on: onNamespace},
	{name: policy.IsDefaultClassAnnotation, typ: annotationKey, on: onClass},
	{name: policy.ClassAnnotation, typ: annotationKey, on: onAnyKind &^ (onNamespace | onClass)},
	{name: delivery.FormAnnotation, typ: annotationKey, on: onRelease},
	{name: delivery.ValuesAnnotation, typ: annotationKey, on: onRelease},
	{name: policy.ResolveAnnotation, typ: annotationKey, on: onRelease},
	{name: binaryaffinity.Annotation, typ: annotationKey, on: onPod},
	{name: affinityclass.WorkloadLabel, typ: labelKey, on: onPod},
	{name: ownerKindsLabel, typ: labelKey, on: onOther, hidden: true},
	{name: delivery.InjectAnnotation, typ: annotationKey, on: onRelease, hidden: true},
	// Controllers copy metadata between objects, so the keys that the server sets may be anywhere.
	{name: policy.SourceAnnotation, typ: annotationKey, on: onAnyKind, hidden: true},
	{name: policy.PreviousAnnotation, typ: annotationKey, on: onAnyKind, hidden: true},
	{name: delivery.RecordAnnotation, typ: annotationKey, on: onAnyKind, hidden: true},
	{name: binaryaffinity.TranslatedAnnotation, typ: annotationKey, on: onAnyKind, hidden: true},
	{name: affinityclass.InjectedAnnotation, typ: annotationKey, on: onAnyKind &^ onNamespace, hidden: true},
	{name: affinityclass.NodeAgentAnnotation, typ: annotationKey, on: onPod, hidden: true},
	{name: decoded.MarkAnnotation, typ: annotationKey, on: onAnyKind, hidden: true},
	{name: placement.RecordsLabel, typ: labelKey, on: onOther, hidden: true},
	{name: placement.RecordsAnnotation, typ: annotationKey, on: onOther, hidden: true},
	{name: placement.LostAnnotation, typ: annotationKey, on: onOther, hidden: true},
	// Nothing sets these keys now. They stay for as long as stored objects can have them, because they are no misspelling.
	{name: keyPrefix + "replayed", typ: labelKey, on: onPod, hidden: true},
	{name: keyPrefix + "class-denied", typ: annotationKey, on: onOther, hidden: true},
}

// MaxPerObject limits the mistakes of one object, and the work that its author can cause.
const MaxPerObject = 4

// Keys returns the labels and annotations under affinity.cozystack.io/ that have no effect on
// an object, each with the nearest valid key. It does not look into Pod templates: their mistakes are
// in the Facts of their verdict.
func Keys(object *lineage.Object) []verdict.Mistake {
	meta := keyedMetadata{object: object, holder: holderOf(object.GroupKind), labels: object.Labels, annotations: object.Annotations}
	return meta.mistakes()
}

// keyedMetadata is the metadata of an object, or of a Pod template in it.
type keyedMetadata struct {
	object              *lineage.Object
	template            string // the path of the Pod template, or ""
	holder              keyHolder
	labels, annotations map[string]string
}

func (m *keyedMetadata) entries(typ keyType) map[string]string {
	if typ == labelKey {
		return m.labels
	}
	return m.annotations
}

// mistakes describes the ignored labels and then the ignored annotations, up to MaxPerObject in all.
func (m *keyedMetadata) mistakes() (found []verdict.Mistake) {
	for _, typ := range []keyType{labelKey, annotationKey} {
		var ignored []string
		for name := range m.entries(typ) {
			if m.ignores(typ, name) {
				ignored = append(ignored, name)
			}
		}
		slices.Sort(ignored)

		for _, name := range ignored[:min(len(ignored), MaxPerObject-len(found))] {
			mistake := m.mistake(typ, name)
			mistake.Fix.Source = fixbuilder.DirectSourceOf(m.object)
			found = append(found, mistake)
		}
	}
	return found
}

// ignores reports whether a key is ours, or was meant to be, and has no effect where it is.
func (m *keyedMetadata) ignores(typ keyType, name string) bool {
	if strings.HasPrefix(name, binaryaffinity.TagPrefix) {
		return typ == annotationKey && m.holder == onPod // a tag must be a label
	}
	if !strings.HasPrefix(name, keyPrefix) {
		return typo.HasWrongPrefix(name)
	}

	return !slices.ContainsFunc(ownKeys, func(key ownKey) bool {
		// A key for Pods is no mistake on another object in two cases: charts give all their objects the same labels, and
		// operators pass their resource's metadata on to Pods.
		passedOn := key.on == onPod && (typ == labelKey || m.holder == onOther)
		return key.name == name && key.typ == typ && (key.isReadOn(m.holder) || passedOn)
	})
}

// mistake describes an ignored key. The fix depends on which key the author meant.
func (m *keyedMetadata) mistake(typ keyType, name string) verdict.Mistake {
	var known ownKey
	at := slices.IndexFunc(ownKeys, func(key ownKey) bool { return key.name == name })
	isKnown := at >= 0
	if isKnown {
		known = ownKeys[at]
	}

	// A valid key on the wrong kind of object normally gets the fix to set it on the right kind. Three sorts of key go on
	// to nearestKey instead:
	//   - A hidden key, because no fix suggests setting one.
	//   - The class annotation, which is read on every kind except Namespace and AffinityClass. On those two, its
	//     author probably meant a key with another name, such as the annotation for the default class.
	//   - The annotation for the default class on a workload, whose author probably meant the class annotation.
	meansOwnClass := name == policy.DefaultClassAnnotation && m.holder&(onWorkload|onPod|onRelease) != 0
	canSuggestOtherKind := isKnown && !known.hidden && name != policy.ClassAnnotation && !meansOwnClass
	switch {
	case strings.HasPrefix(name, binaryaffinity.TagPrefix): // a tag as an annotation
		return m.withReplacementFix(m.newMistake(typ, name, "has no effect"), name, ownKey{name: name, typ: labelKey})
	case isKnown && known.isReadOn(m.holder): // a label as an annotation, or the reverse
		return m.withReplacementFix(m.newMistake(typ, name, "has no effect"), name, known)
	case canSuggestOtherKind: // a valid key on the wrong kind of object
		found := m.newMistake(typ, name, "has no effect here")
		found.Fix.Text = fmt.Sprintf("set it as %s of %s", known.typ.withArticle(), holderNames[known.on])
		return found
	}

	// The key is a typo, or one of the exceptions above.
	found := m.newMistake(typ, name, "has no effect")
	if !isKnown {
		found = m.newMistake(typ, name, "is unknown and has no effect")
		found.Reason = verdict.KeyUnknown
	}

	nearest, isClose := m.nearestKey(name)
	if !isClose {
		found.Fix.Text = "remove it; the nearest valid key is " + nearest.name
		return found
	}
	return m.withReplacementFix(found, name, nearest)
}

// withReplacementFix returns the mistake with the fix to replace the key name with the key that its author meant. If
// that key is already set, the fix is to remove name.
func (m *keyedMetadata) withReplacementFix(found verdict.Mistake, name string, meant ownKey) verdict.Mistake {
	if _, isSet := m.entries(meant.typ)[meant.name]; isSet {
		found.Fix.Text = fmt.Sprintf("remove it, because %s %s is set", meant.typ, message.Quoted(meant.name))
		return found
	}

	found.Fix.Text = fmt.Sprintf("replace it with the %s %s", meant.typ, meant.name)
	if meant.name == name {
		found.Fix.Text = "set it as " + meant.typ.withArticle()
	}
	found.Fix.Risk = costOfSetting[meant.name]
	return found
}

// newMistake returns a mistake whose Fix has no text. predicate follows the key in its Problem.
func (m *keyedMetadata) newMistake(typ keyType, name, predicate string) verdict.Mistake {
	var place string
	if m.template != "" {
		place = " in " + m.template
	}

	path := strings.TrimPrefix(m.template+".metadata."+string(typ)+"s", ".")
	found := verdict.Mistake{
		Reason:  verdict.KeyMisplaced,
		Object:  verdict.Subject{Kind: m.object.Kind, Namespace: m.object.Namespace, Name: m.object.Name},
		Field:   fmt.Sprintf("%s[%s]", path, message.Quoted(name)),
		Problem: fmt.Sprintf("%s %s%s %s", typ, message.Quoted(name), place, predicate),
		Fix:     fix.Fix{Kind: fix.CorrectKey, Actor: fix.User},
	}
	if m.holder == onNamespace || m.holder == onClass {
		found.Fix.Actor = fix.Admin
	}
	return found
}

// holderNames says in a fix where a misplaced key belongs.
var holderNames = map[keyHolder]string{
	onNamespace: "the Namespace",
	onRelease:   "the HelmRelease",
	onPod:       "the Pod template",
	onClass:     "the AffinityClass",
}

// costOfSetting describes the keys that affect Pods which do not ask for a class.
var costOfSetting = map[string]string{
	policy.AllowedClassesAnnotation: "this grants those classes, and forbids all others",
	policy.EnforceLabel:             "new Pods may then be denied",
	policy.TenantLabel:              "new Pods may then be denied",
	policy.IsDefaultClassAnnotation: "this affects new Pods in every governed namespace",
}

func (t keyType) withArticle() string {
	if t == labelKey {
		return "a label"
	}
	return "an annotation"
}

// nearestKey returns the valid key for the object that is most like name, and reports whether the two
// are close enough to assume that the author meant it.
func (m *keyedMetadata) nearestKey(name string) (nearest ownKey, isClose bool) {
	// Compare the keys without their prefixes. Quoted only truncates the name, and adds no quotation marks.
	_, typed, _ := strings.Cut(strings.ToLower(message.Quoted(name)), "/")
	keys := map[string]ownKey{}
	var words []string
	for _, key := range ownKeys {
		if key.isReadOn(m.holder) && !key.hidden {
			word := strings.TrimPrefix(key.name, keyPrefix)
			keys[word] = key
			words = append(words, word)
		}
	}

	// A key is close if a few edits lead to it, or if one of the two contains the other.
	if word := typo.Closest(typed, words, max(2, len(typed)/3)); word != "" {
		return keys[word], true
	}
	const minPart = 4 // a shorter text is part of a key by chance
	for _, word := range words {
		isPartOfKey := len(typed) >= minPart && strings.Contains(word, typed)
		if isPartOfKey || strings.Contains(typed, word) {
			return keys[word], true
		}
	}

	const anyDistance = math.MaxInt32
	return keys[typo.Closest(typed, words, anyDistance)], false
}

// PodKeys returns the ignored keys of a Pod or template, and of the given owners.
// object is the Pod, or the workload that has the template at the path.
func PodKeys(object *lineage.Object, path string, meta *decoded.Metadata, owners []*lineage.Object) []verdict.Mistake {
	pod := keyedMetadata{object: object, template: path, holder: onPod, labels: meta.Labels, annotations: meta.Annotations}
	found := pod.mistakes()

	// Kustomize's commonAnnotations sets a key on both a workload and its template. The workload's copy is harmless.
	_, inTemplate := meta.Annotations[binaryaffinity.Annotation]
	isHarmlessCopy := func(m verdict.Mistake) bool {
		return inTemplate && m.Field == "metadata.annotations["+binaryaffinity.Annotation+"]"
	}
	for _, owner := range owners {
		found = append(found, slices.DeleteFunc(Keys(owner), isHarmlessCopy)...)
	}
	return found[:min(len(found), MaxPerObject)]
}
