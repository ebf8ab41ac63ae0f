package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/preview"
)

// previewOptions select what to place, in exactly one way: Manifests, Object or Pending.
type previewOptions struct {
	wanted    []string // files of the Pods, workloads and Machines to place; "-" is standard input
	object    *named   // an existing Pod or Machine
	pending   bool     // every Pod and Machine that has no node
	elsewhere bool     // exclude the current node of Object

	nodes      []string // consider only these nodes
	priorities []string // overrides, as NAME=N or KIND/NAME=N
	replicas   *int     // Pods per object; nil for what the object specifies
	explain    bool     // evaluate every node at every stage
	strict     bool     // treat unknown and duplicate fields as errors
	countPods  bool     // count Pods in the terms, spread and load of Machines
	profile    string   // one of placement.Profiles
	scheduler  string   // file with a KubeSchedulerConfiguration; optional
	maxReasons int      // per Pod in the text output; 0 for all
	// maxEvaluations limits Pods times nodes, and with it memory. 0 selects the default.
	maxEvaluations int
}

// previewCommand holds the parsed flags.
type previewCommand struct {
	commonFlags
	previewOptions
	replicasFlag int
	reasons      string
}

func (o *previewCommand) run(cmd *cobra.Command, args []string) (err error) {
	if len(args) > 0 {
		object, err := parseNamed(args[0])
		if err != nil {
			return byFlag(filesByFlag)(cmd, args)
		}
		o.object = &object
	}
	if cmd.Flags().Changed("replicas") {
		o.replicas = &o.replicasFlag
	}
	if o.maxReasons, err = o.most(); err != nil {
		return err
	}
	o.maxEvaluations, _ = cmd.Context().Value(judgedKey{}).(int)
	report, err := runPreview(cmd.Context(), o.sourceFor(cmd), o.previewOptions)
	if err != nil {
		return err
	}
	if err := o.format.Write(cmd.OutOrStdout(), report); err != nil {
		return err
	}
	switch report.Worst() {
	case placement.Unsatisfiable, placement.MayFit:
		return exit{code: exitNo}
	case placement.NoCapacity:
		return exit{code: exitCapacity}
	}
	if report.Incomplete {
		return exit{code: exitNo}
	}
	return nil
}

