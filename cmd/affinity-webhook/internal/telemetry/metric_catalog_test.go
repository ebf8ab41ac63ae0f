package telemetry

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cozystack/affinityclass/cmd/affinity-webhook/internal/httpserver"
	"github.com/cozystack/affinityclass/webhook"
)

// metricCatalog is a prometheus.Registerer that collects the label names of each metric.
type metricCatalog map[string][]string

func (c metricCatalog) Register(collector prometheus.Collector) error {
	descriptions := make(chan *prometheus.Desc, 16)
	collector.Describe(descriptions)
	close(descriptions)
	for description := range descriptions {
		name, labels, err := parseDescription(description)
		if err != nil {
			return err
		}
		c[name] = labels
	}
	return nil
}

func (c metricCatalog) MustRegister(collectors ...prometheus.Collector) {
	for _, collector := range collectors {
		if err := c.Register(collector); err != nil {
			panic(err)
		}
	}
}

func (c metricCatalog) Unregister(prometheus.Collector) bool { return false }

var descriptionPattern = regexp.MustCompile(`fqName: "(\w+)".*variableLabels: \{([\w,]*)\}`)

func parseDescription(description *prometheus.Desc) (name string, labels []string, err error) {
	parts := descriptionPattern.FindStringSubmatch(description.String())
	if parts == nil {
		return "", nil, fmt.Errorf("cannot parse the metric description: %s", description)
	}
	if parts[2] != "" {
		labels = strings.Split(parts[2], ",")
	}
	return parts[1], labels, nil
}

// servedMetrics returns all metrics that the server defines.
func servedMetrics(t *testing.T) metricCatalog {
	t.Helper()
	c := metricCatalog{}
	webhook.NewMetrics(c)
	NewLineageMetrics(c)
	RegisterGauges(c, Sources{})
	httpserver.New(httpserver.Options{}, c)
	if len(c) < 8 {
		t.Fatalf("only %d metrics are served: %v", len(c), c)
	}
	return c
}

var (
	selector  = regexp.MustCompile(`\b(affinity_\w+?)(_bucket)?\b(?:\{([^}]*)\})?`)
	matcher   = regexp.MustCompile(`(\w+)\s*(?:=~|!~|!=|=)`)
	grouping  = regexp.MustCompile(`\bby \(([^)]*)\)`)
	separator = regexp.MustCompile(`\s*,\s*`)
)

// checkExpression checks that a PromQL expression uses only served metrics and their labels. It
// adds the metrics to used.
func (c metricCatalog) checkExpression(expression string, used map[string]bool) error {
	known := map[string]bool{}
	for _, part := range selector.FindAllStringSubmatch(expression, -1) {
		name, bucket := part[1], part[2] != ""
		labels, ok := c[name]
		if !ok {
			return fmt.Errorf("no metric %s is served", name)
		}
		used[name] = true
		for _, label := range labels {
			known[label] = true
		}
		known["le"] = known["le"] || bucket
		for _, label := range matcher.FindAllStringSubmatch(part[3], -1) {
			if !slices.Contains(labels, label[1]) {
				return fmt.Errorf("metric %s has no label %s", name, label[1])
			}
		}
	}
	if len(known) == 0 && len(selector.FindString(expression)) == 0 {
		return fmt.Errorf("uses none of the server's metrics: %s", expression)
	}
	for _, labels := range grouping.FindAllStringSubmatch(expression, -1) {
		for _, label := range separator.Split(labels[1], -1) {
			if !known[label] {
				return fmt.Errorf("groups by %s, which no metric in it has: %s", label, expression)
			}
		}
	}
	return nil
}
