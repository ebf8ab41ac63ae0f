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
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// ValuesFromResolver are the releases that take values from elsewhere, where their class may be named.
type ValuesFromResolver struct {
	Cluster        *Cluster
	AssumeGoverned []string // namespaces whose releases count though they are not governed
	releases       []*unstructured.Unstructured
	cache          map[string][]byte // texts of values: releases of a namespace often share one
}

// Observe records the HelmReleases that have valuesFrom and no class. It is a state.Observer.
func (t *ValuesFromResolver) Observe(kind schema.GroupKind, object client.Object) {
	release, ok := object.(*unstructured.Unstructured)
	if !ok || kind != state.HelmRelease {
		return
	}
	if from, _, _ := unstructured.NestedFieldNoCopy(release.Object, "spec", "valuesFrom"); from != nil && release.GetLabels()[policy.ClassLabel] == "" {
		t.releases = append(t.releases, release)
	}
}

// Resolve has each release without a class stand for the one that admission will find in what it
// takes values from. What cannot be read is unread in the State.
func (t *ValuesFromResolver) Resolve(ctx context.Context, read *state.State, namespace string) error {
	reviewer := review.New(nil, nil, review.Options{Values: t})
	for _, release := range t.releases {
		if !t.needsClass(read, release) {
			continue
		}
		text, err := release.MarshalJSON()
		if err != nil {
			return err
		}
		asked := &review.ReleaseRequest{Namespace: release.GetNamespace(), Object: &review.HelmRelease{}}
		if err := json.Unmarshal(text, asked.Object); err != nil {
			continue // no release that Flux would take
		}
		class, err := reviewer.Taken(ctx, asked)
		if err != nil {
			read.SetUnread(audit.ConfigMap, namespace, fmt.Errorf("HelmRelease %s: %w", client.ObjectKeyFromObject(release), err))
			continue
		}
		named := release.DeepCopy()
		if class == "" || unstructured.SetNestedField(named.Object, class, "spec", "values", "affinityClass") != nil {
			continue
		}
		if err := read.Set(state.HelmRelease, named); err != nil {
			return err
		}
	}
	return nil
}

// needsClass says whether a release would be given a class that is named elsewhere: it has none, and
// none of what it is a part of.
func (t *ValuesFromResolver) needsClass(read *state.State, release *unstructured.Unstructured) bool {
	known, ok := read.Releases().Release(release.GetNamespace(), release.GetName())
	if !ok || known.Release.Remote || known.Release.Terminating || policy.OfRelease(known).Class != "" {
		return false
	}
	if governed, _ := read.Policy().Namespace(known.Namespace); governed.Mode == "" && !slices.Contains(t.AssumeGoverned, known.Namespace) {
		return false
	}
	name, part := lineage.FluxRelease(known)
	parent, found := read.Releases().Release(name.Namespace, name.Name)
	return !part || lineage.IsApplication(known) || !found || policy.OfRelease(parent).Class == ""
}

// Values reads each text once.
func (t *ValuesFromResolver) Values(ctx context.Context, namespace string, from review.ValuesReference) ([]byte, error) {
	key := fmt.Sprint(from.Kind, " ", namespace, "/", from.Name, " ", from.Key())
	if text, ok := t.cache[key]; ok {
		return text, nil
	}
	text, found, err := feed.ReadValuesKey(ctx, t.Cluster.Reader, from.Kind, client.ObjectKey{Namespace: namespace, Name: from.Name}, from.Key())
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, review.ErrNoValues
	}
	if t.cache == nil {
		t.cache = map[string][]byte{}
	}
	t.cache[key] = text
	return text, nil
}
