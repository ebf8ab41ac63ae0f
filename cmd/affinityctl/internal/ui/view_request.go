package ui

import (
	"cmp"
	"html/template"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// viewRequest is one HTTP request for a view. It runs the view's queries and tracks the age of their
// results.
type viewRequest struct {
	*server
	*http.Request
	view     *view
	user     User
	access   access
	bound    *template.Template // see render
	used     []freshness        // of the results that the page shows
	at       time.Time          // of the oldest data in those results
	warnings []string           // from the commands
}

func (s *server) newViewRequest(r *http.Request, v *view) *viewRequest {
	user, _ := r.Context().Value(userKey{}).(User)
	return &viewRequest{server: s, Request: r, view: v, user: user, at: time.Now()}
}

// namespace returns the namespace that the request selects, or "" for all.
func (req *viewRequest) namespace() string {
	return cmp.Or(req.PathValue("namespace"), req.field("namespace"))
}

// field returns a field of the form, without the spaces around it.
func (req *viewRequest) field(name string) string { return strings.TrimSpace(req.FormValue(name)) }

// splitList splits a list that a user has typed at its commas and spaces.
func splitList(list string) []string { return strings.Fields(strings.ReplaceAll(list, ",", " ")) }

// readAccess finds the namespaces that the user may read.
func (req *viewRequest) readAccess() error {
	q := req.accessQuery()
	result, err := req.results.get(req.Context(), req.user, q)
	if err != nil {
		return err
	}
	report, err := result.filteredReport(q)
	if found, ok := report.(*access); ok {
		req.access = *found
	}
	return err
}

// ageMillis returns the age of the page's data. The browser's clock may differ from ours, so it gets no timestamp.
func (req *viewRequest) ageMillis() int64 { return time.Since(req.at).Milliseconds() }

func (req *viewRequest) links() links {
	return links{at: req.URL, access: req.access, form: req.Form}
}

// search returns a function that reports whether a name contains the search parameter, ignoring case.
func (req *viewRequest) search() func(name string) bool {
	text := strings.ToLower(req.field("search"))
	return func(name string) bool { return text == "" || strings.Contains(strings.ToLower(name), text) }
}

// searchRows returns the rows whose name matches the search parameter. It does not modify all.
func searchRows[T any](req *viewRequest, all []T, name func(*T) string) []T {
	matches := req.search()
	return slices.DeleteFunc(slices.Clone(all), func(row T) bool { return !matches(name(&row)) })
}

// report returns the filtered report of a query, and records its age and its warnings in the request.
func (req *viewRequest) report(q query) (output.Report, error) {
	if q.empty() { // a JSON request with an empty form
		return nil, invalidInput("the request is empty: fill in the form")
	}
	result, err := req.results.get(req.Context(), req.user, q)
	if err != nil {
		return nil, err
	}

	req.used = append(req.used, result.freshness)
	req.at = slices.MinFunc([]time.Time{req.at, result.dataTime()}, time.Time.Compare)

	// With a report, Error holds warnings. The queries of one page may repeat them.
	for line := range strings.Lines(result.Error) {
		if warning := strings.TrimSpace(line); !slices.Contains(req.warnings, warning) {
			req.warnings = append(req.warnings, warning)
		}
	}
	return result.filteredReport(q)
}

// read runs a query and returns a shallow copy of its report. The slices and maps of the copy belong
// to the cached report and must not be modified.
func read[T any](req *viewRequest, q query) (T, error) {
	var zero T
	q.live = true
	report, err := req.report(q)
	if err != nil {
		return zero, err
	}
	typed, err := reportAs[*T](report)
	if err != nil {
		return zero, err
	}
	return *typed, nil
}
