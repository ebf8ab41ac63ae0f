package files

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
)

// Loader decodes manifests and stores them in a State. Create one with NewLoader, call Add for each
// document, and then call Lacking. A finding is a problem that does not prevent decoding, such as an unknown
// field.
type Loader struct {
	into *state.State
	// Existing marks the files as a snapshot of a cluster, in which every object must have a name.
	Existing bool
	// Strict turns every finding into an error.
	Strict bool
	// Findings collects the findings so far, unless Strict is set.
	Findings []LocatedFinding

	seen    map[objectKey]firstOccurrence
	ignored map[schema.GroupKind]bool // kinds that have passed checkKindSpelling
}

// LocatedFinding is a finding with the file, document and line of its object.
type LocatedFinding struct {
	File        string
	Index, Line int
	Object      string
	state.Finding
}

func (l *LocatedFinding) String() string {
	return fmt.Sprintf("%s: document %d, line %d: %s: %s", l.File, l.Index, l.Line, l.Object, l.Finding)
}

type objectKey struct {
	schema.GroupKind
	namespace, name string
}

// firstOccurrence records where an object first appeared, to report duplicates.
type firstOccurrence struct {
	file        string
	index, line int
	text        []byte
}

// NewLoader returns a Loader that writes to the given State.
func NewLoader(into *state.State) *Loader {
	return &Loader{into: into, seen: map[objectKey]firstOccurrence{}, ignored: map[schema.GroupKind]bool{}}
}

// ErrDuplicate reports two different objects with the same name, of a kind that determines what is
// allowed: an AffinityClass, an AffinityExemption or a Tenant.
var ErrDuplicate = errors.New("is given twice")

// Add stores one object in the State, and ignores kinds that a State does not use, unless the kind
// is misspelled. Errors include the position of the object.
func (l *Loader) Add(d *manifest.Document) error {
	_, err := l.Load(d)
	return err
}

// Load is like Add, and also returns the decoded object, or nil if its kind is ignored.
func (l *Loader) Load(d *manifest.Document) (client.Object, error) {
	object, err := l.load(d)
	if err != nil {
		err = d.WrapError(err)
	}
	return object, err
}

func (l *Loader) load(d *manifest.Document) (client.Object, error) {
	kind := d.Object.GroupKind
	// Reject a Status, which is an API server error that was saved in place of objects.
	if err := state.Refusal(kind, d.JSON); err != nil {
		return nil, err
	}
	entry := state.Lookup(kind)
	if entry == nil {
		return nil, l.checkIgnoredKind(d)
	}

	// HelmReleases, and the kinds that are read in a cluster's preferred version, are decoded as
	// unstructured, so any version will do.
	acceptsAnyVersion := entry.Preferred || kind == state.HelmRelease
	written, _ := schema.ParseGroupVersion(d.APIVersion)
	if entry.Version != written.Version && !acceptsAnyVersion {
		return nil, fmt.Errorf("%s in %s is not supported; use %s", kind.Kind, d.APIVersion, entry.GroupVersion())
	}
	if l.Existing && d.Object.Name == "" {
		return nil, fmt.Errorf("%s has no metadata.name; every object in a snapshot needs a name", kind.Kind)
	}
	if err := l.checkDuplicate(d); err != nil {
		return nil, err
	}

	object, findings, err := entry.Decode(d.JSON, d.Object.Namespace)
	if err != nil {
		return object, err
	}
	if err := l.recordFindings(d, findings); err != nil {
		return object, err
	}
	return object, l.into.Set(kind, object)
}

// checkIgnoredKind returns an error for a misspelled kind. It records a finding for the first object of
// any other kind that is unknown in an API group of Kubernetes.
func (l *Loader) checkIgnoredKind(d *manifest.Document) error {
	kind := d.Object.GroupKind
	if l.ignored[kind] {
		return nil
	}
	if err := checkKindSpelling(kind); err != nil {
		return err
	}
	l.ignored[kind] = true

	isKubernetesGroup := scheme.Scheme.IsGroupRegistered(kind.Group)
	if isKubernetesGroup && !slices.Contains(knownKinds(), kind) {
		return l.recordFindings(d, []state.Finding{{Path: "kind: " + kind.Kind, Problem: state.UnknownValue}})
	}
	return nil
}

