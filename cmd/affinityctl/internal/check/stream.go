package check

import (
	"bytes"
	"context"
	"errors"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/lineage"
)

// telling are the kinds whose objects count for others, wherever they stand.
var telling = map[schema.GroupKind]bool{
	state.AffinityClass: true, state.AffinityExemption: true, state.Tenant: true, state.Namespace: true,
	lineage.HelmRelease: true, ApplicationDefinition: true,
}

// Errors of a Stream.
var (
	// ErrHeld says that a verdict rests on objects of any kind, so that all must be held at once.
	ErrHeld = errors.New("an object has owners, or takes values from others")
	// errUnforeseen ends a check whose first verdicts may be wrong.
	errUnforeseen = errors.New("it counts for what stands before it, and was not found ahead; write its kind as in: kind: Namespace")
)

// Stream judges objects as they are read, and holds none of them: what counts for others was
// read ahead.
type Stream struct {
	*checker
	ahead []manifest.Document // in their order; completed are the same as the server would have them
	found []manifest.Document
	files *files.Loader // for findings, at their places
	next  int
	other []files.LocatedFinding
}

// Teller is told of results in their order.
type Teller interface {
	Tell(results []Result) error
	Told() int // how many cannot be taken back
}

// judged is what is left of an object.
type judged struct {
	Item
	results []Result
}

// NewStream reads ahead in the files. The error is ErrHeld, or of what Run would say better.
func (in *Input) NewStream(ctx context.Context, source files.Source, paths []string) (*Stream, error) {
	names := map[string]bool{}
	for kind := range telling {
		names[kind.Kind] = true
	}
	found, err := source.Ahead(paths, names)
	if err != nil {
		return nil, err
	}
	s := &Stream{}
	for i := range found {
		if kind := found[i].Object.GroupKind; !telling[kind] {
			continue
		}
		if len(found[i].Object.Owners) > 0 || bytes.Contains(found[i].JSON, []byte(`"valuesFrom"`)) {
			return nil, ErrHeld
		}
		s.ahead = append(s.ahead, found[i])
	}
	with := *in
	with.Context = append(in.allDocuments(), s.ahead...)
	known := with.allDocuments()
	if s.checker, _, err = with.newChecker(ctx, known); err != nil {
		return nil, err
	}
	s.found = known[len(in.Context):]
	_, s.files, err = in.loadState(in.allDocuments())
	return s, err
}

// Run judges what the files hold. The error is ErrHeld where that has to be done by all of them
// at once; what was told holds.
func (s *Stream) Run(ctx context.Context, source files.Source, paths []string, to Teller) (*Report, error) {
	work := files.Work[judged]{
		Reduce: func(d *manifest.Document) (judged, error) { return s.reduce(ctx, d) },
		Number: (*judged).number,
	}
	report := newReport(nil)
	err := files.Visit(source, paths, work, func(made []judged) error {
		for i := range made {
			if err := s.take(ctx, &made[i]); err != nil {
				return err
			}
			for n := range made[i].results {
				report.Summary.Count(made[i].results[n].Verdict)
			}
			if err := to.Tell(made[i].results); err != nil {
				return err
			}
		}
		return nil
	})
	if err == nil && s.next < len(s.ahead) {
		err = errUnforeseen
	}
	if errors.Is(err, errUnforeseen) && to.Told() == 0 {
		err = ErrHeld
	}
	if err != nil {
		return nil, err
	}
	report.addWarnings(append(s.files.Findings, s.other...))
	return report, nil
}

func (j *judged) number(before int) {
	j.Number(before)
	for i := range j.results {
		j.results[i].Source.Document += before
	}
}

// reduce judges an object at once, but for those that were read ahead.
func (s *Stream) reduce(ctx context.Context, document *manifest.Document) (judged, error) {
	item, err := s.kinds.Item(document)
	if err != nil || telling[document.Object.GroupKind] {
		return judged{Item: item}, err
	}
	if len(document.Object.Owners) > 0 {
		return judged{}, ErrHeld
	}
	results, err := s.evaluate(ctx, &item)
	item.requests = nil
	return judged{item, results}, err
}

// take holds what was read against what was read ahead, and judges it as the server would have it.
func (s *Stream) take(ctx context.Context, made *judged) (err error) {
	s.other = append(s.other, made.findings...)
	document := &made.document
	if document.JSON == nil {
		return nil
	}
	if err := s.files.Add(document); err != nil || !telling[document.Object.GroupKind] {
		return err
	}
	if s.next == len(s.ahead) || !bytes.Equal(s.ahead[s.next].JSON, document.JSON) {
		return errorAt(document, errUnforeseen)
	}
	document.JSON, document.Object = s.found[s.next].JSON, s.found[s.next].Object
	s.next++
	made.results, err = s.evaluate(ctx, &made.Item)
	return err
}
