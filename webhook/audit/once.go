package audit

import (
	"context"
	"errors"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/lineage/cluster"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Once begins reviews that read each object at most once in the life of the program:
// an audit is of one time, and its denials rest on what was read since it began, so a
// second read would only be slower. The server, which remembers from before, reads
// again instead.
func Once(reader *cluster.Reader, listed *Owners) review.Begin {
	known, err := lru.New[lineage.Ref, answer](mostAnswers)
	if err != nil {
		panic(err) // the size is positive: cannot happen
	}
	return func(namespace string) review.Reads { return once{reader.Begin(namespace), listed, known} }
}

type once struct {
	reads  *cluster.Reads
	listed *Owners
	known  *lru.Cache[lineage.Ref, answer]
}

func (o once) Live() lineage.Getter { return o }

// Get remembers what memory does not: releases that were not listed, and what is not
// there. What is there is remembered by the reader itself, within its bounds.
func (o once) Get(ctx context.Context, ref lineage.Ref) (*lineage.Object, error) {
	if found, ok := o.listed.Owner(ref); ok {
		return found, nil
	}
	if found, ok := o.known.Get(ref); ok {
		return found.object, found.err
	}
	object, err := o.reads.Get(ctx, ref)
	lasting := errors.Is(err, lineage.ErrNotFound) || errors.Is(err, lineage.ErrForbidden) || errors.Is(err, lineage.ErrNoKind)
	if lasting || err == nil && ref.UID == "" {
		o.known.Add(ref, answer{object, err})
	}
	return object, err
}

type answer struct {
	object *lineage.Object
	err    error
}

// mostAnswers are kept: who writes labels could have them grow.
const mostAnswers = 16384
