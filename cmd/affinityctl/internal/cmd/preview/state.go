package preview

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// previewState holds the cluster objects that a preview runs against.
type previewState struct {
	*state.State
	model             *source.PodModel // nil for pending Pods, which have passed admission
	cluster           *source.Cluster  // nil for a snapshot
	workloads         map[workloadList][]*manifest.Document
	unlisted          []string                            // why workloads could not be listed
	partial           bool                                // some Pods of the named object may be missing
	pods              []*manifest.Document                // the Pods of a snapshot in the namespace, if an object is named
	documents         []*manifest.Document                // the objects that are previewed
	workloadOf        map[*placement.Request]audit.Object // the document that each request comes from
	existing          *existingObjects
	samples           podSamples
	coverage          *source.Coverage // tracks what a snapshot lacks; nil for a live cluster
	namespace         string           // default namespace for manifests
	skippedDaemonPods int              // Pods that the DaemonSet controller would not create
	unknownKinds      []string         // other custom kinds in the manifests
	idle              []string         // workloads that want no Pods
	unevaluated       []string         // objects in the manifests whose Pod specs are unknown
}

func (w *previewState) notes() []string {
	var notes []string
	if len(w.unevaluated) > 0 {
		notes = append(notes, "not evaluated, because their Pod specs are unknown: "+output.Some(w.unevaluated, audit.Shown))
	}
	if len(w.unknownKinds) > 0 {
		notes = append(notes, "skipped objects of unknown kinds, whose Pods, if any, were not previewed: "+output.Some(w.unknownKinds, audit.Shown))
	}
	if len(w.idle) > 0 {
		notes = append(notes, "not evaluated, because they are scaled to zero (try --replicas 1): "+output.Some(w.idle, audit.Shown))
	}
	if w.skippedDaemonPods > 0 {
		notes = append(notes, fmt.Sprintf("skipped DaemonSet Pods for %d node(s) that their selector, affinity or tolerations exclude", w.skippedDaemonPods))
	}
	if w.model != nil {
		notes = append(notes, w.model.Notes()...)
	}
	return slices.Concat(notes, w.unlisted, w.coverage.Notes(w.State))
}

// loadState reads the cluster or snapshot, and determines the default namespace.
func loadState(ctx context.Context, src *source.Source, existing *existingObjects, named bool) (w *previewState, err error) {
	w = &previewState{existing: existing, samples: podSamples{}, namespace: cmp.Or(*src.Namespace, metav1.NamespaceDefault), workloads: map[workloadList][]*manifest.Document{}}
	options := state.Options{Whole: []schema.GroupKind{state.NodePool, state.Namespace, state.ResourceQuota}}
	options.Observe.Object = func(kind schema.GroupKind, object client.Object) {
		w.coverage.Observe(kind, object)
		w.samples.observe(object)
		existing.observe(kind, object)
	}
	if len(src.Files) > 0 {
		w.coverage = source.NewCoverage()
		options.Whole = append(options.Whole, source.CoverageKinds()...)
	} else if cluster, err := src.Connect(); err == nil {
		w.cluster, w.namespace = cluster, cluster.Namespace
	}
	existing.namespace = w.namespace
	src = src.WithObserver(func(d *manifest.Document) {
		if named && d.Object.GroupKind == state.Pod && d.Object.Namespace == w.namespace {
			w.pods = append(w.pods, new(*d))
		}
	})
	if named && src.Cache.Mirror != nil { // the observer is not called for cached files
		if w.pods, err = cachedPods(src.Cache.Mirror, w.namespace); err != nil {
			return nil, err
		}
	}
	src, owners := src.CollectOwners()
	kinds := append(state.Placing(), state.NodePool)
	if w.coverage != nil {
		kinds = append(kinds, state.HelmRelease) // from a cluster, releases are read when they are needed
	}
	if w.State, err = src.LoadPartial(ctx, options, kinds...); err == nil && w.coverage == nil {
		err = source.RequireKinds(w.State, "", state.Placing()...)
	}
	if err != nil {
		return nil, err
	}
	if !existing.pending {
		w.model = src.NewPodModel(ctx, w.State)
		w.model.Owners = owners
	}
	if w.coverage != nil && w.Placement().Nodes() == 0 {
		return nil, errors.New("the snapshot has no Nodes, so there is nowhere to schedule Pods")
	}
	if w.coverage != nil && existing.pending && w.Held(state.Pod) == 0 {
		return nil, errors.New("the snapshot has no Pods, which --pending needs")
	}
	return w, nil
}

