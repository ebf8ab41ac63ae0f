package impact

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// Load reads the Pods, workloads and releases of the source, and the policy that applies to them.
// It fails if one of the changed kinds cannot be read from a cluster.
func Load(ctx context.Context, src *source.Source, changed []schema.GroupKind) (*audit.Impact, *audit.Evaluator, error) {
	if len(src.Files) > 0 {
		return loadFiles(ctx, src, changed)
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
	impact.ListedIn(namespace)
	_, err = cluster.ListKinds(source.RunningKinds(), func(kind feed.Resource) error {
		if all, watched := cluster.Mirror.List(kind.GroupKind(), namespace); watched {
			return source.VisitAll(all, impact.AddHeld)
		}
		err := feed.Documents(ctx, cluster.Config, kind, namespace, impact.Add)
		if apierrors.IsForbidden(err) {
			impact.NoteUnreadObjects(kind.GroupKind(), err.Error())
		}
		return err
	})
	for _, release := range st.Releases().Releases([]string{namespace}) {
		if into := release.Release.TargetNamespace; into != "" && into != namespace && !release.Release.Remote {
			impact.Note(fmt.Sprintf("%s deploys into namespace %s, which was not read", release, into))
		}
	}
	return impact, evaluator, err
}

func loadFiles(ctx context.Context, src *source.Source, changed []schema.GroupKind) (*audit.Impact, *audit.Evaluator, error) {
	var needed []schema.GroupKind
	if slices.Contains(changed, state.AffinityExemption) { // one of its name may cover more
		needed = append(needed, state.AffinityExemption)
	}
	snapshot, err := src.LoadSnapshot(needed...)
	if err != nil {
		return nil, nil, err
	}
	evaluator := snapshot.NewEvaluator(audit.Options{Running: true})
	impact := audit.NewImpact(snapshot.State, evaluator.Kinds)
	err = source.VisitAll(snapshot.Cached, impact.AddHeld)
	for _, kind := range source.RunningKinds() {
		err = cmp.Or(err, snapshot.Objects.List(ctx, kind, "", impact.Add))
	}
	impact.Only(*src.Namespace)
	for _, namespace := range src.AssumeGoverned {
		impact.NoteTaken(namespace)
	}
	impact.Unread("", snapshot.Kinds...)
	if mismatch := source.RulesMismatch(snapshot.State, *src.Namespace); mismatch != nil {
		impact.Note(mismatch.Error())
	}
	return impact, evaluator, err
}
