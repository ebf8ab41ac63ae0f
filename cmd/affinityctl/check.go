package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/chart"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/check"
)

// checkOptions are the inputs of a check, apart from the manifests, which the source names.
type checkOptions struct {
	classes []string // files of AffinityClasses and other context, which is not evaluated
	class   string   // evaluate every Pod against this class, whatever its release
	creator string   // the user who creates the Pods, for AffinityExemptions
	paths   []string // files that locate the Pod constraints of custom kinds
	crds    []string // files of CustomResourceDefinitions
	config  string   // the server's configuration file
	strict  bool     // treat unknown and duplicate fields as errors

	chart    chart.Options // no chart is rendered if Dir is empty
	charts   []string      // directories of the charts that the chart's HelmReleases deploy
	delivery string        // a delivery form, or a file written by the deliver command
	values   []string      // files of values that the platform passes to every chart
	objects  []string      // files of objects that templates can look up
	live     bool          // let templates look up objects in the cluster
}

// checkCommand holds the parsed flags.
type checkCommand struct {
	commonFlags
	checkOptions
}

func newCheck() *cobra.Command {
	o := &checkCommand{commonFlags: newFlags(junit, sarif, github)}
	cmd := &cobra.Command{
		Use:   "check (-f FILE | --chart DIR)...",
		Short: "Judge every Pod and Pod template of manifests or a chart as the server would",
		Long: `Judge every Pod and Pod template of manifests, or of what a chart renders, as
the admission server would.

AffinityClasses, Tenants, HelmReleases and Namespaces found in the input count,
wherever they stand in it, and the first three are judged by the rules of their
admission. AffinityClasses, AffinityExemptions and Tenants are held to the rules
of their CRDs, in the API server's words.

A HelmRelease is given its class as the server would give it; a tenant's Pods are
held to what it may use. Without --class, a Pod belongs to the class of the
HelmRelease that its owners or Flux labels lead to. A namespace is judged in mode
deny, unless the input has it with another.

Of the custom resources of operators, what becomes the constraints of their Pods
is judged; --paths adds kinds. A kind that seems to make Pods and is not known is
named as not checked, and counts as unknown.

A chart is rendered as the platform would install it in the class, hooks and
subcharts included: its HelmRelease is given the class in the form of --delivery, and
the charts that it deploys by HelmReleases of its own are looked at too, where they
lie beside it or in --charts. What templates look up and nobody could tell, and charts
that are not at hand, are named as not checked. Results name the lines of the
templates.

Exit codes: 0 all may pass, 1 something is denied or could not be told, 2 the
question was bad: nothing more is judged when a part cannot be read, and nothing when
there is no object in the input, or no file has the class of --class.`,
		Example: `  # hold a Deployment to class dc1
  affinityctl check -f deployment.yaml --classes classes/ --class dc1

  # judge what a pipeline renders
  kustomize build . | affinityctl check -f - --classes classes.yaml -o json

  # judge a chart as a release in class dc1 would have it
  affinityctl check --chart . --values values-ci.yaml --classes classes/ --class dc1

  # the same, as remarks beside the lines of its templates
  affinityctl check --chart . --classes classes/ --class dc1 -o sarif > affinity.sarif

  # with a custom resource of an operator that is not known here
  affinityctl check -f cache.yaml --paths paths.yaml --classes classes/ --class dc1`,
		Args: byFlag(filesByFlag),
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	o.flags(cmd)
	return cmd
}

func (o *checkCommand) flags(cmd *cobra.Command) {
	f := cmd.Flags()
	o.bindFiles(cmd, "filename", "f", "file or directory to judge, - for standard input; may be repeated")
	f.StringArrayVar(&o.classes, "classes", nil, "file or directory of AffinityClasses and other context, which is not judged; may be repeated")
	f.StringVar(&o.class, "class", "", "hold every Pod to this AffinityClass, whatever release it has")
	f.StringArrayVar(&o.paths, "paths", nil, "file that says where kinds of custom resources keep what their Pods get; may be repeated")
	f.StringArrayVar(&o.crds, "crds", nil, "file or directory of CustomResourceDefinitions, whose schemas show where kinds keep what their Pods get; may be repeated")
	f.StringVar(&o.config, "server-config", "", "configuration file of the server, with how classes reach charts")
	f.BoolVar(&o.strict, "strict", false, "make an error of a field that is misspelt, not known, or stands twice")
	f.StringVar(&o.creator, "creator", "", "who creates the Pods, for AffinityExemptions: a user, such as system:serviceaccount:kube-system:job-controller")
	o.rules.AddRules(f)
	o.chartFlags(cmd)
	*o.Namespace = metav1.NamespaceDefault
	o.bind(cmd, "namespace of objects that name none")
}

func (o *checkCommand) run(cmd *cobra.Command) error {
	if len(o.files) == 0 && o.chart.Dir == "" {
		return fmt.Errorf("name what to judge with -f FILE, -f DIR, -f - or --chart DIR")
	}
	if err := o.alone(cmd); err != nil {
		return err
	}
	report, err := runCheck(cmd.Context(), o.sourceFor(cmd), o.checkOptions)
	if err != nil {
		return err
	}
	if err := o.write(cmd.OutOrStdout(), report); err != nil {
		return err
	}
	if !report.OK() {
		return exit{code: exitNo}
	}
	return nil
}

// runCheck evaluates the files of the source, and the chart if there is one, as the server would.
func runCheck(ctx context.Context, src *source, o checkOptions) (*check.Report, error) {
	reader := src.text(*src.Namespace)
	table, err := customKinds(o.paths)
	if err != nil {
		return nil, err
	}
	kinds := check.NewKinds(table, o.strict)
	definitions, err := reader.Read(o.crds)
	if err == nil {
		err = kinds.Define(definitions)
	}
	if err != nil {
		return nil, err
	}
	in := check.Input{Class: o.class, Kinds: kinds, Rules: src.rules, Creator: o.creator, Now: time.Now(), Strict: o.strict}
	if in.Deliveries, err = feed.Deliveries(o.config); err != nil {
		return nil, err
	}
	if in.Context, err = reader.Read(o.classes); err != nil {
		return nil, err
	}
	in.Items, err = feed.Parallel(reader, src.files, feed.Work[check.Item]{Reduce: in.Kinds.Item, Number: (*check.Item).Number})
	if err != nil {
		return nil, ofChart(err, src.files)
	}
	if o.chart.Dir != "" {
		return o.judgeChart(ctx, src, in)
	}
	if err := answerable(&in); err != nil {
		return nil, err
	}
	return check.Run(ctx, in)
}

// ofChart says of files that cannot be read which flag takes them, where they are a chart or
// its values.
func ofChart(err error, files []string) error {
	for _, file := range files {
		if _, missing := os.Stat(filepath.Join(file, "Chart.yaml")); missing == nil {
			return fmt.Errorf("%s is a chart: use --chart %s", file, file)
		}
	}
	var where *manifest.Error
	if errors.Is(err, manifest.ErrNoAPIVersion) && errors.As(err, &where) && strings.Contains(filepath.Base(where.File), "values") {
		return fmt.Errorf("%w; is it a file of values? use --chart DIR --values %s", err, where.File)
	}
	return err
}

// answerable refuses what would be answered with yes because nothing was asked: the
// output of a failed render is empty. A class that no file has cannot be held against
// anything.
func answerable(in *check.Input) error {
	if len(in.Items) == 0 {
		return errors.New("nothing to check: no object in the files")
	}
	if in.Class == "" {
		return nil
	}
	if _, err := in.Compiled(in.Class); errors.Is(err, policy.ErrClassNotFound) {
		return fmt.Errorf("%w; give its file with --classes", err)
	}
	return nil
}

// customKinds is the table of operators, with what the files add to it.
func customKinds(files []string) (*workload.Table, error) {
	table := workload.Operators()
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		entries, err := check.ReadPaths(text)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		table = table.With(entries...)
	}
	return table, nil
}
