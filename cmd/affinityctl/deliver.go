package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/spf13/cobra"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/chart"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

func newDeliver() *cobra.Command {
	var options chart.Options
	cmd := &cobra.Command{
		Use:   "deliver --chart DIR",
		Short: "Propose how a class reaches a chart, as annotations of its HelmRelease",
		Long: `Propose how a class reaches a chart, as annotations of its HelmRelease.

A chart with cozy-lib needs none. For any other chart the places of its values are
listed that are called nodeSelector, affinity, nodeAffinity or tolerations, those of
subcharts too. Where there is none, a post renderer sets the class.

affinityctl check --chart DIR --delivery FILE proves what is proposed here.

Exit codes: 0 proposed, 2 the chart cannot be read.`,
		Example: `  # the annotations, ready to paste
  affinityctl deliver --chart .

  # do they keep every Pod of the chart in its class?
  affinityctl deliver --chart . > delivery.yaml
  affinityctl check --chart . --delivery delivery.yaml --classes classes/ --class dc1`,
		Args: byFlag("name the chart with --chart ARG"),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if options.Dir == "" {
				return errors.New("name the chart with --chart DIR")
			}
			report, err := runDeliver(options)
			if err != nil {
				return err
			}
			return report.write(cmd.OutOrStdout())
		},
	}
	f := cmd.Flags()
	f.StringVar(&options.Dir, "chart", "", "chart to look at")
	f.StringArrayVar(&options.Values, "values", nil, "file of values for the chart, which may switch subcharts on; may be repeated")
	f.StringArrayVar(&options.Set, "set", nil, "single value for the chart, key=value; may be repeated")
	return cmd
}

// annotated is the part of a HelmRelease that says how its class is delivered.
type annotated struct {
	Metadata struct {
		Annotations map[string]string `json:"annotations"`
	} `json:"metadata"`
}

func annotationsOf(d delivery.Delivery) (map[string]string, error) {
	annotations := map[string]string{delivery.FormAnnotation: string(d.Form)}
	if len(d.Values) > 0 {
		text, err := yaml.Marshal(d.Values)
		if err != nil {
			return nil, err
		}
		annotations[delivery.ValuesAnnotation] = string(text)
	}
	return annotations, nil
}

// write prints the notes as YAML comments, and then the annotations.
func (r *deliverReport) write(w io.Writer) error {
	var release annotated
	var err error
	if release.Metadata.Annotations, err = annotationsOf(r.Delivery); err != nil {
		return err
	}
	text, err := yaml.Marshal(release)
	if err != nil {
		return err
	}
	for _, note := range r.Notes {
		fmt.Fprint(w, output.Comments(note))
	}
	_, err = w.Write(text)
	return err
}

// deliveryOf are the annotations that --delivery stands for: a form, or a file of what
// deliver has written.
func deliveryOf(c *chart.Chart, asked string) (map[string]string, error) {
	switch delivery.Form(asked) {
	case "":
		return nil, nil
	case delivery.Scheduling, delivery.PostRenderer, delivery.None:
		return map[string]string{delivery.FormAnnotation: asked}, nil
	case delivery.Values:
		proposal, _, err := c.Propose()
		if err == nil && proposal.Form != delivery.Values {
			err = fmt.Errorf("--delivery values: the chart has no places of its own: %s is proposed", proposal.Form)
		}
		if err != nil {
			return nil, err
		}
		return annotationsOf(proposal)
	}
	text, err := os.ReadFile(asked)
	if err != nil {
		return nil, fmt.Errorf("--delivery: neither a form nor a file: %w", err)
	}
	var release annotated
	if err := yaml.Unmarshal(text, &release); err != nil {
		return nil, fmt.Errorf("--delivery %s: %w", asked, err)
	}
	if !delivers(release.Metadata.Annotations) {
		return nil, fmt.Errorf("--delivery %s: it has none of the annotations that affinityctl deliver writes; a file of values goes with --values", asked)
	}
	if _, err := (delivery.Config{}).For("", release.Metadata.Annotations); err != nil {
		return nil, fmt.Errorf("--delivery %s: %w", asked, err)
	}
	return release.Metadata.Annotations, nil
}

// delivers says whether any of the annotations is about how a class is delivered.
func delivers(annotations map[string]string) bool {
	return slices.ContainsFunc([]string{delivery.FormAnnotation, delivery.ValuesAnnotation, delivery.InjectAnnotation}, func(name string) bool {
		return annotations[name] != ""
	})
}

// deliverReport is a proposal for how a class reaches a chart.
type deliverReport struct {
	Delivery delivery.Delivery
	Notes    []string
}

// runDeliver loads a chart and proposes a delivery for it.
func runDeliver(options chart.Options) (*deliverReport, error) {
	loaded, err := chart.Load(options)
	if err != nil {
		return nil, err
	}
	proposal, notes, err := loaded.Propose()
	if err != nil {
		return nil, err
	}
	return &deliverReport{Delivery: proposal, Notes: notes}, nil
}
