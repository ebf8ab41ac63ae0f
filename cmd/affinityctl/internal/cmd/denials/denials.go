package denials

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/json"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// This file runs "affinityctl denials", which reads recent denials and warnings from Events.

// Options select what is reported. The source selects the namespace.
type Options struct {
	// Evaluate evaluates the objects of the Events again, to separate current problems from resolved
	// ones. Otherwise every state is unknown.
	Evaluate bool
}

// Run lists recent denials and warnings from the Events that the server recorded.
func Run(ctx context.Context, src *source.Source, o Options) (*Report, error) {
	if err := files.CheckStdinOnce(src.Files...); err != nil {
		return nil, err
	}
	found := &Report{Namespace: *src.Namespace, Denials: []Denial{}, at: map[[3]string]int{}, named: map[[4]string]bool{}}
	var stdin bytes.Buffer // the evaluation reads the files again
	src.Stdin = io.TeeReader(src.Stdin, &stdin)
	var err error
	if len(src.Files) > 0 {
		err = readEvents(src, found)
	} else {
		err = listEvents(ctx, src, found)
	}
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(found.Denials, func(a, b Denial) int { return cmp.Compare(b.Last, a.Last) })
	if o.Evaluate && len(found.Denials) > 0 {
		src.Stdin, src.Stderr = &stdin, io.Discard // the first read has printed the notes about skipped files
		if err := found.setStates(ctx, src); err != nil {
			found.StateError = err.Error()
		}
	}
	return found, nil
}

// EventSource is the source component of the admission server's Events.
const EventSource = "affinity-webhook"

// These limits bound memory use. Anyone who can create Events can use the server's name as the
// source, and put 1.5 MiB into each.
const (
	eventPageSize = 50
	maxTextLength = 1 << 10 // the same limit as for the server's messages
)

func listEvents(ctx context.Context, src *source.Source, found *Report) error {
	cluster, err := src.Connect()
	if err == nil && *src.Namespace != "" {
		err = cluster.CheckNamespace(ctx)
	}
	if err != nil {
		return err
	}
	err = cluster.Each(ctx, &corev1.EventList{}, func(object client.Object) error {
		if event, ok := object.(*corev1.Event); ok {
			found.add(event)
		}
		return nil
	}, client.InNamespace(*src.Namespace), client.MatchingFields{"source": EventSource}, client.Limit(eventPageSize))
	switch {
	case apierrors.IsForbidden(err) && *src.Namespace == "":
		return exit.Unavailable(fmt.Errorf("list events: %w; select your namespace with -n", err))
	case err != nil:
		return exit.Unavailable(fmt.Errorf("list events: %w", err))
	}
	return nil
}

// EventKind is the kind of core Events.
var EventKind = schema.GroupKind{Kind: "Event"}

func readEvents(src *source.Source, found *Report) error {
	found.Notes = []string{"the files contain no Events, so recent denials are unknown"}
	read := func(kind schema.GroupKind, d *manifest.Document) error {
		if kind != EventKind {
			return nil
		}
		if found.Notes = nil; d == nil || *src.Namespace != "" && d.Object.Namespace != *src.Namespace {
			return nil
		}
		event := &corev1.Event{}
		if err := json.UnmarshalCaseSensitivePreserveInts(d.JSON, event); err != nil {
			return err
		}
		found.add(event)
		return nil
	}
	return src.VisitFiles(func(d *manifest.Document) error { return read(d.Object.GroupKind, d) }, func(all []*feed.CachedObject) error {
		return source.VisitAll(all, func(cached *feed.CachedObject) error {
			document, _ := cached.Reduced.(*manifest.Document)
			return read(cached.Kind, document)
		})
	})
}
