package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// nodesOptions select the nodes to list.
type nodesOptions struct {
	requests bool // also read all Pods, and report what they request of each node
	filter   nodeFilter
}

// nodesCommand holds the parsed flags.
type nodesCommand struct {
	commonFlags
	nodesOptions
	watch bool
	every time.Duration // how often --watch prints the report
}

// find reports on the named node, or on all nodes, and returns the report's notes.
func (o *nodesCommand) find(cmd *cobra.Command, args []string) (output.Report, []string, error) {
	if len(args) > 0 {
		detail, err := runNode(cmd.Context(), o.sourceFor(cmd), nodeDetailOptions{name: args[0], requests: o.requests})
		if err != nil {
			return nil, nil, err
		}
		return detail, detail.notes, nil
	}
	report, err := runNodes(cmd.Context(), o.sourceFor(cmd), o.nodesOptions)
	if err != nil {
		return nil, nil, err
	}
	return report, report.Notes, nil
}

// runNodes lists nodes with their readiness, taints, addresses and AffinityClasses.
func runNodes(ctx context.Context, src *source, o nodesOptions) (*nodeList, error) {
	all, _, err := o.loadNodes(ctx, src)
	if err != nil {
		return nil, err
	}
	return all.Filter(o.filter)
}

// nodeDetailOptions select one node.
type nodeDetailOptions struct {
	name     string // NAME or node/NAME
	requests bool   // as in Options
}

// runNode reports on one node.
func runNode(ctx context.Context, src *source, o nodeDetailOptions) (*oneNode, error) {
	all, read, err := (&nodesOptions{requests: o.requests}).loadNodes(ctx, src)
	if err != nil {
		return nil, err
	}
	name := trimKind(o.name, "node", "nodes", "no")
	at := slices.IndexFunc(all.Nodes, func(n nodeItem) bool { return n.Name == name })
	if at < 0 {
		return nil, fmt.Errorf("node %q not found", name)
	}
	node := state.Objects[*corev1.Node](read, state.Node)[at].DeepCopy()
	node.APIVersion, node.Kind = "v1", "Node" // items of a typed list do not have these
	return &oneNode{node, new(all.Nodes[at]), all.Notes}, nil
}

func newNodes() *cobra.Command {
	return (&nodesCommand{every: 5 * time.Second}).command()
}

func (o *nodesCommand) command() *cobra.Command {
	o.commonFlags = newFlags()
	cmd := &cobra.Command{
		Use:   "nodes [NAME]",
		Short: "Show nodes with readiness, taints, addresses and AffinityClasses",
		Long: `Show nodes with readiness, taints, addresses and the AffinityClasses they belong
to, of a cluster or, with --snapshot, of what
"kubectl get nodes,affinityclasses -o yaml" printed. Nothing is written.

With --requests also what their Pods request of what they have; that reads the Pods of
all namespaces.

Exit codes: 0 good, 1 the snapshot lacks part of the answer, 2 the question was bad, or there
is no node of that name, 4 the cluster could not be read.`,
		Example: `  # every node of the cluster, again and again
  affinityctl nodes --watch

  # the fullest of a class first
  affinityctl nodes --class dc1 --requests --sort-by cpu

  # everything about one, of a dump
  affinityctl nodes node-a --snapshot dump.yaml`,
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: o.namesOf(state.Node),
		RunE:              o.run,
	}
	f := cmd.Flags()
	o.bindFiles(cmd, "snapshot", "", "file or directory to read instead of a cluster, - for standard input; may be repeated")
	f.BoolVarP(&o.watch, "watch", "w", false, "show again every 5 seconds, until interrupted")
	f.BoolP("all-namespaces", "A", false, "ignored: nodes have no namespace")
	f.BoolVar(&o.requests, "requests", false, "read the Pods too, and show what they request")
	f.StringVar(&o.filter.Class, "class", "", "only nodes of this AffinityClass")
	f.StringVar(&o.filter.Taint, "taint", "", "only nodes with this taint: a key, key=value, or either with :Effect")
	f.StringVarP(&o.filter.Selector, "selector", "l", "", "only nodes whose labels match, such as zone=a,!spot")
	f.StringVar(&o.filter.SortBy, "sort-by", "name", "name or, with --requests, the fullest first by pods, cpu, memory or another resource")
	o.bind(cmd, "ignored: nodes have no namespace")
	return cmd
}

func (o *nodesCommand) run(cmd *cobra.Command, args []string) error {
	if err := feed.Once(o.files...); err != nil {
		return err
	}
	if o.watch && len(o.files) > 0 {
		return errors.New("--watch shows a cluster again and again, and a --snapshot does not change: leave one out")
	}
	found, notes, err := o.find(cmd, args)
	if err == nil {
		err = o.tell(cmd, found, len(notes) > 0)
	}
	if err != nil || !o.watch {
		return err
	}
	ticker := time.NewTicker(o.every)
	defer ticker.Stop()
	for {
		select {
		case <-cmd.Context().Done():
			return nil
		case <-ticker.C:
			if err := o.again(cmd, args); err != nil {
				return err
			}
		}
	}
}

// again shows once more. A cluster that could be read before is waited for: whoever
// watches nodes may be restarting one.
func (o *nodesCommand) again(cmd *cobra.Command, args []string) error {
	found, _, err := o.find(cmd, args)
	var end exit
	switch {
	case cmd.Context().Err() != nil:
		return nil
	case errors.As(err, &end) && end.code == exitCluster:
		fmt.Fprintf(cmd.ErrOrStderr(), "error: %s\n", output.Visible(err.Error()))
		return nil
	case err != nil:
		return err
	}
	between := "\n"
	if o.format.Format == output.YAML {
		between = "---\n"
	}
	if _, err := io.WriteString(cmd.OutOrStdout(), between); err != nil {
		return err
	}
	return o.format.Write(cmd.OutOrStdout(), found)
}

var nodesLack = map[schema.GroupKind]string{
	state.Node: "Nodes: which there are", state.AffinityClass: "AffinityClasses: to which the nodes belong", state.Pod: "Pods: what they request",
}

// loadNodes describes all nodes, in the same order as the returned State has them.
func (o *nodesOptions) loadNodes(ctx context.Context, src *source) (*nodeList, *state.State, error) {
	options, kinds := state.Options{Extent: state.PoliciesOnly, Whole: []schema.GroupKind{state.Node}}, []schema.GroupKind{state.Node, state.AffinityClass}
	asked := requested{}
	if o.requests {
		options.Extent, options.Observe.Object = state.TagsOnly, asked.see
		kinds = append(kinds, state.Pod)
	}
	read, err := src.state(ctx, options, kinds...)
	if err != nil {
		return nil, nil, err
	}
	found := &nodeList{Nodes: nodeItems(read)}
	for _, kind := range kinds {
		if reasonOf(read, kind) != nil {
			found.Notes = append(found.Notes, "the snapshot has no "+nodesLack[kind]+" is not known")
		}
	}
	if o.requests && reasonOf(read, state.Pod) == nil {
		asked.tell(read, found.Nodes)
	}
	return found, read, nil
}
