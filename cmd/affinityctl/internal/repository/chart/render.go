package chart

import (
	"errors"
	"path"
	"regexp"
	"strings"
	"text/template"

	"helm.sh/helm/v4/pkg/chart/common"
	helmchart "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/engine"
)

// render returns the rendered text of each template, keyed by Helm's template name. If mark is set, it
// is applied to each template's source first. The chart is then reloaded, because Helm modifies a chart
// while it processes the values.
func (c *Chart) render(mark func(name, source string) string) (map[string]string, error) {
	fresh := c.chart
	if mark != nil {
		var err error
		if fresh, err = c.options.loadChart(); err != nil {
			return nil, err
		}
	}
	values, err := c.renderValues(fresh)
	if err != nil {
		return nil, err
	}
	if mark != nil {
		markAll(fresh, mark)
	}
	rendering := engine.Engine{}
	if c.lookup != nil {
		rendering.CustomTemplateFuncs = template.FuncMap{"lookup": c.lookup}
	}
	rendered, err := rendering.Render(fresh, values)
	if err != nil {
		return nil, c.formatRenderError(err)
	}
	return rendered, nil
}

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
	prefix := regexp.MustCompile(`\b` + regexp.QuoteMeta(c.chart.Name()) + `/((?:charts/[^/\s]+/)*templates/)`)
	return errors.New(prefix.ReplaceAllStringFunc(text, func(found string) string { return stripInstallNumber(c.filePath(found)) + "/" }))
}