// checkDuplicate returns ErrDuplicate for a second policy object with the same name, unless the two
// are identical.
func (l *Loader) checkDuplicate(d *manifest.Document) error {
	kind := d.Object.GroupKind
	isPolicy := kind == state.AffinityClass || kind == state.AffinityExemption || l.into.Options().Tenants.Is(d.Object)
	if !isPolicy {
		return nil
	}

	key := objectKey{kind, d.Object.Namespace, d.Object.Name}
	before, seen := l.seen[key]
	if !seen {
		l.seen[key] = firstOccurrence{file: d.File, index: d.Index, line: d.Line, text: d.JSON}
		return nil
	}
	if bytes.Equal(before.text, d.JSON) {
		return nil
	}
	return fmt.Errorf("%s %w: a different definition is in %s, document %d, line %d",
		d.Object, ErrDuplicate, before.file, before.index, before.line)
}

// recordFindings collects findings, or returns the first as an error in strict mode. This project's
// own kinds are always strict: an unknown field could change their meaning, and kubectl apply would
// reject it too.
func (l *Loader) recordFindings(d *manifest.Document, findings []state.Finding) error {
	strict := l.Strict || d.Object.Group == state.AffinityClass.Group
	located, err := locateFindings(d, findings, strict)
	l.Findings = append(l.Findings, located...)
	return err
}

// locateFindings adds the document's duplicate fields to findings, and attaches the document's
// position to each. In strict mode it returns the first finding as an error.
func locateFindings(d *manifest.Document, findings []state.Finding, strict bool) ([]LocatedFinding, error) {
	for _, path := range d.DuplicateFields { // the paths of the keys that appear more than once
		findings = append(findings, state.Finding{Path: path, Problem: state.DuplicateField})
	}

	var located []LocatedFinding
	for _, finding := range findings {
		if strict {
			return nil, fmt.Errorf("%s: %s", d.Object, finding)
		}
		located = append(located, LocatedFinding{d.File, d.Index, d.Line, d.Object.String(), finding})
	}
	return located, nil
}

// Inspect returns the unknown and duplicate fields of a document. In strict mode it returns the
// first as an error with its position. It returns nothing for a document that cannot be decoded,
// because the code that uses the document reports that error.
func Inspect(d *manifest.Document, strict bool) ([]LocatedFinding, error) {
	gv, err := schema.ParseGroupVersion(d.APIVersion)
	if err != nil {
		return nil, nil
	}
	found, err := state.Inspect(gv.WithKind(d.Object.Kind), d.JSON)
	if err != nil {
		return nil, nil
	}

	located, err := locateFindings(d, found, strict)
	if err != nil {
		err = d.WrapError(err)
	}
	return located, err
}

// Lacking marks each given kind as unread if the files contained no object of it, and as read
// otherwise. Files that contain any object of dynamic resource allocation count as complete for all its
// kinds, because most clusters have no objects of some.
func (l *Loader) Lacking(kinds ...schema.GroupKind) {
	isDeviceKind := func(kind schema.GroupKind) bool { return kind.Group == state.ResourceSlice.Group }
	hasDevices := slices.ContainsFunc(state.Storage(l.into.Options()), func(kind schema.GroupKind) bool {
		return isDeviceKind(kind) && l.into.Count(kind) > 0
	})

	for _, kind := range kinds {
		completeAsDevice := hasDevices && isDeviceKind(kind)
		if l.into.Count(kind) > 0 || completeAsDevice {
			l.into.MarkRead(kind, "")
		} else {
			l.into.MarkUnread(kind, "", fmt.Errorf("%s: %w", state.Resource(kind), state.ErrNotInFiles))
		}
	}
}
