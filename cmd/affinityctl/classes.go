package main

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/state"
)

// classesOptions select how the classes are described.
type classesOptions struct {
	// forNamespace adds what each class means to the namespace of the source. Files ignore it.
	forNamespace bool
}

// classesCommand holds the parsed flags.
type classesCommand struct {
	commonFlags
	classesOptions
}

func (o *classesCommand) run(cmd *cobra.Command, args []string) error {
	o.forNamespace = cmd.Flags().Changed("namespace")
	if len(args) > 0 {
		detail, err := runClass(cmd.Context(), o.sourceFor(cmd), classDetailOptions{classesOptions: o.classesOptions, name: args[0]})
		if err != nil {
			return err
		}
		return o.tell(cmd, detail, len(detail.Notes) > 0)
	}
	report, err := runClasses(cmd.Context(), o.sourceFor(cmd), o.classesOptions)
	if err != nil {
		return err
	}
	return o.tell(cmd, report, len(report.Notes) > 0)
}

// runClasses lists the AffinityClasses with their nodes, releases and Tenants.
func runClasses(ctx context.Context, src *source, o classesOptions) (*classList, error) {
	var seen sight
	read, err := seen.read(ctx, src, o)
	if err != nil {
		return nil, err
	}
	report := &classList{classItems(read), seen.notes, seen}
	if seen.here != "" {
		inNamespace(read, seen.here, report.Classes)
	}
	return report, nil
}

// classDetailOptions select one class.
type classDetailOptions struct {
	classesOptions
	name string // NAME or class/NAME
}

// runClass reports on one AffinityClass.
func runClass(ctx context.Context, src *source, o classDetailOptions) (*oneClass, error) {
	all, err := runClasses(ctx, src, o.classesOptions)
	if err != nil {
		return nil, err
	}
	name := trimKind(o.name, "class", "affinityclass", "affinityclasses")
	at := slices.IndexFunc(all.Classes, func(c classItem) bool { return c.Name == name })
	if at < 0 {
		return nil, fmt.Errorf("AffinityClass %q not found", name)
	}
	return &oneClass{all.Classes[at], all.Notes, all.seen}, nil
}

// sight is what was looked at for an answer about classes.
type sight struct {
	here  string                    // the namespace that is asked about; empty: none
	notes []string                  // what was not read
	blind map[schema.GroupKind]bool // the kinds of that: a count of 0 must not look like an answer
}

// unseen notes a kind that was not read.
func (s *sight) unseen(kind schema.GroupKind, note string) {
	if s.blind == nil {
		s.blind = map[schema.GroupKind]bool{}
	}
	s.blind[kind], s.notes = true, append(s.notes, note)
}

// of is a cell that rests on a kind.
func (s *sight) of(kind schema.GroupKind, text string) string {
	if s.blind[kind] {
		return unknown
	}
	return text
}

func newClasses() *cobra.Command {
	o := &classesCommand{commonFlags: newFlags()}
	cmd := &cobra.Command{
		Use:   "classes [NAME]",
		Short: "Show AffinityClasses with their nodes and releases",
		Long: `Show AffinityClasses with the nodes that belong to them, the releases that name
them and the Tenants that refer to them, from a cluster or, with -f, from files such as what
"kubectl get affinityclasses,nodes,helmreleases,tenants -A -o yaml" prints; what they
lack, and what you may not read, is said in a note.

With -n, what the classes are to that namespace: which it may use, which is the default,
which its releases use, and what is free on the nodes of each.

Exit codes: 0 good, 1 part of the answer could not be read, 2 the question was bad, or
there is no class of that name, 4 the cluster could not be read.`,
		Example: `  # every class of the cluster
  affinityctl classes

  # which may be used in a namespace
  affinityctl classes -n shop

  # everything about one
  affinityctl classes dc1 -f cluster.yaml`,
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: o.namesOf(state.AffinityClass),
		RunE:              o.run,
	}
	o.bindFiles(cmd, "filename", "f", "file or directory to read instead of a cluster, - for standard input; may be repeated")
	o.rules.AddFlags(cmd.Flags())
	o.bind(cmd, "namespace whose view of the classes is asked for")
	return cmd
}

func (s *sight) read(ctx context.Context, src *source, o classesOptions) (*state.State, error) {
	options := state.Options{Extent: state.PoliciesOnly, Whole: []schema.GroupKind{state.AffinityClass, state.Node}}
	if len(src.files) == 0 {
		options.Scope, options.Tenants = src.rules.Scope, src.rules.Tenants
		return s.fromCluster(ctx, src, o.forNamespace, options)
	}
	tenants := src.rules.Tenants.Kind().GroupKind()
	read, err := src.state(ctx, options, state.AffinityClass, state.Node, state.HelmRelease, tenants)
	if err != nil {
		return nil, err
	}
	for _, each := range []struct {
		from, kind schema.GroupKind
		note       string
	}{
		{state.AffinityClass, state.AffinityClass, "the files have no AffinityClasses: which there are is not known"},
		{state.Node, state.Node, "the files have no Nodes: which belong to a class is not known"},
		{state.HelmRelease, state.HelmRelease, "the files have no HelmReleases: which name a class is not known"},
		{tenants, state.Tenant, "the files have no Tenants: which refer to a class is not known"},
	} {
		if errors.Is(reasonOf(read, each.from), state.ErrNotInFiles) {
			s.unseen(each.kind, each.note)
		}
	}
	return read, nil
}
