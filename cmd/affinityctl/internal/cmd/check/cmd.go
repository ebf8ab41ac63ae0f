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

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
)

// The additional output formats, for CI systems.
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
		Use:   "check (-f FILE | -k DIR | --chart DIR)...",
		Short: "Check manifests, a kustomization or a chart against classes",
		Long: `Evaluate the Pods and Pod templates in manifests, a kustomization, a Helm chart, or a Flux
or Argo CD repository, as the server would. No cluster is needed. See "affinityctl help
input" and "affinityctl help unknown".

The exit status is 1 if something is denied or Unknown. An input without objects, or
without the class of --class, is invalid.`,
		Example: `  # Gate any chart in CI
  kubectl get affinityclasses -o yaml > classes.yaml
  affinityctl check --chart . --classes classes.yaml --class dc1 \
    --inject --lookup /dev/null --strict

  # Check a Flux or Argo CD repository
  affinityctl check -R -f . --classes classes.yaml --lookup /dev/null --strict`,
		Args: cmdutil.RejectArgs(cmdutil.UseFileFlag),
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	o.addFlags(cmd)
	return cmd
}

func (o *command) addFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringArrayVarP(&o.Files, "filename", "f", nil, "file or directory to check, - for standard input; may be repeated")
	o.AddDirectoryFlags(cmd)
	f.StringArrayVarP(&o.Kustomizations, "kustomize", "k", nil, "directory of a kustomization to build and check, without remote bases; may be repeated")
	f.StringArrayVar(&o.ClassFiles, "classes", nil, "file or directory of AffinityClasses and other objects that are used but not checked; may be repeated")
	f.StringArrayVar(&o.Classes, "class", nil, "check every Pod against this AffinityClass in addition to its own; may be repeated, to check against each")
	f.BoolVar(&o.Inject, "inject", false, "assume injection in every namespace; without it, the input must apply --class by itself")
	f.StringArrayVar(&o.PathFiles, "paths", nil, `file that describes custom resources, as in "help paths"; may be repeated`)
	f.StringArrayVar(&o.CRDFiles, "crds", nil, "file or directory of CRDs, whose schemas are searched for Pod scheduling fields; may be repeated")
	f.StringVar(&o.ServerConfig, "server-config", "", "the server's configuration file, which sets how classes are delivered to charts")
	f.BoolVar(&o.Strict, "strict", false, "treat misspelled, unknown and duplicate fields as errors, and fail if no Pod was checked against a class")
	f.StringVar(&o.Creator, "creator", "", "user who creates the Pods, for matching AffinityExemptions, such as system:serviceaccount:ci:deployer")
	o.AddRuleFlags(cmd)
	o.addChartFlags(cmd)
	*o.Namespace = metav1.NamespaceDefault
	o.AddFlags(cmd, "namespace for objects that do not set one")
}

// addChartFlags adds --chart and the flags that depend on it.
func (o *command) addChartFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&o.Chart.Dir, "chart", "", "chart to render as Flux would, and check")
	f.StringArrayVar(&o.Chart.Values, "values", nil, "values file for the chart; may be repeated, and later files take precedence")
	f.StringArrayVar(&o.Chart.Set, "set", nil, "chart value as key=value; may be repeated")
	f.StringVar(&o.Chart.Release, "release-name", "", "name of the release (default: the name of the chart)")
	f.StringVar(&o.Chart.KubeVersion, "kube-version", "", "Kubernetes version for Capabilities.KubeVersion")
	f.StringArrayVar(&o.Chart.APIVersions, "api-versions", nil, "additional API version for Capabilities.APIVersions, such as monitoring.coreos.com/v1; may be repeated")
	f.StringVar(&o.Delivery, "delivery", "", `how the class reaches the chart: pod, scheduling, values, postRenderer, none, or a file from "deliver"`)
	f.StringArrayVar(&o.ChartDirs, "charts", nil, "directory of downloaded charts and other sources, or NAME=DIR for one chart; may be repeated")
	f.StringArrayVar(&o.PlatformValues, "platform-values", nil, "values file that the platform passes to every chart, such as _cluster; may be repeated")
	f.StringArrayVar(&o.LookupFiles, "lookup", nil, "file or directory of all objects that the lookup template function can find; may be repeated")
	f.BoolVar(&o.Live, "live", false, "let the lookup template function read the cluster with your credentials")
	o.SkipsCluster = func() bool { return !o.Live }
}

// validateFlags rejects chart flags without --chart, and connection flags without --live. If several flags
// are invalid, it returns the error of the last one that it visits.
func (o *command) validateFlags(cmd *cobra.Command) (err error) {
	chartFlags := []string{"values", "set", "release-name", "delivery"}
	renderFlags := []string{"kube-version", "api-versions", "platform-values", "lookup", "live"}
	mayRender := o.Chart.Dir != "" || len(o.ChartDirs) > 0 || o.Recursive

	cmd.Flags().Visit(func(flag *pflag.Flag) {
		if _, connects := flag.Annotations[cmdutil.ConnectionAnnotation]; connects && !o.Live {
			err = fmt.Errorf("--%s requires --live", flag.Name)
		}
		if slices.Contains(chartFlags, flag.Name) && o.Chart.Dir == "" {
			err = fmt.Errorf("--%s requires --chart", flag.Name)
		}
		if slices.Contains(renderFlags, flag.Name) && !mayRender {
			err = fmt.Errorf("--%s requires --chart or --charts, or -R for the charts in a directory", flag.Name)
		}
	})
	return err
}

func (o *command) run(cmd *cobra.Command) error {
	if len(o.Files)+len(o.Kustomizations) == 0 && o.Chart.Dir == "" {
		return fmt.Errorf("specify what to check with -f FILE, -f DIR, -f -, -k DIR or --chart DIR")
	}
	// A single empty --class is accepted, and Run then checks against the classes that the objects name.
	if len(o.Classes) > 1 && slices.Contains(o.Classes, "") {
		return fmt.Errorf("--class is empty; give it the name of an AffinityClass")
	}
	if err := o.validateFlags(cmd); err != nil {
		return err
	}

	hadSettings := o.Settings != nil // from the cluster, with --live
	report, err := Run(cmd.Context(), o.SourceFor(cmd), o.Options)
	if err != nil {
		return err
	}
	if !hadSettings { // Run may have found them in the files of --classes
		o.WarnOfOverrides()
	}
	if err := o.print(cmd.OutOrStdout(), cmd.ErrOrStderr(), report); err != nil {
		return err
	}
	if !report.OK() {
		return exit.Error{Code: exit.CodeNegative}
	}
	return nil
}

func (o *command) print(w, stderr io.Writer, report *check.Report) error {
	report.Redact()

	// These formats have no place for warnings and notes.
	if o.Format.Format == junitFormat || o.Format.Format == sarifFormat {
		fmt.Fprint(stderr, report.Remarks(output.Width(stderr)))
	}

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
