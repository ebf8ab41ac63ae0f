package main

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

// taking are the releases that take values from elsewhere, where their class may be named.
type taking struct {
	cluster  *cluster
	asked    []string // namespaces whose releases count though they are not governed
	releases []*unstructured.Unstructured
	known    map[string][]byte // texts of values: releases of a namespace often share one
}

func (t *taking) see(kind schema.GroupKind, object client.Object) {
	release, ok := object.(*unstructured.Unstructured)
	if !ok || kind != state.HelmRelease {
		return
	}
	if from, _, _ := unstructured.NestedFieldNoCopy(release.Object, "spec", "valuesFrom"); from != nil && release.GetLabels()[policy.ClassLabel] == "" {
		t.releases = append(t.releases, release)
	}
}

// name has each release without a class stand for the one that admission will find in what it
// takes values from. What cannot be read is unread in the State.
func (t *taking) name(ctx context.Context, read *state.State, namespace string) error {
	reviewer := review.New(nil, nil, review.Options{Values: t})
	for _, release := range t.releases {
		if !t.wants(read, release) {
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

// wants says whether a release would be given a class that is named elsewhere: it has none, and
// none of what it is a part of.
func (t *taking) wants(read *state.State, release *unstructured.Unstructured) bool {
	known, ok := read.Releases().Release(release.GetNamespace(), release.GetName())
	if !ok || known.Release.Remote || known.Release.Terminating || policy.OfRelease(known).Class != "" {
		return false
	}
	if governed, _ := read.Policy().Namespace(known.Namespace); governed.Mode == "" && !slices.Contains(t.asked, known.Namespace) {
		return false
	}
	name, part := lineage.FluxRelease(known)
	parent, found := read.Releases().Release(name.Namespace, name.Name)
	return !part || lineage.IsApplication(known) || !found || policy.OfRelease(parent).Class == ""
}

// Values reads each text once.
func (t *taking) Values(ctx context.Context, namespace string, from review.ValuesReference) ([]byte, error) {
	key := fmt.Sprint(from.Kind, " ", namespace, "/", from.Name, " ", from.Key())
	if text, ok := t.known[key]; ok {
		return text, nil
	}
	text, found, err := feed.Text(ctx, t.cluster.Reader, from.Kind, client.ObjectKey{Namespace: namespace, Name: from.Name}, from.Key())
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, review.ErrNoValues
	}
	if t.known == nil {
		t.known = map[string][]byte{}
	}
	t.known[key] = text
	return text, nil
}
