package check

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/chart"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/checkout"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// Run reads the input once (inputs.go), and evaluates it for each --class. One evaluation is checkClass: it
// covers the manifests, the charts of their HelmReleases, and the chart of --chart (chart.go).

// Options are the inputs of a check, apart from the manifests, which the source names.
type Options struct {
	Kustomizations []string // directories to build and check
	ClassFiles     []string // files of AffinityClasses and other context, which is not evaluated
	Classes        []string // evaluate every Pod against each of these classes, whatever its release
	Inject         bool     // evaluate as if injection were on in every namespace
	Creator        string   // the user who creates the Pods, for AffinityExemptions
	PathFiles      []string // files that locate the Pod constraints of custom kinds
	CRDFiles       []string // files of CustomResourceDefinitions
	ServerConfig   string   // the server's configuration file
	Strict         bool     // treat unknown and duplicate fields as errors, and fail if nothing is proved

	Chart          chart.Options // no chart is rendered if Dir is empty
	ChartDirs      []string      // directories of the charts that HelmReleases deploy
	Delivery       string        // a delivery form, or a file written by the deliver command
	PlatformValues []string      // files of values that the platform passes to every chart
	LookupFiles    []string      // files of objects that templates can look up
	Live           bool          // let templates look up objects in the cluster
}

// hasChart reports whether --chart is set.
func (o *Options) hasChart() bool { return o.Chart.Dir != "" }

// run holds the state of one check.
type run struct {
	Options
	source         *source.Source
	inputs         *inputs
	renderedCharts []string
}

// Run evaluates the files of the source, the kustomizations and the chart, as the server would.
func Run(ctx context.Context, src *source.Source, o Options) (*check.Report, error) {
	if o.Live && len(o.LookupFiles) > 0 {
		return nil, errors.New("--lookup and --live cannot be used together")
	}

	o.Chart.Namespace = *src.Namespace
	in, err := o.readInputs(ctx, src)
	if err != nil {
		return nil, err
	}
	if in.isEmpty() && !o.hasChart() { // as after a failed render in a pipeline
		return nil, errors.New("nothing to check: the files contain no objects")
	}

	// Check the input once for each --class, or once against the classes that the objects name.
	classes := o.Classes
	if len(classes) == 0 {
		classes = []string{""}
	}
	r := &run{Options: o, source: src, inputs: in}
	report := check.NewReport()
	for _, class := range classes {
		part, err := r.checkUntilStable(ctx, class)
		if err != nil {
			return nil, err
		}
		report.Merge(part)
	}

	in.reportOmissions(report, r.renderedCharts)

	// If the check proved nothing, Finish warns or, with --strict, adds a result that names the first input path.
	// If the user asked about a class or a chart, the check is expected to have evaluated some Pod.
	paths := append(slices.Concat(src.Files, o.Kustomizations), o.Chart.Dir) // never empty, even if Dir is ""
	wantsPods := len(o.Classes) > 0 || o.hasChart()
	report.Finish(paths[0], wantsPods, o.Strict)
	return report, nil
}

// maxPasses limits how often the charts of the releases are rendered.
const maxPasses = 4

// checkUntilStable runs checkClass, and repeats it if a later release changes how an earlier one is rendered.
// The later release may define an API that the earlier chart looks for, or use a chart of the same name
// from another repository. The report and the error are those of the last pass, so even a failed pass may be repeated.
func (r *run) checkUntilStable(ctx context.Context, class string) (report *check.Report, err error) {
	kinds := r.inputs.Kinds
	initialKinds := kinds.Custom
	for range maxPasses {
		kinds.Custom = initialKinds // drop the kinds that the charts of the previous pass defined
		report, err = r.checkClass(ctx, class)

		// Each EndPass also resets its flag for the next pass, so call both before testing either.
		newAPIs := kinds.APIs.EndPass()
		ambiguousChart := r.inputs.checkout.EndPass()
		if !newAPIs && !ambiguousChart {
			break
		}
	}
	return report, err
}

// checkClass evaluates the input against a class or, if it is empty, against the classes that the
// objects name.
func (r *run) checkClass(ctx context.Context, class string) (*check.Report, error) {
	in := r.inputs.Input
	in.Class = class
	in.Items = slices.Clone(in.Items) // a check changes the items
	if class != "" {
		// Only a missing class is reported here, to add the hint.
		if _, err := in.Compiled(class); errors.Is(err, policy.ErrClassNotFound) {
			return nil, fmt.Errorf("%w; pass its file with --classes", err)
		}
	}

	report := check.NewReport()
	if err := r.checkItems(ctx, &in, report); err != nil {
		return nil, err
	}

	// A repository can deploy to several clusters. Each further cluster has an Input of its own.
	for _, other := range r.inputs.expansion.OtherClusters {
		other.Class = class
		other.Items = slices.Clone(other.Items)
		part := check.NewReport()
		if err := r.checkItems(ctx, &other, part); err != nil {
			return nil, err
		}
		report.Merge(part)
	}

	if r.hasChart() {
		rendered, err := r.checkChart(ctx, in)
		if err != nil {
			return nil, err
		}
		report.Append(rendered)
	}
	return report, nil
}

// checkItems adds the results of the items, followed by those of their releases' charts.
func (r *run) checkItems(ctx context.Context, in *check.Input, report *check.Report) error {
	// Check the releases first, although they are reported last. checkReleases moves the releases that it
	// renders from in.Items to the context, so that check.Run does not evaluate them again.
	releases, err := r.checkReleases(ctx, in)
	if err != nil {
		return err
	}
	manifests, err := check.Run(ctx, *in)
	if err != nil {
		return err
	}

	report.Append(manifests)
	report.Append(releases)

	// A pull request can annotate only its own files, so a result in a downloaded file is moved to the object
	// in the repository that deploys that file.
	report.PointAtDeployers(func(file string) bool {
		return !checkout.Exists(file) || r.inputs.checkout.IsDownload(file) // a file in an archive does not exist
	})
	return nil
}
