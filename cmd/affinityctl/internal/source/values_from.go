package source

import (
	"context"
	"fmt"
	"slices"

	"github.com/go-json-experiment/json"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// ValuesFromResolver reads a HelmRelease's class from the ConfigMaps and Secrets in its
// spec.valuesFrom. It handles only releases that the server has not labelled with their class yet. Pass Observe to a
// State while that loads the releases, and call Resolve afterwards.
type ValuesFromResolver struct {
	Cluster        *Cluster
	AssumeGoverned []string // namespaces to treat as governed
	releases       []*unstructured.Unstructured
	cache          map[string][]byte // values by reference; releases in a namespace often share them
}

// Observe records the HelmReleases that have valuesFrom and no class. It is a state.Observer.
func (r *ValuesFromResolver) Observe(kind schema.GroupKind, object client.Object) {
	release, ok := object.(*unstructured.Unstructured)
	if !ok || kind != state.HelmRelease {
		return
	}

	from, _, _ := unstructured.NestedFieldNoCopy(release.Object, "spec", "valuesFrom")
	if from != nil && release.GetLabels()[policy.ClassLabel] == "" {
		r.releases = append(r.releases, release)
	}
}

// Resolve reads the valuesFrom references of the observed releases in a namespace, or in all if it
// is "". It stores the class that admission would find in the State's copy of each release. A
// reference that cannot be read is recorded as unread in the State.
func (r *ValuesFromResolver) Resolve(ctx context.Context, st *state.State, namespace string) error {
	options := r.Cluster.ServerOptions()
	options.Values = r
	reviewer := review.New(nil, nil, options) // only ClassFromValues is called, which needs no owners and no policy

	for _, release := range r.releases {
		isSelected := namespace == "" || release.GetNamespace() == namespace
		if !isSelected || !r.needsClass(st, release) {
			continue
		}

		text, err := release.MarshalJSON()
		if err != nil {
			return err
		}
		request := &review.ReleaseRequest{Namespace: release.GetNamespace(), Object: &review.HelmRelease{}}
		if err := json.Unmarshal(text, request.Object); err != nil {
			continue // Flux would reject this release
		}

		// ClassFromValues returns the class that the sources in valuesFrom name. It reads them through r.Values.
		class, err := reviewer.ClassFromValues(ctx, request)
		if err != nil {
			// The kind ConfigMap stands for every source in valuesFrom, including a Secret.
			st.MarkUnread(scan.ConfigMap, namespace, fmt.Errorf("HelmRelease %s: %w", client.ObjectKeyFromObject(release), err))
			continue
		}
		if class == "" {
			continue
		}

		updated := release.DeepCopy()
		if err := unstructured.SetNestedField(updated.Object, class, "spec", "values", "affinityClass"); err != nil {
			continue // spec.values is not an object
		}
		if err := st.Set(state.HelmRelease, updated); err != nil {
			return err
		}
	}
	return nil
}

// needsClass reports whether a class from valuesFrom would apply to a release: the release is in a
// governed namespace, has no class, and inherits none from a parent release.
func (r *ValuesFromResolver) needsClass(st *state.State, release *unstructured.Unstructured) bool {
	known, ok := st.Releases().Release(release.GetNamespace(), release.GetName())
	if !ok || known.Release.Remote || known.Release.Terminating || policy.OfRelease(known).Class != "" {
		return false
	}

	settings, _ := st.Policy().Namespace(known.Namespace)
	isGoverned := settings.Mode != ""
	if !isGoverned && !slices.Contains(r.AssumeGoverned, known.Namespace) {
		return false
	}

	// A release that another release's chart deploys has the Flux labels of that parent. The release of a Cozystack
	// application does not inherit a class that way.
	name, isChild := lineage.FluxRelease(known)
	parent, found := st.Releases().Release(name.Namespace, name.Name)
	inheritsClass := isChild && !lineage.IsApplication(known) && found && policy.OfRelease(parent).Class != ""
	return !inheritsClass
}

// Values returns the values that a reference points to. It caches each successful read.
func (r *ValuesFromResolver) Values(ctx context.Context, namespace string, from review.ValuesReference) ([]byte, error) {
	key := fmt.Sprint(from.Kind, " ", namespace, "/", from.Name, " ", from.Key())
	if text, ok := r.cache[key]; ok {
		return text, nil
	}

	text, found, err := feed.ReadValuesKey(ctx, r.Cluster.Reader, from.Kind, client.ObjectKey{Namespace: namespace, Name: from.Name}, from.Key())
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, review.ErrNoValues
	}

	if r.cache == nil {
		r.cache = map[string][]byte{}
	}
	r.cache[key] = text
	return text, nil
}