func newPreview() *cobra.Command {
	o := &previewCommand{commonFlags: newFlags()}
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
known, as of a snapshot without Pods, 2 the question was bad, 3 one would fit if resources
were free, 4 the cluster could not be read.`,
		Example: `  # where the Pods of a Deployment could go
  affinityctl preview -f web.yaml

  # the same of a dump, with every reason of every node
  affinityctl preview -f web.yaml --snapshot dump.yaml.gz --explain

  # how many more of a Pod there is room for
  affinityctl preview -f pod.yaml --replicas 20

  # where a running Pod could go if it had to leave its node
  affinityctl preview pod/web-0 --elsewhere`,
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: o.objects("machine/", "pod/"),
		RunE:              o.run,
	}
	o.flags(cmd)
	return cmd
}

func (o *previewCommand) flags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringArrayVarP(&o.wanted, "filename", "f", nil, "file or directory with what is to be placed, - for standard input; may be repeated")
	o.bindFiles(cmd, "snapshot", "", "file or directory to read instead of a cluster; may be repeated")
	f.StringArrayVar(&o.nodes, "node", nil, "consider this node alone; may be repeated")
	f.StringArrayVar(&o.priorities, "priority", nil, "what if: NAME=N or KIND/NAME=N; may be repeated")
	f.IntVar(&o.replicasFlag, "replicas", 0, "Pods of each object, whatever it asks for; not of a DaemonSet")
	f.StringVar(&o.reasons, "reasons", "8", "how many reasons the text has of each Pod, or all")
	f.BoolVar(&o.explain, "explain", false, "judge every node at every stage")
	f.BoolVar(&o.strict, "strict", false, "make an error of a field that is misspelt, not known, or stands twice")
	f.StringVar(&o.profile, "profile", string(placement.KubeScheduler), "how to rank Pods: KubeScheduler, or LeastLoaded, by which Machines are ranked in any case")
	f.BoolVar(&o.countPods, "count-pods", false, "have the terms, the spread and the load of Machines count Pods, too; Kairon counts Machines alone")
	schedulerFlag(f, &o.scheduler)
	f.BoolVar(&o.pending, "pending", false, "place every Pod and Machine that has no node, in the scheduler's order")
	f.BoolVar(&o.elsewhere, "elsewhere", false, "leave out the node of the Pod or Machine that is named")
	o.bind(cmd, "namespace of objects that name none")
}

// runPreview reports on which nodes Pods could be scheduled, and why not on the others.
func runPreview(ctx context.Context, src *source, o previewOptions) (*preview.Report, error) {
	existing := &residents{asked: o.object, pending: o.pending, elsewhere: o.elsewhere}
	if err := existing.parse(len(o.wanted)); err != nil {
		return nil, err
	}
	if len(o.wanted) == 0 && !existing.asks() {
		return nil, errors.New("nothing to place: name a file with -f, or pod/NAME")
	}
	if !slices.Contains(placement.Profiles(), placement.Profile(o.profile)) {
		return nil, fmt.Errorf("profile %q is not known; there are %s and %s", o.profile, placement.KubeScheduler, placement.LeastLoaded)
	}
	if err := feed.Once(slices.Concat(o.wanted, src.files, []string{o.scheduler})...); err != nil {
		return nil, err
	}
	scheduler, err := src.scheduler(o.scheduler)
	if err != nil {
		return nil, err
	}
	asked, err := priorities(o.priorities)
	if err != nil {
		return nil, err
	}
	world, err := loadWorld(ctx, src, existing)
	if err != nil {
		return nil, err
	}
	if err := o.knownNodes(world.Placement().NodeNames()); err != nil {
		return nil, err
	}
	ranked, err := o.rank(src, world, asked, placement.Options{
		Profile: placement.Profile(o.profile), Scheduler: scheduler, Nodes: o.nodes, Explain: o.explain, CountPods: o.countPods,
	})
	if err != nil {
		return nil, err
	}
	report := preview.New(ranked, o.maxReasons)
	report.Notes = append(existing.notes(), world.notes()...)
	report.Incomplete = len(world.unlooked) > 0 || world.seen.Unsure(world.State, o.countPods)
	return report, nil
}

// rank places what the files ask for, or what is there.
func (o *previewOptions) rank(src *source, w *world, asked *whatIf, options placement.Options) ([]*placement.Preview, error) {
	if !w.existing.asks() {
		wanted, err := o.requests(src, w, asked)
		if err != nil {
			return nil, err
		}
		return placement.Rank(w.Placement(), wanted, options), nil
	}
	if o.replicas != nil {
		return nil, errors.New("--replicas goes with -f: what is there is one Pod or Machine each")
	}
	wanted, err := w.existing.requests(w.seen)
	if err != nil {
		return nil, err
	}
	left := w.existing.leave(w.Placement())
	left.Scheduler = options.Scheduler
	return left.Rank(asked.applyAll(wanted), options), asked.unused()
}

// most is how many reasons text shows; 0 for all.
func (o *previewCommand) most() (int, error) {
	if o.reasons == "all" {
		return 0, nil
	}
	most, err := strconv.Atoi(o.reasons)
	if err != nil || most < 1 {
		return 0, fmt.Errorf("--reasons %q is neither a number above 0 nor all", o.reasons)
	}
	return most, nil
}

// knownNodes refuses a --node that there is not: a slip of the pen must not look
// like "no candidate".
func (o *previewOptions) knownNodes(known []string) error {
	var unknown []string
	for _, name := range o.nodes {
		if !slices.Contains(known, name) {
			unknown = append(unknown, fmt.Sprintf("%q", name))
		}
	}
	if len(unknown) > 0 {
		return fmt.Errorf("--node: there is no node %s", strings.Join(unknown, " and no node "))
	}
	return nil
}
