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
func Load(ctx context.Context, src *source.Source, changed []schema.GroupKind) (*audit.Impact, *audit.Decision, error) {
	if len(src.Files) > 0 {
		return loadFiles(src, changed)
	}
	return loadCluster(ctx, src, changed)
}

// loadCluster reads what a user may. Without the kinds that change there is no answer.
func loadCluster(ctx context.Context, src *source.Source, changed []schema.GroupKind) (*audit.Impact, *audit.Decision, error) {
	namespace := *src.Namespace
	cluster, err := src.Connect()
	if err == nil && namespace != "" {
		err = cluster.CheckNamespace(ctx)
	}
	if err != nil {
		return nil, nil, err
	}
	read, err := src.LoadPolicies(ctx, cluster, namespace, changed...)
	if err != nil {
		return nil, nil, err
	}
	decision, err := cluster.NewEvaluator(ctx, read, namespace, "")
	if err != nil {
		return nil, nil, err
	}
	impact := audit.NewImpact(read, decision.Kinds)
	impact.Unread(namespace, state.HelmRelease, state.Node, audit.ConfigMap, audit.NamespaceAffinity)
	unlisted, err := cluster.ListKinds(source.RunningKinds(), func(kind feed.Resource) error {
		if all, followed := cluster.Mirror.List(kind.GroupKind(), namespace); followed {
			return source.VisitAll(all, impact.AddHeld)
		}
		return feed.Documents(ctx, cluster.Config, kind, namespace, impact.Add)
	})
	for _, release := range read.Releases().Releases([]string{namespace}) {
		if into := release.Release.TargetNamespace; into != "" && into != namespace && !release.Release.Remote {
			impact.Note(fmt.Sprintf("%s deploys into namespace %s, which was not read", release, into))
		}
	}
	for _, each := range unlisted {
		impact.Note(each.Error())
	}
	return impact, decision, err
}

func loadFiles(src *source.Source, changed []schema.GroupKind) (*audit.Impact, *audit.Decision, error) {
	rules := src.Rules
	rules.Extent, rules.Tentative = state.TagsOnly, true
	rules.Whole = append(rules.Whole, state.Namespace, state.Node)
	read := state.New(rules)
	loader, kinds := files.NewLoader(read), audit.KnownKinds()
	loader.Existing = true
	impact := audit.NewImpact(read, kinds)
	var known []manifest.Document
	var told source.ServerRules
	err := src.VisitFiles(func(d *manifest.Document) error {
		if err := loader.Add(d); err != nil {
			return err
		}
		known = append(known, manifest.Document{Object: d.Object, Defaulted: d.Defaulted})
		return errors.Join(told.Add(d), impact.Add(d))
	}, func(held []*feed.CachedObject) error {
		return errors.Join(feed.Set(read, held), source.VisitAll(held, told.AddCached), source.VisitAll(held, impact.AddHeld))
	})
	if _, has := state.Object[*corev1.Namespace](read, state.Namespace, types.NamespacedName{Name: *src.Namespace}); err == nil && *src.Namespace != "" && !has && read.Held(state.Namespace) > 0 {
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
	if slices.ContainsFunc(state.Objects[*corev1.Namespace](read, state.Namespace), audit.OfTenant) {
		needed = append(needed, read.Options().Tenants.Kind().GroupKind())
	}
	if slices.Contains(changed, state.AffinityExemption) { // one of its name may cover more
		needed = append(needed, state.AffinityExemption)
	}
	loader.Lacking(needed...)
	impact.Unread("", needed...)
	told.Compare(read)
	if differs := source.RulesMismatch(read, *src.Namespace); differs != nil {
		impact.Note(differs.Error())
	}
	options := audit.Options{Now: time.Now()}
	options.State = state.Neighbours{Fixed: state.Fixed{State: read}}
	options.Deployers = state.Fixed{State: read}
	walk := fileOwners{read, cmp.Or(src.Cache.Owners, manifest.NewIndex(known...))}
	return impact, audit.NewDecision(read, review.Files(walk), kinds, options), source.PrintWarnings(src.Stderr, loader.Findings)
}

// fileOwners reads the hops of a lineage from files, and the releases as a State has them now.
type fileOwners struct {
	read  *state.State
	known *manifest.Index
}

// Get gives an object of the files. Where they have no releases at all, nobody looked.
func (w fileOwners) Get(ctx context.Context, ref lineage.Ref) (*lineage.Object, error) {
	if ref.GroupKind != state.HelmRelease {
		return w.known.Get(ctx, ref)
	}
	if missing := w.read.Unread(ref.Namespace, ref.GroupKind); missing != nil {
		return nil, missing
	}
	if release, ok := w.read.Releases().Release(ref.Namespace, ref.Name); ok && (ref.UID == "" || ref.UID == release.UID) {
		return release, nil
	}
	return nil, lineage.ErrNotFound
}
