package lineage

import (
	"context"
	"errors"
	"slices"
)

// errIncompleteObject guards against a faulty Getter. A HelmRelease without its Release fields
// must not be mistaken for one that deploys to this cluster.
var errIncompleteObject = errors.New("the reader returned neither a whole object nor an error")

// readOnce calls the Getter once for each distinct reference. It returns over, without reading,
// if the read would exceed maxHops or maxReads.
func (w *walk) readOnce(ctx context.Context, ref *Ref) (read *readResult, over bool) {
	if len(w.path) > maxHops {
		return nil, true
	}
	for i := range w.reads {
		if w.reads[i].ref == *ref {
			return &w.reads[i], false
		}
	}
	if len(w.reads) == maxReads {
		return nil, true
	}
	object, err := w.get.Get(ctx, *ref)
	if err == nil && (object == nil || object.GroupKind == HelmRelease && object.Release == nil) {
		err = errIncompleteObject
	}
	w.reads = append(w.reads, readResult{ref: *ref, object: object, err: err})
	return &w.reads[len(w.reads)-1], false
}

// chain returns a copy of the current path, because an outcome outlives the pooled walk.
func (w *walk) chain() []Hop { return slices.Clone(w.path) }

func (w *walk) broken(hop *Hop, why BrokenWhy) Outcome {
	return Broken{Hop: *hop, Chain: w.chain(), Why: why}
}

func (w *walk) unknown(hop *Hop, err error) Outcome {
	lasting := errors.Is(err, ErrForbidden) || errors.Is(err, ErrNoKind)
	return Unknown{Hop: *hop, Chain: w.chain(), Lasting: lasting, Err: err}
}

// reuseOutcome returns the outcome that another branch found for the same object, with the start
// of each chain replaced by the current path.
func (w *walk) reuseOutcome(seen *visited, hop *Hop) Outcome {
	move := func(chain []Hop) []Hop {
		moved := append(w.chain(), *hop)
		return append(moved, chain[seen.depth+1:]...)
	}
	var longest []Hop
	outcome := seen.outcome
	switch o := outcome.(type) {
	case Resolved:
		o.Chain = move(o.Chain)
		outcome, longest = o, o.Chain
	case Unmanaged:
		o.Chain = move(o.Chain)
		outcome, longest = o, o.Chain
	case Broken:
		o.Chain = move(o.Chain)
		outcome = o
	case Unknown:
		o.Chain = move(o.Chain)
		outcome = o
	case Ambiguous:
		o.Branches = slices.Clone(o.Branches)
		for i := range o.Branches {
			o.Branches[i].Chain = move(o.Branches[i].Chain)
			if len(o.Branches[i].Chain) > len(longest) {
				longest = o.Branches[i].Chain
			}
		}
		outcome = o
	}
	if len(longest) > maxHops+1 {
		return w.broken(hop, BrokenBound)
	}
	return outcome
}
