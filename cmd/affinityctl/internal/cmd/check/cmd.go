// Package check implements "affinityctl check", which evaluates manifests and charts as the
// admission server would.
package check

import (
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// The formats for pipelines.
const (
	junitFormat  output.Format = "junit"
	sarifFormat  output.Format = "sarif"
	githubFormat output.Format = "github"
)

// command holds the parsed flags.
type command struct {
	cmdutil.Flags
	Options
}

// New returns the check command.
func New() *cobra.Command {
	o := &command{Flags: cmdutil.NewFlags(junitFormat, sarifFormat, githubFormat)}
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
		Args: cmdutil.RejectArgs(cmdutil.UseFileFlag),
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	o.addFlags(cmd)
	return cmd
}

func (o *command) addFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	o.AddFileFlags(cmd, "filename", "f", "file or directory to judge, - for standard input; may be repeated")
	f.StringArrayVar(&o.ClassFiles, "classes", nil, "file or directory of AffinityClasses and other context, which is not judged; may be repeated")
	f.StringVar(&o.Class, "class", "", "hold every Pod to this AffinityClass, whatever release it has")
	f.StringArrayVar(&o.PathFiles, "paths", nil, "file that says where kinds of custom resources keep what their Pods get; may be repeated")
	f.StringArrayVar(&o.CRDFiles, "crds", nil, "file or directory of CustomResourceDefinitions, whose schemas show where kinds keep what their Pods get; may be repeated")
	f.StringVar(&o.ServerConfig, "server-config", "", "configuration file of the server, with how classes reach charts")
	f.BoolVar(&o.Strict, "strict", false, "make an error of a field that is misspelt, not known, or stands twice")
	f.StringVar(&o.Creator, "creator", "", "who creates the Pods, for AffinityExemptions: a user, such as system:serviceaccount:kube-system:job-controller")
	o.Rules.AddRules(f)
	o.addChartFlags(cmd)
	*o.Namespace = metav1.NamespaceDefault
	o.AddFlags(cmd, "namespace of objects that name none")
}

// addChartFlags are those that have a meaning with --chart alone.
func (o *command) addChartFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&o.Chart.Dir, "chart", "", "chart to render and judge, as the platform would install it in the class")
	f.StringArrayVar(&o.Chart.Values, "values", nil, "file of values for the chart; may be repeated, a later one over an earlier one")
	f.StringArrayVar(&o.Chart.Set, "set", nil, "single value for the chart, key=value; may be repeated")
	f.StringVar(&o.Chart.Release, "release-name", "", "name of the release; without it the chart's")
	f.StringVar(&o.Chart.KubeVersion, "kube-version", "", "Kubernetes version that the chart sees")
	f.StringArrayVar(&o.Chart.APIVersions, "api-versions", nil, "further API version that the chart sees, such as monitoring.coreos.com/v1; may be repeated")
	f.StringVar(&o.Delivery, "delivery", "", "how the class reaches the chart: scheduling, values, postRenderer, none, or a file that deliver has written")
	f.StringArrayVar(&o.ChartDirs, "charts", nil, "folder of the charts that are deployed by HelmReleases of the chart, by name, or NAME=DIR for one of another name; may be repeated")
	f.StringArrayVar(&o.PlatformValues, "platform-values", nil, "file of values that the platform gives every chart, such as _cluster and _namespace; may be repeated")
	f.StringArrayVar(&o.Options.LookupFiles, "lookup", nil, "file or directory of all objects that templates can look up; may be repeated")
	f.BoolVar(&o.Live, "live", false, "have templates look objects up in the cluster, with your rights")
}

// validateFlags refuses flags of a chart where there is none, and those of a connection where no
// cluster is asked.
func (o *command) validateFlags(cmd *cobra.Command) (err error) {
	ofChart := []string{"values", "set", "release-name", "kube-version", "api-versions", "delivery", "charts", "platform-values", "lookup", "live"}
	cmd.Flags().Visit(func(flag *pflag.Flag) {
		if _, connects := flag.Annotations[cmdutil.ConnectionAnnotation]; connects && !o.Live {
			err = fmt.Errorf("--%s goes with --live", flag.Name)
		}
		if slices.Contains(ofChart, flag.Name) && o.Chart.Dir == "" {
			err = fmt.Errorf("--%s goes with --chart", flag.Name)
		}
	})
	return err
}

func (o *command) run(cmd *cobra.Command) error {
	if len(o.Files) == 0 && o.Chart.Dir == "" {
		return fmt.Errorf("name what to judge with -f FILE, -f DIR, -f - or --chart DIR")
	}
	if err := o.validateFlags(cmd); err != nil {
		return err
	}
	report, err := Run(cmd.Context(), o.SourceFor(cmd), o.Options)
	if err != nil {
		return err
	}
	if err := o.print(cmd.OutOrStdout(), report); err != nil {
		return err
	}
	if !report.OK() {
		return exit.Error{Code: exit.CodeNegative}
	}
	return nil
}

func (o *command) print(w io.Writer, report *check.Report) error {
	switch o.Format.Format {
	case junitFormat:
		return check.JUnit(w, report, time.Now())
	case sarifFormat:
		return check.SARIF(w, report)
	case githubFormat:
		return check.GitHub(w, report)
	}
	return o.Format.Write(w, report)
}
