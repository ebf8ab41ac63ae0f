package ui

import (
	"bytes"
	"errors"
	"html/template"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// viewRequest is one look at a view: it asks, and remembers as of when the answers are.
type viewRequest struct {
	*server
	*http.Request
	view     *view
	user     User
	since    time.Time     // of the change that it is to show; zero: none
	began    time.Time     // of the last renewal; zero: none
	at       time.Time     // when the oldest of the answers was asked for
	took     time.Duration // the slowest of them
	warnings []string      // what their verbs warned of
}

func (p *server) newViewRequest(r *http.Request, v *view) *viewRequest {
	user, _ := r.Context().Value(userKey{}).(User)
	return &viewRequest{server: p, Request: r, view: v, user: user, at: time.Now()}
}

// manifest is that of a form, as it is given back: a carriage return would be shown by its number.
func (l *viewRequest) manifest() string {
	return strings.ReplaceAll(l.FormValue("manifest"), "\r\n", "\n")
}

// errNothing says that a form is still empty.
var errNothing = errors.New("the request is empty: fill in the form")

func (l *viewRequest) report(q query) (output.Report, error) {
	if q.empty() {
		return nil, &httpError{http.StatusBadRequest, errNothing.Error()}
	}
	one, err := l.results.get(l.Context(), l.user, q, l.since)
	if err != nil {
		return nil, err
	}
	if one.began.Before(l.at) {
		l.at = one.began
	}
	l.took = max(l.took, one.took())
	l.warnings = slices.AppendSeq(l.warnings, strings.Lines(one.Error))
	return one.filteredReport(q)
}

// read runs a query and returns a shallow copy of its report. The slices and maps of the copy belong
// to the cached report and must not be modified.
func read[T any](l *viewRequest, q query) (T, error) {
	var zero T
	q.live = len(l.view.watch) > 0
	report, err := l.report(q)
	if err != nil {
		return zero, err
	}
	typed, err := reportAs[*T](report)
	if err != nil {
		return zero, err
	}
	return *typed, nil
}

// frame is what stands around each view.
type frame struct {
	Title, Of, At string
	Views         []item
	Sum           string // of the content, to tell whether it changed
	Live          bool
	Form, Content template.HTML // made by templates
}

type item struct {
	Name, Path string
	Current    bool
}

// content draws what of a view is renewed, and its form.
func (l *viewRequest) content() (form, content template.HTML, err error) {
	q, err := l.view.query(l.Request)
	if err != nil {
		return "", "", err
	}
	l.warnings = nil
	data, err := l.view.fill(l, q)
	if err != nil {
		return "", "", err
	}
	form, ofForm := render(l.view.template+"-form", data)
	warnings, ofWarnings := render("notes", l.warnings)
	content, err = render(l.view.template, data)
	return form, warnings + content, errors.Join(ofForm, ofWarnings, err)
}

// maxURLLength is what every proxy lets through.
const maxURLLength = 6000

func (p *server) serve(w http.ResponseWriter, r *http.Request, v *view) {
	l, accepts, counted := p.newViewRequest(r, v), r.Header.Get("Accept"), p.asking
	listens := strings.Contains(accepts, "text/event-stream")
	if listens {
		counted = p.listening
	}
	own, err := counted.enter(l.user)
	if err != nil {
		p.writeError(w, r, statusOf(err), err.Error())
		return
	}
	defer counted.forget(l.user, own)
	if err := r.ParseForm(); err != nil {
		p.writeError(w, r, http.StatusRequestEntityTooLarge, "The request could not be read: "+err.Error())
		return
	}
	if listens {
		l.live(w)
		return
	}
	if strings.Contains(accepts, "application/json") && !strings.Contains(accepts, "text/html") {
		l.json(w)
		return
	}
	if asked := r.PostForm.Encode(); r.Method == http.MethodPost && len(asked) < maxURLLength {
		http.Redirect(w, r, r.URL.Path+"?"+asked, http.StatusSeeOther) // then the URL says all
		return
	}
	form, content, err := l.content()
	if err != nil {
		p.writeError(w, r, statusOf(err), err.Error())
		return
	}
	p.write(w, http.StatusOK, l.frame(form, content))
}

// json writes what the verb prints with -o json.
func (l *viewRequest) json(w http.ResponseWriter) {
	q, err := l.view.query(l.Request)
	var report output.Report
	if err == nil {
		report, err = l.report(q)
	}
	if err != nil {
		http.Error(w, err.Error(), statusOf(err))
		return
	}
	w.Header().Set("Content-Type", "application/json")
	if err := output.Object(w, output.JSON, report); err != nil {
		l.LogError("write the response: " + err.Error())
	}
}

func (l *viewRequest) frame(form, content template.HTML) frame {
	title := l.view.title
	if name := l.PathValue("name"); name != "" {
		title = name
	}
	return frame{Title: title, Of: l.Subject, At: l.at.Format(time.TimeOnly), Views: menu(l.URL.Path), Sum: contentHash(content),
		Live: !l.Static && len(l.view.watch) > 0, Form: form, Content: content}
}

// menu are the views that are reached from everywhere.
func menu(at string) []item {
	var items []item
	for i := range views {
		if path := views[i].path; views[i].menu != "" {
			items = append(items, item{views[i].menu, path, at == path || strings.HasPrefix(at, path+"/")})
		}
	}
	return items
}

// writeError says in a sentence why there is nothing to see.
func (p *server) writeError(w http.ResponseWriter, r *http.Request, status int, why string) {
	if accepts := r.Header.Get("Accept"); !strings.Contains(accepts, "text/html") {
		http.Error(w, why, status)
		return
	}
	content, err := render("fault", why)
	if err != nil {
		http.Error(w, why, status)
		return
	}
	p.write(w, status, frame{Title: http.StatusText(status), Of: p.Subject, Views: menu(r.URL.Path), Content: content})
}

func (p *server) write(w http.ResponseWriter, status int, f frame) {
	var text bytes.Buffer
	if err := templates().ExecuteTemplate(&text, "frame", f); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	_, _ = io.WriteString(w, output.Visible(text.String())) // a browser that has gone needs none
}
