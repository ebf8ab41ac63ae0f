package files

import (
	"bytes"
	"errors"
	"fmt"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
)

// Loader makes the events of a State of objects that stand in files.
type Loader struct {
	into *state.State
	// Existing says that the files are a dump of what exists: then an object has a name.
	Existing bool
	// Strict makes an error of each finding.
	Strict bool
	// Findings are what was found so far, where Strict is not set.
	Findings []LocatedFinding

	seen map[objectKey]firstOccurrence
}

// LocatedFinding is a finding and where it stands.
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

type firstOccurrence struct {
	file        string
	index, line int
	text        []byte
}

// NewLoader is for files none of which was read yet.
func NewLoader(into *state.State) *Loader {
	return &Loader{into: into, seen: map[objectKey]firstOccurrence{}}
}

// ErrDuplicate says that two objects of the files have one name, of a kind where that would
// decide what is allowed.
var ErrDuplicate = errors.New("is given twice")

// Add records one object. A kind that no decision reads is passed over. The error names
// the place of the object.
func (l *Loader) Add(d *manifest.Document) error {
	_, err := l.Load(d)
	return err
}

// Load is Add, and gives the object; nil for one that is passed over.
func (l *Loader) Load(d *manifest.Document) (client.Object, error) {
	object, err := l.load(d)
	if where := (*manifest.Error)(nil); err != nil && !errors.As(err, &where) {
		err = &manifest.Error{File: d.File, Index: d.Index, Line: d.Line, Err: err}
	}
	return object, err
}

func (l *Loader) load(d *manifest.Document) (client.Object, error) {
	kind := d.Object.GroupKind
	if err := state.Refusal(kind, d.JSON); err != nil {
		return nil, err
	}
	entry := state.Lookup(kind)
	if entry == nil {
		return nil, nil
	}
	if entry.Version != versionOf(d) && !entry.Preferred && kind != state.HelmRelease {
		return nil, fmt.Errorf("%s of %s is not known here; use %s", kind.Kind, d.APIVersion, entry.GroupVersion())
	}
	if l.Existing && d.Object.Name == "" {
		return nil, fmt.Errorf("%s without metadata.name: a snapshot is of what exists", kind.Kind)
	}
	if err := l.checkDuplicate(d); err != nil {
		return nil, err
	}
	object, findings, err := entry.Decode(d.JSON, d.Object.Namespace)
	if err == nil {
		err = l.recordFindings(d, findings)
	}
	if err == nil {
		err = l.into.Set(kind, object)
	}
	return object, err
}

func versionOf(d *manifest.Document) string {
	version, _ := schema.ParseGroupVersion(d.APIVersion)
	return version.Version
}

// checkDuplicate refuses a second object of a name, unless it is the same to the letter.
func (l *Loader) checkDuplicate(d *manifest.Document) error {
	kind := d.Object.GroupKind
	if kind != state.AffinityClass && kind != state.AffinityExemption && !l.into.Options().Tenants.Is(d.Object) {
		return nil
	}
	at := objectKey{kind, d.Object.Namespace, d.Object.Name}
	before, twice := l.seen[at]
	if !twice {
		l.seen[at] = firstOccurrence{d.File, d.Index, d.Line, d.JSON}
		return nil
	}
	if bytes.Equal(before.text, d.JSON) {
		return nil
	}
	return fmt.Errorf("%s %w: it stands in %s, document %d, line %d, too, and differs",
		d.Object, ErrDuplicate, before.file, before.index, before.line)
}

// recordFindings keeps findings, or makes an error of the first. A field of ours that is not known
// might change what the object means, and kubectl has the API server refuse it.
func (l *Loader) recordFindings(d *manifest.Document, findings []state.Finding) error {
	located, err := locateFindings(d, findings, l.Strict || d.Object.Group == state.AffinityClass.Group)
	l.Findings = append(l.Findings, located...)
	return err
}

// locateFindings is the one choice of what is an error and what a warning.
func locateFindings(d *manifest.Document, findings []state.Finding, strict bool) ([]LocatedFinding, error) {
	var located []LocatedFinding
	for _, path := range d.Twice {
		findings = append(findings, state.Finding{Path: path, Problem: state.DuplicateField})
	}
	for _, finding := range findings {
		if strict {
			return nil, fmt.Errorf("%s: %s", d.Object, finding)
		}
		located = append(located, LocatedFinding{d.File, d.Index, d.Line, d.Object.String(), finding})
	}
	return located, nil
}

// Inspect looks for fields of an object that would be read past. Where strict is set the
// first is an error, with its place. Of an object that cannot be read it finds nothing:
// whoever reads it says what is wrong.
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
		err = &manifest.Error{File: d.File, Index: d.Index, Line: d.Line, Err: err}
	}
	return located, err
}

// Lacking records as unread the kinds of which the files have no object, and as read the
// others.
func (l *Loader) Lacking(kinds ...schema.GroupKind) {
	for _, kind := range kinds {
		var reason error
		if l.into.Held(kind) == 0 {
			reason = fmt.Errorf("%s: %w", state.Resource(kind), state.ErrNotInFiles)
		}
		l.into.SetUnread(kind, "", reason)
	}
}
