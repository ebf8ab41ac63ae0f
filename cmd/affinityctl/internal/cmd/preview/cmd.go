// Package preview implements "affinityctl preview", which reports where Pods could be scheduled,
// and why not elsewhere.
package preview

import (
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// command holds the parsed flags.
type command struct {
	cmdutil.Flags
	Options
	replicasFlag int
	reasons      string
}

// New returns the preview command.
func New() *cobra.Command {
	o := &command{Flags: cmdutil.NewFlags()}
	cmd := &cobra.Command{
		Use:   "preview (-f FILE... | KIND/NAME | --pending)",
		Short: "Say where Pods could land, and why not elsewhere",
		Long: `Say on which nodes the Pods of manifests could land, which they would take, and
why not the others; of a cluster or, with --snapshot, of what
"kubectl get nodes,pods,namespaces,resourcequotas,priorityclasses,pv,pvc,
storageclasses,csinodes,csidrivers,csistoragecapacities,volumeattachments -A -o yaml"
printed. What a snapshot lacks and the answer needs is said in a note. Nothing is
written. Admission is not asked: "affinityctl why -f FILE" says whether it would let
them in.

A workload gives the Pods it asks for, a DaemonSet one for each node, a Pod or a
Machine itself. With --replicas N each gives N instead, a Pod or a Machine as NAME-0,
NAME-1 and so on; a DaemonSet stays with one for each node.

pod/NAME and machine/NAME ask where one could go that exists already: its own room is
free, and with --elsewhere its node is no candidate. --pending asks of everything that
has no node yet, in the scheduler's order, each seeing those before it.

An object without a namespace gets that of -n, else that of the kubeconfig's
context, or "default" where a snapshot is asked.

Claims, volumes and StorageClasses among the manifests count as made with the Pods.
Of a release, an operator's resource or another kind of which Pods seem to come, it is not
known whether these fit.

Exit codes: 0 every Pod fits, 1 one can never, as things stand, or may fit and it is not
known, 2 the question was bad, 3 one would fit if resources were free, 4 the cluster could
not be read. A snapshot without Pods adds a note; with --strict it also turns 0 into 1.`,
		Example: `  # where the Pods of a Deployment could go
  affinityctl preview -f web.yaml

  # the same of a dump, with every reason of every node
  affinityctl preview -f web.yaml --snapshot dump.yaml.gz --explain

  # how many more of a Pod there is room for
  affinityctl preview -f pod.yaml --replicas 20

  # where a running Pod could go if it had to leave its node
  affinityctl preview pod/web-0 --elsewhere`,
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: o.CompleteObjects("machine/", "pod/"),
		RunE:              o.run,
	}
	o.addFlags(cmd)
	return cmd
}

func (o *command) addFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringArrayVarP(&o.Manifests, "filename", "f", nil, "file or directory with what is to be placed, - for standard input; may be repeated")
	o.AddFileFlags(cmd, "snapshot", "", "file or directory to read instead of a cluster; may be repeated")
	f.StringArrayVar(&o.Nodes, "node", nil, "consider this node alone; may be repeated")
	f.StringArrayVar(&o.Priorities, "priority", nil, "what if: NAME=N or KIND/NAME=N; may be repeated")
	f.IntVar(&o.replicasFlag, "replicas", 0, "Pods of each object, whatever it asks for; not of a DaemonSet")
	f.StringVar(&o.reasons, "reasons", "8", "how many reasons the text has of each Pod, or all")
	f.BoolVar(&o.Explain, "explain", false, "judge every node at every stage")
	f.BoolVar(&o.Strict, "strict", false, "fail on unknown or duplicate fields, and exit with status 1 if the snapshot has no Pods")
	f.StringVar(&o.Profile, "profile", string(placement.KubeScheduler), "how to rank Pods: KubeScheduler, or LeastLoaded, by which Machines are ranked in any case")
	f.BoolVar(&o.CountPods, "count-pods", false, "have the terms, the spread and the load of Machines count Pods, too; Kairon counts Machines alone")
	cmdutil.AddSchedulerFlag(f, &o.SchedulerConfig)
	f.BoolVar(&o.Pending, "pending", false, "place every Pod and Machine that has no node, in the scheduler's order")
	f.BoolVar(&o.Elsewhere, "elsewhere", false, "leave out the node of the Pod or Machine that is named")
	o.AddFlags(cmd, "namespace of objects that name none")
}

func (o *command) run(cmd *cobra.Command, args []string) (err error) {
	if len(args) > 0 {
		object, err := source.ParseObjectRef(args[0])
		if err != nil {
			return cmdutil.RejectArgs(cmdutil.UseFileFlag)(cmd, args)
		}
		o.Object = &object
	}
	if cmd.Flags().Changed("replicas") {
		o.Replicas = &o.replicasFlag
	}
	if o.MaxReasons, err = o.parseReasons(); err != nil {
		return err
	}
	report, err := Run(cmd.Context(), o.SourceFor(cmd), o.Options)
	if err != nil {
		return err
	}
	if err := o.Format.Write(cmd.OutOrStdout(), report); err != nil {
		return err
	}
	switch report.Worst() {
	case placement.Unsatisfiable, placement.MayFit:
		return exit.Error{Code: exit.CodeNegative}
	case placement.NoCapacity:
		return exit.Error{Code: exit.CodeNoCapacity}
	}
	if report.Incomplete {
		return exit.Error{Code: exit.CodeNegative}
	}
	return nil
}

// parseReasons is how many reasons text shows; 0 for all.
func (o *command) parseReasons() (int, error) {
	if o.reasons == "all" {
		return 0, nil
	}
	most, err := strconv.Atoi(o.reasons)
	if err != nil || most < 1 {
		return 0, fmt.Errorf("--reasons %q is neither a number above 0 nor all", o.reasons)
	}
	return most, nil
}
