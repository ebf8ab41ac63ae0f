package check

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// ReleaseAdmitter admits the HelmReleases of one cluster one after another. It loads the input once, so
// the cost of a release does not depend on the number of others.
type ReleaseAdmitter struct{ checker *checker }

// NewReleaseAdmitter loads the input.
func (in *Input) NewReleaseAdmitter(ctx context.Context) (*ReleaseAdmitter, error) {
	c, _, err := in.newChecker(ctx, in.allDocuments())
	if err != nil {
		return nil, err
	}
	return &ReleaseAdmitter{c}, nil
}

// AddValuesSources adds ConfigMaps and Secrets for the spec.valuesFrom of later releases.
func (a *ReleaseAdmitter) AddValuesSources(documents []manifest.Document) {
	a.checker.values.add(documents)
}

// Admit mutates a HelmRelease in place as admission would, and returns its verdict. Later releases can
// have it as their parent. If Tenants could not be read, their restrictions are ignored.
func (a *ReleaseAdmitter) Admit(ctx context.Context, release *manifest.Document) (review.Verdict, error) {
	c := a.checker
	documents := []manifest.Document{*release}

	// Make the release known to the State and to the owner index. A new Loader accepts a release that the input
	// already had, instead of rejecting it as a duplicate.
	if err := files.NewLoader(c.state).Add(release); err != nil {
		return review.Verdict{}, err
	}
	if _, err := grantExclusiveClass(c.state, c.in.ChartClass, documents); err != nil {
		return review.Verdict{}, err
	}
	if _, err := assumeNamespaces(c.state, documents); err != nil {
		return review.Verdict{}, err
	}
	c.owners.add(release.Object)

	// mutateReleases changes the copy in documents.
	if err := c.mutateReleases(ctx, documents); err != nil {
		return review.Verdict{}, err
	}
	*release = documents[0]

	req, err := c.releaseRequest(release)
	if err != nil {
		return review.Verdict{}, err
	}
	reviewer := c.ReviewerFor(req.Namespace) // it ignores the namespace's Tenants if they could not be read
	return c.evaluateRelease(ctx, reviewer, req), nil
}

// Injects reports whether injection is on in the namespace.
func (a *ReleaseAdmitter) Injects(namespace string) bool {
	var labels map[string]string
	if object, known := state.Object[*corev1.Namespace](a.checker.state, state.Namespace, types.NamespacedName{Name: namespace}); known {
		labels = object.Labels
	}

	settings, governed := a.checker.in.Rules.Scope.Read(namespace, labels)
	injectsHere := governed && settings.Inject
	return injectsHere || a.checker.in.Inject
}

// ownerIndex finds owners among the documents of the input, and among the releases that are added later.
type ownerIndex struct {
	input *manifest.Index

	// The releases that were added later. They take precedence over the input.
	byKey       map[Key]*lineage.Object
	byNamespace map[string][]*lineage.Object
}

func newOwnerIndex(documents []manifest.Document) *ownerIndex {
	return &ownerIndex{manifest.NewIndex(documents...), map[Key]*lineage.Object{}, map[string][]*lineage.Object{}}
}

func (x *ownerIndex) add(release *lineage.Object) {
	x.byKey[KeyOf(release)] = release
	x.byNamespace[release.Namespace] = append(x.byNamespace[release.Namespace], release)
}

// Get implements lineage.Getter.
func (x *ownerIndex) Get(ctx context.Context, ref lineage.Ref) (*lineage.Object, error) {
	release := x.byKey[Key{ref.GroupKind, ref.Namespace, ref.Name}]
	refersToApplication := ref.Application != (lineage.Application{}) // a Cozystack application stands for its release
	if refersToApplication {
		release = ref.Application.Release(x.byNamespace[ref.Namespace])
	}
	if release != nil {
		return release, nil
	}
	return x.input.Get(ctx, ref)
}
