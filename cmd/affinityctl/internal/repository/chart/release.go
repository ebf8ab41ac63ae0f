package chart

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"

	"github.com/fluxcd/pkg/apis/meta"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/flux"
	"github.com/cozystack/affinityclass/lineage"
)

// Release makes up a HelmRelease that installs the chart with the given class and extra annotations. It is for a
// chart that is checked without a HelmRelease, and it sets the fields of the Chart that depend on that.
func (c *Chart) Release(class string, annotations map[string]string) (*manifest.Document, error) {
	// Extra annotations have an effect only on a HelmRelease. Without any, the user may be using plain Helm.
	c.plainHelm = len(annotations) == 0
	// The real settings for hooks are not known, so any hook may run.
	c.runsAllHooks = true

	allAnnotations := map[string]string{}
	if class != "" {
		allAnnotations[policy.ClassAnnotation] = class
	}
	maps.Copy(allAnnotations, annotations)

	text, err := json.Marshal(map[string]any{
		"apiVersion": lineage.HelmRelease.Group + "/v2", "kind": lineage.HelmRelease.Kind,
		"metadata": map[string]any{"name": c.options.Release, "namespace": c.options.Namespace, "annotations": allAnnotations},
		"spec":     map[string]any{"chart": map[string]any{"spec": map[string]any{"chart": c.chart.Name()}}, "values": c.values},
	})
	if err != nil {
		return nil, fmt.Errorf("chart %s: the values: %w", c.options.Dir, err)
	}
	documents, err := manifest.Read(c.options.Dir, bytes.NewReader(text))
	if err != nil {
		return nil, err
	}
	return &documents[0], nil // the text is exactly one object
}

// releaseSpec holds the fields of a HelmRelease that control how its chart is installed.
type releaseSpec struct {
	Chart struct {
		Kind string          `json:"kind"`
		Spec flux.SourceSpec `json:"spec"`
	} `json:"chart"`
	ChartRef           flux.Reference         `json:"chartRef"`
	Install            helmAction             `json:"install"`
	Upgrade            helmAction             `json:"upgrade"`
	Rollback           helmAction             `json:"rollback"`
	Uninstall          helmAction             `json:"uninstall"`
	Test               helmTests              `json:"test"`
	CommonMetadata     flux.Metadata          `json:"commonMetadata"`
	PostRenderStrategy string                 `json:"postRenderStrategy"`
	ReleaseName        string                 `json:"releaseName"`
	TargetNamespace    string                 `json:"targetNamespace"`
	KubeConfig         map[string]any         `json:"kubeConfig"`
	Values             map[string]any         `json:"values"`
	ValuesFrom         []meta.ValuesReference `json:"valuesFrom"`
	PostRenderers      []kustomization        `json:"postRenderers"`

	userValues map[string]any // the values without the class
}

// readSpec decodes the spec of a HelmRelease. It decodes spec.values twice: as it is, and without the class that
// admission has delivered to it.
func readSpec(release *manifest.Document) (*releaseSpec, error) {
	var object struct {
		Spec releaseSpec `json:"spec"`
	}
	var raw struct {
		Spec struct {
			Values json.RawMessage `json:"values"`
		} `json:"spec"`
	}

	err := errors.Join(json.Unmarshal(release.JSON, &object), json.Unmarshal(release.JSON, &raw))
	if err == nil {
		object.Spec.userValues, err = withoutClass(raw.Spec.Values, release.Object.Annotations)
	}
	if err != nil {
		return nil, &manifest.Error{File: release.File, Index: release.Index, Line: release.Line, Err: err}
	}
	return &object.Spec, nil
}

// withoutClass returns the release's values as the user wrote them, before the class was delivered.
func withoutClass(given json.RawMessage, annotations map[string]string) (map[string]any, error) {
	// A delivery writes the class into the values, and lists what it wrote in the record annotation. Delivering no
	// class removes what an earlier delivery added, in whichever form.
	var noClass jsontext.Value
	form := delivery.Delivery{Form: delivery.Scheduling}
	delivered := delivery.Release{Values: jsontext.Value(given), Record: annotations[delivery.RecordAnnotation]}
	before, _ := form.Deliver(delivered, noClass) // the second result has only warnings

	values := map[string]any{}
	if len(before.Values) == 0 {
		return values, nil
	}
	err := json.Unmarshal(before.Values, &values)
	return values, err
}

func (s *releaseSpec) chart() string {
	return lineage.ChartName(s.Chart.Spec.Chart, s.Chart.Spec.URL, s.ChartRef.Name)
}

// name returns the Helm release name. Source: the API types of Flux's helm-controller.
func (s *releaseSpec) name(release *manifest.Document) string {
	switch {
	case s.ReleaseName != "":
		return s.ReleaseName
	case s.TargetNamespace != "":
		return s.TargetNamespace + "-" + release.Object.Name
	}
	return release.Object.Name
}

// shortenReleaseName makes a name fit Helm's limit as helm-controller does: it keeps the start of the
// name and appends the start of its SHA-256 hash.
func shortenReleaseName(name string) string {
	const maxLength, prefixLength = 53, 40
	if len(name) <= maxLength {
		return name
	}
	withHash := fmt.Sprintf("%s-%x", name[:prefixLength], sha256.Sum256([]byte(name)))
	return withHash[:maxLength]
}

func (s *releaseSpec) namespace(release *manifest.Document) string {
	return cmp.Or(s.TargetNamespace, release.Object.Namespace)
}
