package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// impactOptions describe the change.
type impactOptions struct {
	change []string // files of the changed objects; "-" is standard input
	gone   bool     // the objects are deleted instead of applied
}

// impactCommand holds the parsed flags.
type impactCommand struct {
	commonFlags
	impactOptions
}

func (o *impactCommand) run(cmd *cobra.Command) error {
	report, err := runImpact(cmd.Context(), o.sourceFor(cmd), o.impactOptions)
	if err != nil {
		return err
	}
	return o.tell(cmd, report, !report.OK())
}

// loadImpact reads the Pods, workloads and releases of the source, and the policy that applies to them.
// It fails if one of the changed kinds cannot be read from a cluster.
func loadImpact(ctx context.Context, src *source, changed []schema.GroupKind) (*audit.Impact, *audit.Decision, error) {
	if len(src.files) > 0 {
		return impactOfFiles(src, changed)
	}
	return impactOfCluster(ctx, src, changed)
}

func newImpact() *cobra.Command {
	o := &impactCommand{commonFlags: newFlags()}
	cmd := &cobra.Command{
		Use:   "impact -f FILE...",
		Short: "Say whose verdict another class, Tenant, exemption, mode or node label would change",
		Long: `Say which Pods, workloads and releases would get another verdict if AffinityClasses,
AffinityExemptions, Tenants, Namespaces or Nodes were as in the files: each is judged as if
it were created now, once by what there is and once with the change, in the mode of its
namespace. Nothing is written. Whether the change itself is accepted is not asked:
"kubectl apply --dry-run=server" says it.

A file is taken as "kubectl apply" would: labels are added, null takes one away, and a spec
of ours replaces the one before. An object with a uid, as "kubectl get -o yaml" prints it,
stands for itself. It reads every namespace with your own rights, or that of -n alone; or,
with --snapshot, files such as what "kubectl get -A -o yaml" prints of affinityclasses,
affinityexemptions, tenants, namespaces, nodes, helmreleases, pods and workloads. What was
not read is listed.

Exit codes: 0 nothing gets worse, 1 something does, or it could not be told, 2 the question
was bad, 4 the cluster could not be read.`,
		Example: `  # a class with another selector
  affinityctl impact -f classes.yaml

  # a namespace that is to deny
  kubectl label ns shop affinity.cozystack.io/enforce=deny --overwrite --dry-run=client -o yaml | affinityctl impact -f -

  # a class that goes, in a dump of the cluster
  affinityctl impact --delete -f gone.yaml --snapshot dump.yaml`,
		Args: byFlag(filesByFlag),
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	f := cmd.Flags()
	f.StringArrayVarP(&o.change, "filename", "f", nil, "file or directory of what is to change, - for standard input; may be repeated")
	f.BoolVar(&o.gone, "delete", false, "the objects of the files are deleted")
	o.bindFiles(cmd, "snapshot", "", "file or directory to read instead of a cluster, - for standard input; may be repeated")
	o.rules.AddRules(f)
	o.bind(cmd, "namespace to look at; all when left out")
	return cmd
}

// runImpact evaluates everything before and after a change, and reports the verdicts that differ.
func runImpact(ctx context.Context, src *source, o impactOptions) (*impactText, error) {
	if err := feed.Once(slices.Concat(o.change, src.files)...); err != nil {
		return nil, err
	}
	change, err := src.text(metav1.NamespaceDefault).Read(o.change)
	if err == nil && len(change) == 0 {
		err = errors.New("name what is to change with -f: no object was given")
	}
	var kinds []schema.GroupKind
	if err == nil {
		kinds, err = check.Deciding(change, src.rules.Tenants)
	}
	if err != nil {
		return nil, err
	}
	src.rules.Whole, src.labelled = kinds, namespacesAmong(change)
	impact, decision, err := loadImpact(ctx, src, kinds)
	if err != nil {
		return nil, err
	}
	changes, slips, err := check.Changes(ctx, impact.State(), change, o.gone)
	if err != nil {
		return nil, err
	}
	for _, slip := range slips {
		fmt.Fprintln(src.stderr, "warning:", output.Line(slip))
	}
	report, err := impact.Foretell(ctx, decision, changes...)
	if err != nil {
		return nil, err
	}
	report.Namespace = *src.Namespace
	return &impactText{report}, nil
}

func namespacesAmong(documents []manifest.Document) (names []string) {
	for i := range documents {
		if object := documents[i].Object; object.GroupKind == state.Namespace {
			names = append(names, object.Name)
		}
	}
	return names
}

// impactOfCluster reads what a user may. Without the kinds that change there is no answer.
func impactOfCluster(ctx context.Context, src *source, changed []schema.GroupKind) (*audit.Impact, *audit.Decision, error) {
	namespace := *src.Namespace
	cluster, err := src.connect()
	if err == nil && namespace != "" {
		err = cluster.hasNamespace(ctx)
	}
	if err != nil {
		return nil, nil, err
	}
	read, err := src.policies(ctx, cluster, namespace, changed...)
	if err != nil {
		return nil, nil, err
	}
	decision, err := cluster.decision(ctx, read, namespace, "")
	if err != nil {
		return nil, nil, err
	}
	impact := audit.NewImpact(read, decision.Kinds)
	impact.Unread(namespace, state.HelmRelease, state.Node, audit.ConfigMap, audit.NamespaceAffinity)
	unlisted, err := cluster.each(runningKinds(), func(kind feed.Resource) error {
		if all, followed := cluster.Mirror.List(kind.GroupKind(), namespace); followed {
			return visitAll(all, impact.AddHeld)
		}
		return feed.Documents(ctx, cluster.config, kind, namespace, impact.Add)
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

func impactOfFiles(src *source, changed []schema.GroupKind) (*audit.Impact, *audit.Decision, error) {
	rules := src.rules
	rules.Extent, rules.Tentative = state.TagsOnly, true
	rules.Whole = append(rules.Whole, state.Namespace, state.Node)
	read := state.New(rules)
	files, kinds := feed.NewFiles(read), audit.KnownKinds()
	files.Existing = true
	impact := audit.NewImpact(read, kinds)
	var known []manifest.Document
	var told serverRules
	err := src.dump(func(d *manifest.Document) error {
		if err := files.Add(d); err != nil {
			return err
		}
		known = append(known, manifest.Document{Object: d.Object, Defaulted: d.Defaulted})
		return errors.Join(told.add(d), impact.Add(d))
	}, func(held []*feed.Held) error {
		return errors.Join(feed.Set(read, held), visitAll(held, told.addHeld), visitAll(held, impact.AddHeld))
	})
	if _, has := state.Object[*corev1.Namespace](read, state.Namespace, types.NamespacedName{Name: *src.Namespace}); err == nil && *src.Namespace != "" && !has && read.Held(state.Namespace) > 0 {
		err = fmt.Errorf("namespace %s not found in the files", *src.Namespace)
	}
	if err != nil {
		return nil, nil, err
	}
	impact.Only(*src.Namespace)
	for _, namespace := range src.labelled {
		impact.NoteTaken(namespace)
	}
	needed := []schema.GroupKind{state.AffinityClass, state.Namespace, state.HelmRelease, state.Node, state.Pod}
	if slices.ContainsFunc(state.Objects[*corev1.Namespace](read, state.Namespace), audit.OfTenant) {
		needed = append(needed, read.Options().Tenants.Kind().GroupKind())
	}
	if slices.Contains(changed, state.AffinityExemption) { // one of its name may cover more
		needed = append(needed, state.AffinityExemption)
	}
	files.Lacking(needed...)
	impact.Unread("", needed...)
	told.against(read)
	if differs := stricterIn(read, *src.Namespace); differs != nil {
		impact.Note(differs.Error())
	}
	options := audit.Options{Now: time.Now()}
	options.State = state.Neighbours{Fixed: state.Fixed{State: read}}
	walk := walk{read, cmp.Or(src.cache.owners, manifest.NewIndex(known...))}
	return impact, audit.NewDecision(read, review.Files(walk), kinds, options), warn(src.stderr, files.Findings)
}

// walk reads the hops of a lineage from files, and the releases as a State has them now.
type walk struct {
	read  *state.State
	known *manifest.Index
}

// Get gives an object of the files. Where they have no releases at all, nobody looked.
func (w walk) Get(ctx context.Context, ref lineage.Ref) (*lineage.Object, error) {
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
