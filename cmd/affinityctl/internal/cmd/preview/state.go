package preview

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
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// previewState holds the cluster objects that a preview runs against.
type previewState struct {
	*state.State
	existing          *existingObjects
	coverage          *source.Coverage // tracks what a snapshot lacks; nil for a live cluster
	namespace         string           // default namespace for manifests
	skippedDaemonPods int              // Pods that the DaemonSet controller would not create
	unevaluated       []string         // objects in the manifests whose Pod specs are unknown
}

func (w *previewState) notes() []string {
	var notes []string
	if len(w.unevaluated) > 0 {
		notes = append(notes, "not evaluated, because their Pod specs are unknown: "+output.Some(w.unevaluated, audit.Shown))
	}
	if w.skippedDaemonPods > 0 {
		notes = append(notes, fmt.Sprintf("skipped DaemonSet Pods for %d node(s) that their selector, affinity or tolerations exclude", w.skippedDaemonPods))
	}
	if w.coverage == nil {
		return notes
	}
	return append(notes, w.coverage.Notes(w.State)...)
}

// loadState reads the cluster or snapshot, and determines the default namespace.
func loadState(ctx context.Context, src *source.Source, existing *existingObjects) (w *previewState, err error) {
	w = &previewState{existing: existing, namespace: cmp.Or(*src.Namespace, metav1.NamespaceDefault)}
	options := state.Options{Observe: state.Observer{Object: existing.observe}}
	if len(src.Files) > 0 {
		w.coverage = source.NewCoverage()
		options.Whole = source.CoverageKinds()
		options.Observe.Object = func(kind schema.GroupKind, object client.Object) {
			w.coverage.Observe(kind, object)
			existing.observe(kind, object)
		}
	} else if cluster, err := src.Connect(); err == nil {
		w.namespace = cluster.Namespace
	}
	existing.namespace = w.namespace
	if w.State, err = src.Load(ctx, options, state.Placing()...); err != nil {
		return nil, err
	}
	if w.coverage != nil && w.Placement().Nodes() == 0 {
		return nil, errors.New("the snapshot has no Nodes, so there is nowhere to schedule Pods")
	}
	if w.coverage != nil && existing.pending && w.Held(state.Pod) == 0 {
		return nil, errors.New("the snapshot has no Pods, which --pending needs")
	}
	return w, nil
}

// requests reads the manifests and returns one placement request per Pod or Machine.
func (o *Options) requests(src *source.Source, w *previewState, overrides *priorityOverrides) ([]*placement.Request, error) {
	copies := placement.Copies{Nodes: w.Placement().NodeNames(), Replicas: o.Replicas}
	if o.Replicas != nil && *o.Replicas < 0 {
		return nil, fmt.Errorf("--replicas %d must not be negative", *o.Replicas)
	}
	var all []*placement.Request
	pods := false
	err := src.FileReader(w.namespace).Each(o.Manifests, func(d *manifest.Document) error {
		findings, err := files.Inspect(d, o.Strict)
		if err == nil {
			err = source.PrintWarnings(src.Stderr, findings)
		}
		if err != nil {
			return err
		}
		if err := w.addStorage(d); err != nil {
			return err
		}
		copies.Most = maxPods(o.MaxEvaluations, len(copies.Nodes), d.JSON)
		found, ok, err := placementRequests(d, copies)
		if ok {
			err = copies.Bound(len(all) + len(found))
		} else if err == nil && check.MakesPods(d) {
			w.unevaluated = append(w.unevaluated, d.Object.String())
		}
		if err != nil || !ok {
			return err
		}
		pods = true
		all = append(all, overrides.apply(d.Object.Kind, d.Object.Name, found)...)
		if w.coverage != nil {
			w.coverage.AddWorkload(d.Object.GroupKind, d.Object.Namespace, d.JSON)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if !pods {
		return nil, errors.New("nothing to preview: the files contain no Pod, workload or Machine")
	}
	return w.dropSkippedDaemonPods(all), overrides.checkAllUsed()
}

// addStorage adds a storage object from the manifests to the snapshot, as if it were created with
// the Pods.
func (w *previewState) addStorage(d *manifest.Document) error {
	if !slices.Contains(state.Storage(w.Options()), d.Object.GroupKind) {
		return nil
	}
	object, _, err := state.Lookup(d.Object.GroupKind).Decode(d.JSON, d.Object.Namespace)
	if err == nil {
		w.Placement().Expect(object)
	}
	return err
}

// dropSkippedDaemonPods removes and counts the Pods that the DaemonSet controller would not create.
// If that would remove every Pod it keeps them all, so that the report shows why.
func (w *previewState) dropSkippedDaemonPods(all []*placement.Request) []*placement.Request {
	var kept []*placement.Request
	for _, r := range all {
		if w.Placement().Expected(r) {
			kept = append(kept, r)
		}
	}
	if len(kept) == 0 {
		return all
	}
	w.skippedDaemonPods = len(all) - len(kept)
	return kept
}
