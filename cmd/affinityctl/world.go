package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/preview"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// world is what is there, of files or of a cluster.
type world struct {
	*state.State
	existing  *residents
	seen      *preview.Seen // nil of a cluster, which keeps nothing back
	namespace string        // of objects that name none
	spared    int           // Pods that no controller would make
	unlooked  []string      // objects of the files whose Pods are not known
}

func (w *world) notes() []string {
	var notes []string
	if len(w.unlooked) > 0 {
		notes = append(notes, "not looked at, since it is not known what their Pods ask for: "+output.Some(w.unlooked, audit.Shown))
	}
	if w.spared > 0 {
		notes = append(notes, fmt.Sprintf("no Pod of a DaemonSet for %d node(s) that its selector, affinity or tolerations leave out", w.spared))
	}
	if w.seen == nil {
		return notes
	}
	return append(notes, w.seen.Missing(w.State)...)
}

// loadWorld reads it, and settles the namespace of objects that name none.
func loadWorld(ctx context.Context, src *source, existing *residents) (w *world, err error) {
	w = &world{existing: existing, namespace: cmp.Or(*src.Namespace, metav1.NamespaceDefault)}
	options := state.Options{Observe: state.Observer{Object: existing.see}}
	if len(src.files) > 0 {
		w.seen = preview.NewSeen()
		options.Whole = preview.Whole()
		options.Observe.Object = func(kind schema.GroupKind, object client.Object) {
			w.seen.Object(kind, object)
			existing.see(kind, object)
		}
	} else if cluster, err := src.connect(); err == nil {
		w.namespace = cluster.namespace
	}
	existing.namespace = w.namespace
	if w.State, err = src.state(ctx, options, state.Placing()...); err != nil {
		return nil, err
	}
	if w.seen != nil && w.Placement().Nodes() == 0 {
		return nil, errors.New("the snapshot has no Nodes, so it cannot tell where a Pod could land")
	}
	if w.seen != nil && existing.pending && w.Held(state.Pod) == 0 {
		return nil, errors.New("the snapshot has no Pods, so it cannot tell which of them wait for a node")
	}
	return w, nil
}

// requests makes the Pods that the files ask for.
func (o *previewOptions) requests(src *source, w *world, asked *whatIf) ([]*placement.Request, error) {
	copies := placement.Copies{Nodes: w.Placement().NodeNames(), Replicas: o.replicas}
	if o.replicas != nil && *o.replicas < 0 {
		return nil, fmt.Errorf("--replicas %d is less than 0", *o.replicas)
	}
	var all []*placement.Request
	pods := false
	err := src.text(w.namespace).Each(o.wanted, func(d *manifest.Document) error {
		findings, err := feed.Inspect(d, o.strict)
		if err == nil {
			err = warn(src.stderr, findings)
		}
		if err != nil {
			return err
		}
		if err := w.expect(d); err != nil {
			return err
		}
		copies.Most = mostPods(o.maxEvaluations, len(copies.Nodes), d.JSON)
		found, ok, err := placed(d, copies)
		if ok {
			err = copies.Bound(len(all) + len(found))
		} else if err == nil && check.MakesPods(d) {
			w.unlooked = append(w.unlooked, d.Object.String())
		}
		if err != nil || !ok {
			return err
		}
		pods = true
		all = append(all, asked.apply(d.Object.Kind, d.Object.Name, found)...)
		if w.seen != nil {
			w.seen.AskedText(d.Object.GroupKind, d.Object.Namespace, d.JSON)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if !pods {
		return nil, errors.New("nothing to place: no Pod, workload or Machine in the files")
	}
	return w.expected(all), asked.unused()
}

// expect takes an object of storage that is to be made with the Pods for made.
func (w *world) expect(d *manifest.Document) error {
	if !slices.Contains(state.Storage(w.Options()), d.Object.GroupKind) {
		return nil
	}
	object, _, err := state.Lookup(d.Object.GroupKind).Decode(d.JSON, d.Object.Namespace)
	if err == nil {
		w.Placement().Expect(object)
	}
	return err
}

// expected leaves out the Pods that a DaemonSet's controller makes none of, and
// notes how many, unless that is all of them: then the reasons are the answer.
func (w *world) expected(all []*placement.Request) []*placement.Request {
	var kept []*placement.Request
	for _, r := range all {
		if w.Placement().Expected(r) {
			kept = append(kept, r)
		}
	}
	if len(kept) == 0 {
		return all
	}
	w.spared = len(all) - len(kept)
	return kept
}
