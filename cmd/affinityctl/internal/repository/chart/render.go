package chart

import (
	"context"
	"errors"
	"fmt"
	"path"
	"regexp"
	"strings"
	"text/template"

	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/chart/common/util"
	helmchart "helm.sh/helm/v4/pkg/chart/v2"
	chartutil "helm.sh/helm/v4/pkg/chart/v2/util"
	"helm.sh/helm/v4/pkg/engine"
)

// render returns the rendered text of each template, keyed by Helm's template name. Helm modifies a chart while it
// processes the values.
//
// If mark is nil, render uses c.chart, and so modifies it. Otherwise it loads a fresh copy of the chart, and applies
// mark to each template's source before rendering. Chart.Lines uses that to insert line markers.
func (c *Chart) render(mark func(name, source string) string) (map[string]string, error) {
	loaded := c.chart
	if mark != nil {
		var err error
		if loaded, err = c.options.loadChart(); err != nil {
			return nil, err
		}
	}
	values, err := c.renderValues(loaded)
	if err != nil {
		return nil, err
	}
	if mark != nil {
		markAll(loaded, mark)
	}

	rendering := engine.Engine{}
	if c.lookup != nil {
		rendering.CustomTemplateFuncs = template.FuncMap{"lookup": c.lookup}
	}
	// Helm passes the context only to its own lookup function, which is not used here.
	rendered, err := rendering.RenderWithContext(context.Background(), loaded, values)
	if err != nil {
		return nil, c.formatRenderError(err)
	}
	return rendered, nil
}

// markAll applies mark to the source of each template of a chart and its subcharts.
func markAll(c *helmchart.Chart, mark func(name, source string) string) {
	for i, file := range c.Templates {
		if strings.HasPrefix(path.Base(file.Name), "_") {
			continue // a helper's output is embedded in other templates
		}
		name := path.Join(c.ChartFullPath(), file.Name)
		c.Templates[i] = &common.File{Name: file.Name, ModTime: file.ModTime, Data: []byte(mark(name, string(file.Data)))}
	}
	for _, sub := range c.Dependencies() {
		markAll(sub, mark)
	}
}

// inlineSeparator matches a "---" that is followed by content on the same line, which Helm accepts. A
// comment counts as content unless a space precedes it.
var inlineSeparator = regexp.MustCompile(`(?m)^---(?:[ \t]+([^-#\s])|([^-\s]))`)

// normalizeSeparators puts each document separator on its own line, to split documents as Helm does.
func normalizeSeparators(text string) string {
	return inlineSeparator.ReplaceAllString(text, "---\n$1$2")
}

var lineBreaks = regexp.MustCompile(`\s*\n\s*`)

// formatRenderError puts a Helm error on one line and replaces template names with paths on disk.
func (c *Chart) formatRenderError(err error) error {
	text := lineBreaks.ReplaceAllString(strings.TrimSpace(err.Error()), ": ")

	// Match the directory in a template name, such as "app/templates/" or "app/charts/db/templates/".
	templateDir := regexp.MustCompile(`\b` + regexp.QuoteMeta(c.chart.Name()) + `/((?:charts/[^/\s]+/)*templates/)`)
	onDisk := func(dir string) string {
		return stripInstallNumber(c.filePath(dir)) + "/" // filePath drops the final slash, and may append a number
	}
	return errors.New(templateDir.ReplaceAllStringFunc(text, onDisk))
}

// renderValues returns the top-level object that templates see. It modifies loaded, which is the chart
// to render. The steps are those of action.Install in Helm 4.3.
func (c *Chart) renderValues(loaded *helmchart.Chart) (common.Values, error) {
	values := cloneValues(c.values)
	if err := chartutil.ProcessDependencies(loaded, values); err != nil {
		return nil, fmt.Errorf("chart %s: dependencies: %w", c.options.Dir, err)
	}

	release := common.ReleaseOptions{
		Name:      c.options.Release,
		Namespace: c.options.Namespace,
		Revision:  1,
		IsInstall: !c.options.isUpgrade,
		IsUpgrade: c.options.isUpgrade,
	}
	if release.IsUpgrade {
		release.Revision = 2
	}

	if !c.options.skipSchema {
		dropped, err := dropExternalSchemas(loaded)
		if err != nil {
			return nil, fmt.Errorf("chart %s: %w", c.options.Dir, err)
		}
		if dropped {
			c.skippedSchema = true
		}
	}

	all, err := util.ToRenderValuesWithSchemaValidation(loaded, values, release, c.capabilities, c.options.skipSchema)
	if err != nil {
		return nil, fmt.Errorf("chart %s: %w", c.options.Dir, err)
	}
	return all, nil
}
