package delivery_test

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
)

const configured = `
deliveries:
- {chart: traefik, delivery: values, values: {nodeSelector: nodeSelector}}
- {chart: closed, delivery: postRenderer}
`

func TestConfigFor_Precedence(t *testing.T) {
	config, err := delivery.ReadConfig([]byte(configured))
	if err != nil {
		t.Fatal(err)
	}
	var manyPaths []string
	for i := range 129 {
		manyPaths = append(manyPaths, fmt.Sprintf("p%d: nodeSelector", i))
	}
	at := func(place string) map[string]delivery.Part {
		return map[string]delivery.Part{place: delivery.NodeSelector}
	}
	for _, tt := range []struct {
		name, chart string
		annotations map[string]string
		want        delivery.Delivery
		wrong       string // the annotation that is invalid, if any
	}{
		{"default", "web", nil, delivery.Delivery{Form: delivery.Scheduling}, ""},
		{"config", "traefik", nil, delivery.Delivery{Form: delivery.Values, Values: at("nodeSelector")}, ""},
		{"config, with the chart given by path", "./charts/closed", nil, delivery.Delivery{Form: delivery.PostRenderer}, ""},
		{"the form annotation overrides the config", "closed", map[string]string{delivery.FormAnnotation: "none"}, delivery.Delivery{Form: delivery.None}, ""},
		{"the values annotation overrides the config", "traefik", map[string]string{delivery.ValuesAnnotation: "a.b: nodeSelector"}, delivery.Delivery{Form: delivery.Values, Values: at("a.b")}, ""},
		{"form from the annotation, paths from the config", "traefik", map[string]string{delivery.FormAnnotation: "values"}, delivery.Delivery{Form: delivery.Values, Values: at("nodeSelector")}, ""},
		{"the inject-values annotation", "closed", map[string]string{delivery.InjectAnnotation: "false"}, delivery.Delivery{Form: delivery.None}, ""},
		{"no such form", "web", map[string]string{delivery.FormAnnotation: "magic"}, delivery.Delivery{}, delivery.FormAnnotation},
		{"no paths", "web", map[string]string{delivery.FormAnnotation: "values"}, delivery.Delivery{}, delivery.FormAnnotation},
		{"not a map", "web", map[string]string{delivery.ValuesAnnotation: "- a"}, delivery.Delivery{}, delivery.ValuesAnnotation},
		{"no such part", "web", map[string]string{delivery.ValuesAnnotation: "a: selector"}, delivery.Delivery{}, delivery.ValuesAnnotation},
		{"an element of a list", "web", map[string]string{delivery.ValuesAnnotation: "a[0].b: nodeSelector"}, delivery.Delivery{}, delivery.ValuesAnnotation},
		{"nested paths", "web", map[string]string{delivery.ValuesAnnotation: "{a: affinity, a.nodeAffinity: nodeAffinity}"}, delivery.Delivery{}, delivery.ValuesAnnotation},
		{"an empty step", "web", map[string]string{delivery.ValuesAnnotation: "a..b: nodeSelector"}, delivery.Delivery{}, delivery.ValuesAnnotation},
		{"a path that is too deep", "web", map[string]string{delivery.ValuesAnnotation: strings.Repeat("a.", 16) + "b: nodeSelector"}, delivery.Delivery{}, delivery.ValuesAnnotation},
		{"too many paths", "web", map[string]string{delivery.ValuesAnnotation: strings.Join(manyPaths, "\n")}, delivery.Delivery{}, delivery.ValuesAnnotation},
		{"an annotation that is too long", "web", map[string]string{delivery.ValuesAnnotation: "a: nodeSelector" + strings.Repeat(" ", 64<<10)}, delivery.Delivery{}, delivery.ValuesAnnotation},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got, err := config.For(tt.chart, tt.annotations)
			var wrong *delivery.Error
			if errors.As(err, &wrong) != (tt.wrong != "") || tt.wrong != "" && wrong.Annotation != tt.wrong {
				t.Fatalf("error %v", err)
			}
			if diff := cmp.Diff(tt.want, got); tt.wrong == "" && diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestReadConfig_ErrorNamesField(t *testing.T) {
	for text, want := range map[string]string{
		"deliveries: [{delivery: none}]":                             "deliveries[0].chart",
		"deliveries: [{chart: a, delivery: values}]":                 "deliveries[0].values",
		"deliveries: [{chart: a, delivery: values, values: {x: z}}]": "deliveries[0].values[x]",
		"delivery: []":                         "delivery",
		"valuesFrom: [ConfigMap, Secret, Pod]": "valuesFrom[2]",
	} {
		if _, err := delivery.ReadConfig([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
	}
}

// The webhook chart ships an example configuration for well-known charts.
func TestReadConfig_ChartExample(t *testing.T) {
	text, err := os.ReadFile("../../charts/affinity-webhook/examples/deliveries.yaml")
	if err != nil {
		t.Fatal(err)
	}
	config, err := delivery.ReadConfig(text)
	if err != nil || len(config.Deliveries) != 10 {
		t.Errorf("%d charts, %v", len(config.Deliveries), err)
	}
}

func TestOutdated_ComparesTheRecordWithTheForm(t *testing.T) {
	config, err := delivery.ReadConfig([]byte(configured + `- {chart: own, delivery: none}
- {chart: ./apps/db, delivery: none}
- {chart: spot, delivery: values, values: {affinity: affinity}}`))
	if err != nil {
		t.Fatal(err)
	}
	const preferred = `{"class":{},"places":[{"path":["affinity"],"part":"affinity"},{"path":["affinity"],"part":"affinity","preferred":true}]}`
	for name, tt := range map[string]struct {
		target delivery.Target
		record string
		want   bool
	}{
		"_scheduling with a leftover record":   {delivery.Target{Chart: "web", Given: true}, `{"class":{}}`, true},
		"none with a leftover record":          {delivery.Target{Chart: "own"}, `{"class":{}}`, true},
		"a post renderer beside _scheduling":   {delivery.Target{Chart: "closed", Given: true}, `{"class":{}}`, true},
		"a post renderer is missing":           {delivery.Target{Chart: "closed"}, "", true},
		"values with preferences":              {delivery.Target{Chart: "spot"}, preferred, false},
		"values beside _scheduling":            {delivery.Target{Chart: "spot", Given: true}, preferred, true},
		"the installed chart is not recorded":  {delivery.Target{InstalledChart: "own"}, "", true},
		"only the installed chart is recorded": {delivery.Target{InstalledChart: "own"}, `{"chart":"own"}`, false},
		"the installed chart's post renderer":  {delivery.Target{InstalledChart: "closed"}, `{"chart":"closed","class":{}}`, false},
		"the chart in the spec comes first":    {delivery.Target{Chart: "own", InstalledChart: "closed"}, "", false},
		"the installed chart has no entry":     {delivery.Target{InstalledChart: "web", Given: true}, "", false},
		"an entry for a whole path":            {delivery.Target{Chart: "./apps/db"}, "", false},
	} {
		tt.target.Annotations = map[string]string{delivery.RecordAnnotation: tt.record}
		if got := config.Outdated(tt.target); got != tt.want {
			t.Errorf("%s: got %t, want %t", name, got, tt.want)
		}
	}
}
