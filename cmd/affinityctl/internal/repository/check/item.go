package check

import (
	"bytes"
	"errors"
	"reflect"
	"slices"

	"github.com/go-json-experiment/json"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file reduces each document of the input to an Item. Start at Kinds.Item. The packages that render charts and
// deployers later record their outcome in the Item, through Omit, MarkRendered and SetMissingChart. An omission says
// why some Pods of an object were not checked.

// Item is a document reduced to its metadata and its admission requests. The rest of the text is
// dropped, so that thousands of items fit in memory.
type Item struct {
	Origin
	document    manifest.Document // JSON is kept only if it is needed later
	requests    []*review.Request // one for the Pod, or for each Pod template
	unknownKind bool              // it is a custom resource whose Pod templates are unknown
	podField    podField          // a field that suggests that the unknown kind creates Pods
	podSettings []podSetting      // the class annotations and tolerations within a custom resource
	workloadRef workloadRef       // the object that has the Pod template, if it is another one
	findings    []files.LocatedFinding
	osNames     map[string]string // os.name, by the path of its Pod spec
	argo        *argoItem         // set for an Argo CD Application or ApplicationSet

	omissions    []Omission // why the Pods that the object causes were not checked
	missingChart []Omission // why a release's chart is not available, if no charts were given
	rendered     bool       // the objects that it deploys are checked too, apart from the omissions
	derived      bool       // the object is not in a file, and gets no result
	keepsGiven   bool       // it got labels or annotations of this project from Input.Given
	invalid      bool       // the object could not be read; see invalidate
}

// Kinds converts documents to Items, using a table of workload kinds. It is safe for concurrent use.
type Kinds struct {
	inventory.Kinds
	// KeepValues keeps all ConfigMaps, which may hold the values of a HelmRelease or the variables of a
	// Flux Kustomization.
	KeepValues bool
	// APIs holds the CustomResourceDefinitions of all Items.
	APIs CustomAPIs
	// Owners holds what all Items say about the kinds that the server may read.
	Owners KindDefinitions
	strict bool
}

// NewKinds returns Kinds for the built-in workloads and the custom resources in the table. If strict
// is set, a misspelled or duplicate field is an error.
func NewKinds(custom *workload.Table, strict bool) *Kinds {
	return &Kinds{Kinds: inventory.Kinds{Custom: custom}, strict: strict}
}

// Item reduces a document to an Item. An error gives the position of the invalid object.
// Item also records the document in k.APIs and k.Owners, if it concerns them.
func (k *Kinds) Item(document *manifest.Document) (Item, error) {
	document = withoutSOPSMetadata(document)
	k.APIs.Add(document)
	k.Owners.Add(document)

	item := Item{document: *document}
	item.Omit(checkDocumentFields(document))

	kind := document.Object.GroupKind
	switch {
	case IsEncrypted(kind.Kind):
		// SOPS has encrypted the whole object, even its kind, so the result names the file instead. The error
		// carries the encrypted kind, because invalidate looks for an encrypted value in the error's text.
		item.invalidate(errors.New(kind.Kind))
		item.document.APIVersion = ""
		item.document.Object = &lineage.Object{GroupKind: schema.GroupKind{Kind: FileKind}, Name: document.File}
		return item, nil
	case IsPolicy(kind), IsFluxSource(kind), kind == lineage.HelmRelease, kind == FluxKustomization:
		return item, nil // the JSON is needed later, to build the State or to find what is deployed
	case kind == ArgoApplication, kind == ArgoApplicationSet:
		argo, err := readArgoItem(document)
		item.argo = argo
		return item, err
	}

	// Reject a Status object, which is an error of the API server that was saved in place of objects.
	if err := state.Refusal(kind, document.JSON); err != nil {
		return Item{}, document.WrapError(err)
	}

	// Look for invalid, misspelled and duplicate fields.
	findings, err := files.Inspect(document, k.strict)
	if err != nil {
		return Item{}, err
	}
	item.findings = findings
	if IsApplication(kind) { // a Cozystack application installs a chart, and has no Pod template
		return item, nil
	}

	// Drop the JSON to save memory, unless a release or a Kustomization may read values from it later, or it says where
	// the volumes of Pods are.
	keepsValues := k.KeepValues && kind.Kind == "ConfigMap"
	if !mayNameAClass(document) && !keepsValues && !isLoadableStorage(document) {
		item.document = withoutContent(document)
	}

	// Build an admission request for each Pod template.
	item.requests, err = k.Requests(document)
	if err != nil {
		return Item{}, document.WrapError(err)
	}
	item.adjustForController(document)
	hasPodTemplate := item.requests != nil
	if hasPodTemplate {
		item.osNames = findOSNames(document.JSON)
	} else {
		k.classifyWithoutTemplate(&item, document)
	}

	isCustomWorkload := len(item.requests) > 0 && !isBuiltIn(kind)
	if item.unknownKind || isCustomWorkload {
		item.podSettings = findPodSettings(document.JSON)
	}
	return item, nil
}

// locatesVolumes reports whether objects of a kind decide where a volume is, and so whether its Pod requires a default.
func locatesVolumes(kind schema.GroupKind) bool {
	return kind == state.PersistentVolumeClaim || kind == state.PersistentVolume || kind == state.StorageClass
}

// isLoadableStorage reports whether a document is such an object, and can be decoded. One that cannot, for example for a
// variable in place of its size, counts as missing and does not fail the check.
func isLoadableStorage(d *manifest.Document) bool {
	if !locatesVolumes(d.Object.GroupKind) {
		return false
	}
	entry := state.Lookup(d.Object.GroupKind)
	_, _, err := entry.Decode(d.JSON, d.Object.Namespace)
	return err == nil && d.APIVersion == entry.GroupVersion().String()
}

// withoutContent returns the position and the metadata of a document.
func withoutContent(d *manifest.Document) manifest.Document {
	return manifest.Document{
		File: d.File, Index: d.Index, Line: d.Line, End: d.End,
		APIVersion: d.APIVersion, Object: d.Object, GenerateName: d.GenerateName, Defaulted: d.Defaulted,
	}
}

// classifyWithoutTemplate records in the item whether an object in which no Pod template was found is
// invalid, or may create Pods all the same.
func (k *Kinds) classifyWithoutTemplate(item *Item, document *manifest.Document) {
	kind := document.Object.GroupKind
	switch {
	// The Pod templates of this kind were only inferred from its CRD, so finding none does not prove that the object
	// creates no Pods. Setting certain makes the check treat the object as if one of its fields proved that it does.
	case k.Custom.Bare(kind):
		item.unknownKind = true
		item.podField = findPodField(document.JSON)
		item.podField.certain = true
		item.podField.why = "its CustomResourceDefinition has Pod scheduling fields, but the object sets none"

	case k.Custom.Described(kind) || isBuiltIn(kind) || isPodless(kind):
		// The kind is known, so the object creates no Pods.

	// The group is built in but has no such kind, or the kind resembles one of this project: probably a typo.
	case isBuiltInGroup(kind.Group) || closestOwnKind(kind) != "":
		item.Omit(Omit(InvalidInput, "%s", unknownKindMessage(document)))

	case kind.Group == kustomizeGroup:
		item.Omit(Omit(InvalidInput, "a kustomization must be built; pass its directory with -k"))

	default:
		// The cases above leave only one sort of entry in the table: one that was inferred from a CRD without
		// scheduling fields. Such a kind is taken to create no Pods, unless a field of the object proves otherwise.
		hasCRDWithoutScheduling := k.Custom.Has(kind)
		item.podField = findPodField(document.JSON)
		fieldProvesPods := item.podField.certain
		item.unknownKind = fieldProvesPods || !hasCRDWithoutScheduling

		// If neither a field nor a CRD decides, but another kind of the API group creates Pods (Operates), this kind
		// may do so too. That is no proof, but to be safe the check treats it as one.
		isUndecided := !fieldProvesPods && !hasCRDWithoutScheduling
		if isUndecided && k.Custom.Operates(kind.Group) {
			item.podField.certain = true
			item.podField.why = "could not determine whether kind " + kind.String() + " creates Pods, as other kinds of its operator do"
		}
	}
}

// SamePlacement reports whether two renderings of one object get the same verdicts.
// Equal texts always do. Different texts never do if one is invalid. They also never do for a release, because any
// of its values may change the Pods.
func (k *Kinds) SamePlacement(a, b *manifest.Document) bool {
	if bytes.Equal(a.JSON, b.JSON) {
		return true
	}

	first, errFirst := k.Item(a)
	second, errSecond := k.Item(b)
	if errFirst != nil || errSecond != nil || first.InstallsChart() {
		return false
	}
	return reflect.DeepEqual(first.placement(), second.placement())
}

// placement returns the parts of an item that decide its verdicts.
func (i *Item) placement() []any {
	parts := []any{i.podField, i.podSettings, i.osNames, OwnMetadata(i.document.Object.Annotations)}
	for _, request := range i.requests {
		parts = append(parts, request.Pod.Spec.PodSpec(), request.Pod.Spec.Host, OwnMetadata(request.Pod.Metadata.Annotations))
	}
	return parts
}

const kustomizeGroup = "kustomize.config.k8s.io"

// IsPolicy reports whether objects of a kind affect the verdicts on other objects.
func IsPolicy(kind schema.GroupKind) bool {
	return slices.Contains([]schema.GroupKind{
		state.AffinityClass, state.AffinityExemption, state.Tenant, state.Namespace, state.RuntimeClass, state.Node, ApplicationDefinition,
	}, kind)
}

// The API groups of the objects that tell Flux where charts and manifests come from.
const (
	FluxSourceGroup    = "source.toolkit.fluxcd.io"
	FluxGeneratorGroup = "source.extensions.fluxcd.io"
)

// IsFluxSource reports whether a kind is in one of the groups of Flux's sources.
func IsFluxSource(kind schema.GroupKind) bool {
	return kind.Group == FluxSourceGroup || kind.Group == FluxGeneratorGroup
}

// adjustForController handles two kinds whose Pod template alone is misleading. It removes the requests of an old
// ReplicaSet, and records the spec.workloadRef of a Rollout that takes its template from another object.
func (i *Item) adjustForController(document *manifest.Document) {
	var workload struct {
		Spec struct {
			Replicas    *int        `json:"replicas"`
			WorkloadRef workloadRef `json:"workloadRef"`
		} `json:"spec"`
	}

	switch document.Object.GroupKind {
	case inventory.ReplicaSet:
		if json.Unmarshal(document.JSON, &workload) != nil {
			return
		}
		// An owned ReplicaSet without replicas is an earlier revision. Its owner's template is evaluated instead.
		isScaledToZero := workload.Spec.Replicas != nil && *workload.Spec.Replicas == 0
		if isScaledToZero && len(document.Object.Owners) > 0 {
			i.requests = nil
		}
	case rolloutKind:
		if i.requests == nil && json.Unmarshal(document.JSON, &workload) == nil {
			i.workloadRef = workload.Spec.WorkloadRef
			i.workloadRef.Group = "apps"
		}
	}
}

// InstallsChart reports whether the item is a HelmRelease or a Cozystack application.
func (i *Item) InstallsChart() bool {
	kind := i.document.Object.GroupKind
	return !i.invalid && (kind == lineage.HelmRelease || IsApplication(kind))
}

// MarkRendered records that the objects that the item deploys are checked too, apart from its omissions.
func (i *Item) MarkRendered() { i.rendered = true }

// MakesPods reports whether an object may create Pods, based on its kind or on its fields.
func MakesPods(document *manifest.Document) bool {
	kind := document.Object.GroupKind
	if kind == lineage.HelmRelease || IsApplication(kind) {
		return true
	}

	kinds := Kinds{Kinds: inventory.Kinds{Custom: workload.Operators()}}
	item, err := kinds.Item(document)
	if err != nil {
		return true // an invalid object could be anything
	}
	// The omissions of an Application or a Kustomization only name its unsupported fields.
	isDeployer := deployerFields[kind] != nil
	isUnreadable := len(item.omissions) > 0 && !isDeployer
	return len(item.requests) > 0 || item.podField.certain || isUnreadable
}

// Number makes the item's index relative to its file, given the number of objects before its document.
func (i *Item) Number(before int) {
	i.document.Index += before
	for n := range i.findings {
		i.findings[n].Index += before
	}
}

// Omit records why some Pods that the object causes were not checked, unless err is nil. The item is
// then reported as Unknown, unless the object itself is denied. An error that is not an Omission means
// that rendering failed.
func (i *Item) Omit(err error) {
	i.omissions = slices.Concat(i.omissions, omissionsIn(err))
}

// SetMissingChart records why the chart of a release is not available. Unlike Omit, it makes the
// release Unknown only if the user asked about its Pods.
func (i *Item) SetMissingChart(err error) { i.missingChart = omissionsIn(err) }

// Document returns the item's object. It has JSON only if other objects may depend on it.
func (i *Item) Document() *manifest.Document { return &i.document }

// MarkDerived records that the object is not in a file. It still affects other verdicts, but gets no result.
func (i *Item) MarkDerived() { i.derived = true }