// requests returns one placement request per Pod or Machine of the manifests or the named workload.
func (o *Options) requests(ctx context.Context, src *source.Source, w *previewState, overrides *priorityOverrides) ([]*placement.Request, error) {
	copies := placement.Copies{Nodes: w.Placement().NodeNames(), Replicas: o.Replicas}
	if o.Replicas != nil && *o.Replicas < 0 {
		return nil, fmt.Errorf("--replicas %d must not be negative", *o.Replicas)
	}
	documents, err := o.readDocuments(ctx, src, w)
	if err != nil {
		return nil, err
	}
	if o.Replicas != nil && o.Object != nil && (len(documents) > 1 || documents[0].Object.GroupKind == state.Pod) {
		return nil, fmt.Errorf("--replicas requires -f or a workload: %s is neither", o.Object)
	}
	w.documents = documents
	w.workloadOf = map[*placement.Request]audit.Object{}

	var all []*placement.Request
	pods := false
	for _, d := range documents {
		copies.Most, copies.Update = maxPods(o.MaxEvaluations, len(copies.Nodes), d.JSON), w.update(ctx, d)
		if o.Replicas == nil {
			copies.Replicas = w.storedReplicas(ctx, d)
		}
		found, ok, err := placementRequests(w.model, d, w.findSample(ctx, d, copies.Update), copies, w.existing.podUIDs.Has(d.Object.UID))
		if ok {
			err = cmp.Or(checkNamespace(d), copies.Bound(len(all)+len(found)))
		} else if err == nil {
			w.recordSkipped(d)
		}
		if ok && len(found) == 0 && o.Replicas == nil {
			w.idle = append(w.idle, d.Object.String())
		}
		if err != nil && o.Object == nil {
			err = &manifest.Error{File: d.File, Index: d.Index, Line: d.Line, Err: err}
		}
		if err != nil {
			return nil, err
		}
		if !ok {
			continue
		}
		pods = true
		for _, request := range overrides.apply(d.Object.Kind, d.Object.Name, found) {
			all = append(all, request)
			w.workloadOf[request] = audit.ObjectOf(d)
		}
		if w.coverage != nil {
			w.coverage.AddWorkload(d.Object.GroupKind, d.Object.Namespace, d.JSON)
		}
	}
	if !pods && len(w.unevaluated) > 0 {
		return nil, fmt.Errorf("nothing to preview: the Pod specs of %s are unknown; preview a Pod or a built-in workload instead", output.Some(w.unevaluated, audit.Shown))
	}
	if !pods {
		return nil, errors.New("nothing to preview: the files contain no Pod, workload or Machine")
	}
	return w.dropSkippedDaemonPods(all), overrides.checkAllUsed()
}

// checkNamespace rejects a namespace that cannot exist, such as an unsubstituted variable. The quotas
// and the policy of the real one would be missed.
func checkNamespace(d *manifest.Document) error {
	if name := d.Object.Namespace; name != "" && len(validation.IsDNS1123Label(name)) > 0 {
		return fmt.Errorf("metadata.namespace: %q is not a valid namespace name", name)
	}
	return nil
}

// recordSkipped records an object without a Pod template, if it may create Pods.
func (w *previewState) recordSkipped(d *manifest.Document) {
	kind := d.Object.GroupKind
	switch {
	case check.MakesPods(d):
		w.unevaluated = append(w.unevaluated, d.Object.String())
	case state.Lookup(kind) != nil, strings.HasSuffix(kind.Group, ".k8s.io"), len(scheme.Scheme.VersionsForGroupKind(kind)) > 0:
	case scheme.Scheme.IsGroupRegistered(kind.Group): // probably a misspelled workload
		w.unevaluated = append(w.unevaluated, d.Object.String())
	case !slices.Contains(w.unknownKinds, kind.String()):
		w.unknownKinds = append(w.unknownKinds, kind.String())
	}
}

// readDocuments returns the named workload, or the objects of the manifests. Those that affect the
// placement of the others are applied to the state first, wherever they are in the files.
func (o *Options) readDocuments(ctx context.Context, src *source.Source, w *previewState) (documents []*manifest.Document, err error) {
	if o.Object != nil {
		return w.findNamed(ctx, *o.Object)
	}
	err = src.ManifestReader(w.namespace).Each(o.Manifests, func(d *manifest.Document) error {
		findings, err := files.Inspect(d, o.Strict)
		if err == nil {
			err = source.PrintWarnings(src.Stderr, findings)
		}
		if err == nil {
			err = w.apply(d)
		}
		documents = append(documents, new(*d))
		return err
	})
	return documents, err
}

// apply adds an object from the manifests to the state, if it affects the placement of Pods.
func (w *previewState) apply(d *manifest.Document) error {
	kind := d.Object.GroupKind
	storage := slices.Contains(state.Storage(w.Options()), kind)
	if !storage && !slices.Contains(append(state.Admission(), state.Namespace, state.AffinityClass, state.AffinityExemption, state.ResourceQuota), kind) {
		return nil
	}
	object, _, err := state.Lookup(kind).Decode(d.JSON, d.Object.Namespace)
	switch {
	case err != nil:
		return err
	case storage: // a stored object has a status that the manifest lacks, so it is kept
		w.Placement().Expect(object)
		return nil
	}
	if stored, ok := state.Object[*corev1.Namespace](w.State, kind, client.ObjectKey{Name: object.GetName()}); ok { // applying keeps what others have set
		object.SetLabels(labels.Merge(stored.Labels, object.GetLabels()))
		object.SetAnnotations(labels.Merge(stored.Annotations, object.GetAnnotations()))
	}
	if quota, ok := object.(*corev1.ResourceQuota); ok {
		quota.Status.Hard = nil // the new spec counts
		if stored, ok := state.Object[*corev1.ResourceQuota](w.State, kind, client.ObjectKeyFromObject(quota)); ok {
			quota.Status.Used = stored.Status.Used
		}
	}
	return w.model.Apply(kind, object)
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

// cachedPods returns the Pods of a namespace from a snapshot that the web UI has cached.
func cachedPods(cache *feed.ObjectCache, namespace string) (pods []*manifest.Document, err error) {
	for _, cached := range cache.Files() {
		if cached.Kind != state.Pod || cached.Object == nil || cached.Object.GetNamespace() != namespace {
			continue
		}
		text, err := json.Marshal(cached.Object)
		if err != nil {
			return nil, err
		}
		pod, err := manifest.Served("pod/"+cached.Object.GetName(), state.Pod.WithVersion("v1"), text)
		if err != nil {
			return nil, err
		}
		pods = append(pods, pod)
	}
	return pods, nil
}
