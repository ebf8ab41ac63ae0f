package ui

import (
	"bytes"
	"embed"
	"encoding/hex"
	"hash/maphash"
	"html/template"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file renders the HTML templates of the web UI.

//go:embed assets
var assets embed.FS

// parsedTemplates parses the templates on first use, so that other commands start without that cost. They are never
// executed, because bindTemplates could not clone them afterwards.
var parsedTemplates = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("").Funcs(template.FuncMap{
		"age":              output.Age,
		"bars":             nodeBars,
		"capitalize":       capitalize,
		"colour":           func(severity output.Severity) string { return colours[severity] },
		"explainForbidden": explainForbidden,
		"firstListed":      func(names []string) []string { return names[:min(len(names), output.MaxListed)] },
		"forPage":          forPage,
		"heading":          func(column string) string { return capitalize(strings.ToLower(column)) },
		"join":             strings.Join,
		"path":             path,
		"plural":           output.Plural,
		"shortSource":      shortSource,
		"some":             output.JoinShort,
		"splitAfter":       strings.SplitAfter,
		"splitClasses":     splitClasses,
		"splitNotes":       splitNotes,
		"timestamp":        timestamp,
		"verdicts":         func() []review.Kind { return verdicts },
		"ways":             output.DescribeWays,
		"words":            strings.Fields,
	}).Funcs(requestFuncs(nil)).ParseFS(assets, "assets/*.html"))
})

// plainTemplates render the frame and the errors, which link to no object.
var plainTemplates = sync.OnceValue(func() *template.Template { return bindTemplates(nil) })

// bindTemplates returns the templates with the requestFuncs of a request.
func bindTemplates(req *viewRequest) *template.Template {
	return template.Must(parsedTemplates().Clone()).Funcs(requestFuncs(req))
}

// requestFuncs returns the functions for the links and options that depend on the user and the cluster. They are
// functions, because a nested template cannot reach the data of its page.
func requestFuncs(req *viewRequest) template.FuncMap {
	return template.FuncMap{
		"actionFor": req.actionFor, "linkTo": req.linkTo, "classPath": req.classPath, "denialPath": req.denialPath,
		"namespacePath": req.namespacePath, "nodePath": req.nodePath, "releasePath": req.releasePath, "workloadPath": req.workloadPath,
		"classChoices": req.classChoices, "nodeChoices": req.nodeChoices, "taintChoices": req.taintChoices,
	}
}

// render executes a template of the view.
func (req *viewRequest) render(name string, data any) (template.HTML, error) {
	if req.bound == nil {
		req.bound = bindTemplates(req)
	}
	return execute(req.bound, name, data)
}

// path builds a URL path, escaping each segment.
func path(parts ...string) string {
	text := ""
	for _, part := range parts {
		text += "/" + url.PathEscape(part)
	}
	return text
}

// execute executes a template. It returns empty HTML if the template does not exist, because some
// templates, such as the form of a view, are optional.
func execute(templates *template.Template, name string, data any) (template.HTML, error) {
	if templates.Lookup(name) == nil {
		return "", nil
	}
	var text bytes.Buffer
	if err := templates.ExecuteTemplate(&text, name, data); err != nil {
		return "", err
	}
	return template.HTML(output.Visible(text.String())), nil // #nosec G203 -- a template has escaped it
}

var seed = maphash.MakeSeed()

// contentHash returns a short hash by which the browser recognizes content that it shows already.
func contentHash(content template.HTML) string {
	return hex.EncodeToString(strconv.AppendUint(nil, maphash.String(seed, string(content)), 36))
}

// links builds the URLs of a view. All selections are kept in the query string.
type links struct {
	at     *url.URL // the URL of the current request
	access access
	form   url.Values // the query, and the manifest that it refers to
}

// HasManifestForm reports whether the user has submitted the form for a manifest, even an empty one.
func (l links) HasManifestForm() bool { return l.form.Has("manifest") || l.form.Has("submission") }

// OtherFields returns the parameters of the URL except the namespace, for a form that must pass them on.
func (l links) OtherFields() url.Values {
	fields := url.Values{}
	for name, values := range l.at.Query() {
		if name != "namespace" {
			fields[name] = output.MapSlice(values, withoutCarriageReturns)
		}
	}
	return fields
}

// withNamespace returns a path with a namespace parameter, unless namespace is empty.
func withNamespace(path, namespace string) string {
	if namespace == "" {
		return path
	}
	return path + "?" + url.Values{"namespace": {namespace}}.Encode()
}

// maxNamespaceChoices limits the namespace picker. With more namespaces, the user types a name.
const maxNamespaceChoices = 1000

// NamespaceChoices returns the options of the namespace picker, or nil if the user must type a name.
func (l links) NamespaceChoices() []string {
	all := l.access.Namespaces
	selected := l.Has("namespace")
	isUnlisted := selected != "" && !slices.Contains(all, selected)
	if len(all) > maxNamespaceChoices || isUnlisted {
		return nil
	}
	return all
}

// Limited reports whether the user may read only some namespaces.
func (l links) Limited() bool { return l.access.Limited }

// DefaultNamespace returns the namespace that a command uses if the form names none.
func (l links) DefaultNamespace() string { return l.access.Default }

// With returns the current URL with the given name and value pairs set. An empty value removes the
// parameter.
func (l links) With(pairs ...string) string {
	query := l.at.Query()
	for i := 0; i+1 < len(pairs); i += 2 {
		name, value := pairs[i], pairs[i+1]
		if value == "" {
			query.Del(name)
		} else {
			query.Set(name, value)
		}
	}
	return strings.TrimSuffix(l.at.Path+"?"+query.Encode(), "?")
}

// Has returns the value of a query parameter or form field, or "" if it is not set.
func (l links) Has(name string) string { return withoutCarriageReturns(l.form.Get(name)) }

// withoutCarriageReturns converts CRLF to LF, because render would display a carriage return as [U+000D].
func withoutCarriageReturns(text string) string { return strings.ReplaceAll(text, "\r\n", "\n") }

// pages is the pagination state of a list.
type pages struct {
	links
	Parameter string // of the URL, which selects the page
	Page      int    // the current page, from 1
	Last      int    // the last page
	Count     int    // the number of rows on all pages
}

const pageSize = 100

// Pager returns p for the template "pages". In a view that embeds p, the fields of a report could hide those of p.
func (p pages) Pager() pages { return p }

// Previous returns the previous page, or 0.
func (p pages) Previous() int { return p.Page - 1 }

// Next returns the next page, or 0.
func (p pages) Next() int {
	if p.Page == p.Last {
		return 0
	}
	return p.Page + 1
}

// paginate returns the rows of the page that the request selects.
func paginate[T any](req *viewRequest, all []T) ([]T, pages) {
	return paginateBy(req, "page", pageSize, all)
}

// paginateBy is like paginate for a view that has several lists, or larger rows.
func paginateBy[T any](req *viewRequest, parameter string, size int, all []T) ([]T, pages) {
	last := max(1, (len(all)+size-1)/size)
	page, _ := strconv.Atoi(req.FormValue(parameter)) // an invalid number selects the first page
	page = min(max(page, 1), last)

	rows := all[(page-1)*size : min(page*size, len(all))]
	return rows, pages{links: req.links(), Parameter: parameter, Page: page, Last: last, Count: len(all)}
}

// firstRows returns at most limit rows, and the number of rows that it left out.
func firstRows[T any](all []T, limit int) ([]T, int) {
	return all[:min(len(all), limit)], max(0, len(all)-limit)
}

// timestamp formats a time as the API does.
func timestamp(t metav1.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339)
}
