// Package maintain implements "affinityctl maintain", which plans the maintenance of several nodes.
package maintain

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// scriptFormat is the plan as commands of kubectl.
const scriptFormat output.Format = "script"

// command holds the parsed flags.
type command struct {
	cmdutil.Flags
	Options
	requireAbsorb bool
}

// New returns the maintain command.
func New() *cobra.Command {
	o := &command{Flags: cmdutil.NewFlags(scriptFormat)}
	cmd := &cobra.Command{
		Use:   "maintain NODE... | --class NAME | -l SELECTOR",
		Short: "Plan the maintenance of several nodes, one after another",
		Long: `Plan how several nodes are cordoned, drained, maintained and put back: in which
order, what is reserved before each, where its Pods and Machines go, which
PodDisruptionBudgets hold them up and for how many rounds, and above all what stops
it. The nodes are hosts for nobody until they are back, so nothing moves twice; what
the order given would cost is told beside. Of a cluster, read with your own rights,
or with --snapshot of what "kubectl get -A -o yaml
nodes,pods,namespaces,resourcequotas,priorityclasses,poddisruptionbudgets,affinityclasses"
printed; what could not be read is named, and then the plan is not known to work.
Nothing is written: -o script prints the commands of kubectl, for you to run. Admission is
not asked: "affinityctl audit -A" says which Pods it would not let come back.

Exit codes: 0 whatever was found, 1 with --require-absorb when the plan is not sure
to work (-o script prints nothing then), 2 the question was bad, 4 the cluster could not be read.`,
		Example: `  # two nodes, and what would become of their Pods
  affinityctl maintain n1 n2

  # a rack, two nodes at a time, as commands to run
  affinityctl maintain -l rack=r7 --parallel 2 -o script --image example.com/pause:3 > plan.sh

  # what is left of it, after a pause
  affinityctl maintain -l rack=r7 --resume`,
		ValidArgsFunction: func(cmd *cobra.Command, _ []string, begun string) ([]string, cobra.ShellCompDirective) {
			return o.CompleteNames(state.Node)(cmd, nil, begun) // each argument is one
		},
		RunE: o.run,
	}
	f := cmd.Flags()
	f.StringVar(&o.Class, "class", "", "AffinityClass whose nodes are to be maintained")
	f.StringVarP(&o.Selector, "selector", "l", "", "labels of the nodes that are to be maintained, as for kubectl")
	f.IntVar(&o.Parallel, "parallel", 1, "nodes to maintain at a time")
	f.BoolVar(&o.Resume, "resume", false, "go on with a plan that was begun: nodes that are not cordoned are done")
	f.BoolVar(&o.Rolling, "rolling", false, "where the other nodes have no room, let as few nodes as need be take Pods until it is their turn; these Pods move twice")
	f.BoolVar(&o.requireAbsorb, "require-absorb", false, "exit with 1 unless every Pod and Machine is sure to have a place, and nothing stops the plan")
	o.PlaceholderOptions.AddPlaceholderFlags(f)
	cmdutil.AddSchedulerFlag(f, &o.SchedulerConfig)
	o.AddFileFlags(cmd, "snapshot", "f", "file or directory to read instead of a cluster, - for standard input; may be repeated")
	o.AddFlags(cmd, "namespace of the placeholders")
	return cmd
}

func (o *command) run(cmd *cobra.Command, args []string) error {
	o.Nodes = args
	if err := o.PlaceholderOptions.CompleteFromFlags(cmd.Flags(), o.Format.Format == scriptFormat); err != nil {
		return err
	}
	report, err := Run(cmd.Context(), o.SourceFor(cmd), o.Options)
	if err != nil {
		return err
	}
	return o.printAndExit(cmd, report)
}

// printAndExit gives the plan, and fails where it has to be sure and is not.
func (o *command) printAndExit(cmd *cobra.Command, plan *Report) error {
	var err error
	switch {
	case o.Format.Format != scriptFormat:
		err = o.Format.Write(cmd.OutOrStdout(), plan)
	case o.requireAbsorb && !plan.Works:
		return exit.Error{Code: exit.CodeNegative, Err: errors.New("no script is printed: the plan is not sure to work, as --require-absorb asks; -o text says why")}
	default:
		err = plan.WriteScript(cmd.OutOrStdout(), kubectlFlags(o.Source))
	}
	if err == nil && o.requireAbsorb && !plan.Works {
		return exit.Error{Code: exit.CodeNegative}
	}
	return err
}

// kubectlFlags are the flags by which kubectl finds the cluster that was read.
func kubectlFlags(src *source.Source) []string {
	if len(src.Files) > 0 {
		return nil
	}
	var flags []string
	add := func(name, value string) {
		if value != "" {
			flags = append(flags, "--"+name+"="+value)
		}
	}
	context := *src.Context
	if config, err := src.ToRawKubeConfigLoader().RawConfig(); err == nil && context == "" {
		context = config.CurrentContext
	}
	add("kubeconfig", *src.KubeConfig)
	add("context", context)
	add("cluster", *src.ClusterName)
	add("user", *src.AuthInfoName)
	add("server", *src.APIServer)
	return flags
}
