package impact

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Load reads the Pods, workloads and releases of the source, and the policy that applies to them.
// It fails if one of the changed kinds cannot be read from a cluster.
func Load(ctx context.Context, src *source.Source, changed []schema.GroupKind) (*audit.Impact, *audit.Evaluator, error) {
	if len(src.Files) > 0 {
		return loadFiles(src, changed)
	}
	return loadCluster(ctx, src, changed)
}

// loadCluster implements Load for a cluster. Workload kinds that the user may not list become notes.
func loadCluster(ctx context.Context, src *source.Source, changed []schema.GroupKind) (*audit.Impact, *audit.Evaluator, error) {
	namespace := *src.Namespace
	cluster, err := src.Connect()
	if err == nil && namespace != "" {
		err = cluster.CheckNamespace(ctx)
	}
	if err != nil {
		return nil, nil, err
	}
	st, err := src.LoadPolicies(ctx, cluster, namespace, changed...)
	if err != nil {
		return nil, nil, err
	}
	evaluator, err := cluster.NewEvaluator(ctx, st, namespace, "")
	if err != nil {
		return nil, nil, err
	}
	impact := audit.NewImpact(st, evaluator.Kinds)
	impact.Unread(namespace, state.HelmRelease, state.Node, audit.ConfigMap, audit.NamespaceAffinity)
	unlisted, err := cluster.ListKinds(source.RunningKinds(), func(kind feed.Resource) error {
		if all, watched := cluster.Mirror.List(kind.GroupKind(), namespace); watched {
			return source.VisitAll(all, impact.AddHeld)
		}
		return feed.Documents(ctx, cluster.Config, kind, namespace, impact.Add)
	})
	for _, release := range st.Releases().Releases([]string{namespace}) {
		if into := release.Release.TargetNamespace; into != "" && into != namespace && !release.Release.Remote {
			impact.Note(fmt.Sprintf("%s deploys into namespace %s, which was not read", release, into))
		}
	}
	for _, each := range unlisted {
		impact.Note(each.Error())
	}
	return impact, evaluator, err
}

func loadFiles(src *source.Source, changed []schema.GroupKind) (*audit.Impact, *audit.Evaluator, error) {
	rules := src.Rules
	rules.Extent, rules.Tentative = state.TagsOnly, true
	rules.Whole = append(rules.Whole, state.Namespace, state.Node)
	st := state.New(rules)
	loader, kinds := files.NewLoader(st), audit.KnownKinds()
	loader.Existing = true
	impact := audit.NewImpact(st, kinds)
	var known []manifest.Document
	var serverRules source.ServerRules
	err := src.VisitFiles(func(d *manifest.Document) error {
		if err := loader.Add(d); err != nil {
			return err
		}
		known = append(known, manifest.Document{Object: d.Object, Defaulted: d.Defaulted})
		return errors.Join(serverRules.Add(d), impact.Add(d))
	}, func(cached []*feed.CachedObject) error {
		return errors.Join(feed.Set(st, cached), source.VisitAll(cached, serverRules.AddCached), source.VisitAll(cached, impact.AddHeld))
	})
	if _, has := state.Object[*corev1.Namespace](st, state.Namespace, types.NamespacedName{Name: *src.Namespace}); err == nil && *src.Namespace != "" && !has && st.Held(state.Namespace) > 0 {
		err = fmt.Errorf("namespace %s not found in the files", *src.Namespace)
	}
	if err != nil {
		return nil, nil, err
	}
	impact.Only(*src.Namespace)
	for _, namespace := range src.AssumeGoverned {
		impact.NoteTaken(namespace)
	}
	needed := []schema.GroupKind{state.AffinityClass, state.Namespace, state.HelmRelease, state.Node, state.Pod}
	if slices.ContainsFunc(state.Objects[*corev1.Namespace](st, state.Namespace), audit.OfTenant) {
		needed = append(needed, st.Options().Tenants.Kind().GroupKind())
	}
	if slices.Contains(changed, state.AffinityExemption) { // one of its name may cover more
		needed = append(needed, state.AffinityExemption)
	}
	loader.Lacking(needed...)
	impact.Unread("", needed...)
	serverRules.Compare(st)
	if mismatch := source.RulesMismatch(st, *src.Namespace); mismatch != nil {
		impact.Note(mismatch.Error())
	}
	options := audit.Options{Now: time.Now()}
	options.State = state.Neighbours{Fixed: state.Fixed{State: st}}
	options.Deployers = state.Fixed{State: st}
	owners := fileOwners{st, cmp.Or(src.Cache.Owners, manifest.NewIndex(known...))}
	return impact, audit.NewEvaluator(st, review.Files(owners), kinds, options), source.PrintWarnings(src.Stderr, loader.Findings)
}

// fileOwners is a lineage.Getter for a snapshot. It reads HelmReleases from the State, so that they
// reflect the change, and other owners from the files.
type fileOwners struct {
	st    *state.State
	known *manifest.Index
}

// Get returns an owner. If the files contain no HelmReleases at all, a release is reported as unread
// instead of not found.
func (w fileOwners) Get(ctx context.Context, ref lineage.Ref) (*lineage.Object, error) {
	if ref.GroupKind != state.HelmRelease {
		return w.known.Get(ctx, ref)
	}
	if missing := w.st.Unread(ref.Namespace, ref.GroupKind); missing != nil {
		return nil, missing
	}
	if release, ok := w.st.Releases().Release(ref.Namespace, ref.Name); ok && (ref.UID == "" || ref.UID == release.UID) {
		return release, nil
	}
	return nil, lineage.ErrNotFound
}
