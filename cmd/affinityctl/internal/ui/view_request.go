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

// look is one look at a view: it asks, and remembers as of when the answers are.
type look struct {
	*Page
	*http.Request
	view  *view
	user  User
	since time.Time     // of the change that it is to show; zero: none
	began time.Time     // of the last renewal; zero: none
	at    time.Time     // when the oldest of the answers was asked for
	took  time.Duration // the slowest of them
	said  []string      // what their verbs warned of
}

func (p *Page) look(r *http.Request, v *view) *look {
	user, _ := r.Context().Value(userKey{}).(User)
	return &look{Page: p, Request: r, view: v, user: user, at: time.Now()}
}

// question is that of the view.
func (l *look) question() (question, error) {
	if l.view.ask == nil {
		return l.view.question, nil
	}
	return l.view.ask(l.Request, l.view.question)
}

// manifest is that of a form, as it is given back: a carriage return would be shown by its number.
func (l *look) manifest() string { return strings.ReplaceAll(l.FormValue("manifest"), "\r\n", "\n") }

// errNothing says that a form is still empty.
var errNothing = errors.New("nothing is asked yet: fill in the form")

func (l *look) report(q question) (output.Report, error) {
	if len(q.verb) == 0 {
		return nil, &fault{http.StatusBadRequest, errNothing.Error()}
	}
	one, err := l.answers.get(l.Context(), l.user, q, l.since)
	if err != nil {
		return nil, err
	}
	if one.began.Before(l.at) {
		l.at = one.began
	}
	l.took = max(l.took, one.took())
	l.said = slices.AppendSeq(l.said, strings.Lines(one.Error))
	return one.chosen(q)
}

// read gives the JSON of an answer in the form in which a view needs it.
func read[T any](l *look, q question) (T, error) {
	q.drawn = len(l.view.watch) > 0
	report, err := l.report(q)
	if err != nil {
		return *new(T), err
	}
	return pick[T](report)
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
func (l *look) content() (form, content template.HTML, err error) {
	q, err := l.question()
	if err != nil {
		return "", "", err
	}
	l.said = nil
	data, err := l.view.fill(l, q)
	if err != nil {
		return "", "", err
	}
	form, ofForm := draw(l.view.template+"-form", data)
	warnings, ofWarnings := draw("notes", l.said)
	content, err = draw(l.view.template, data)
	return form, warnings + content, errors.Join(ofForm, ofWarnings, err)
}

// longestURL is what every proxy lets through.
const longestURL = 6000

func (p *Page) serve(w http.ResponseWriter, r *http.Request, v *view) {
	l, accepts, counted := p.look(r, v), r.Header.Get("Accept"), p.asking
	listens := strings.Contains(accepts, "text/event-stream")
	if listens {
		counted = p.listening
	}
	own, err := counted.enter(l.user)
	if err != nil {
		p.refuse(w, r, statusOf(err), err.Error())
		return
	}
	defer counted.forget(l.user, own)
	if err := r.ParseForm(); err != nil {
		p.refuse(w, r, http.StatusRequestEntityTooLarge, "What was asked could not be read: "+err.Error())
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
	if asked := r.PostForm.Encode(); r.Method == http.MethodPost && len(asked) < longestURL {
		http.Redirect(w, r, r.URL.Path+"?"+asked, http.StatusSeeOther) // then the URL says all
		return
	}
	form, content, err := l.content()
	if err != nil {
		p.refuse(w, r, statusOf(err), err.Error())
		return
	}
	p.write(w, http.StatusOK, l.frame(form, content))
}

// json writes what the verb prints with -o json.
func (l *look) json(w http.ResponseWriter) {
	q, err := l.question()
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
		l.Say("write an answer: " + err.Error())
	}
}

func (l *look) frame(form, content template.HTML) frame {
	title := l.view.title
	if name := l.PathValue("name"); name != "" {
		title = name
	}
	return frame{Title: title, Of: l.Of, At: l.at.Format(time.TimeOnly), Views: menu(l.URL.Path), Sum: sum(content),
		Live: !l.Still && len(l.view.watch) > 0, Form: form, Content: content}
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

// refuse says in a sentence why there is nothing to see.
func (p *Page) refuse(w http.ResponseWriter, r *http.Request, status int, why string) {
	if accepts := r.Header.Get("Accept"); !strings.Contains(accepts, "text/html") {
		http.Error(w, why, status)
		return
	}
	content, err := draw("fault", why)
	if err != nil {
		http.Error(w, why, status)
		return
	}
	p.write(w, status, frame{Title: http.StatusText(status), Of: p.Of, Views: menu(r.URL.Path), Content: content})
}

func (p *Page) write(w http.ResponseWriter, status int, f frame) {
	var text bytes.Buffer
	if err := templates().ExecuteTemplate(&text, "frame", f); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	_, _ = io.WriteString(w, output.Visible(text.String())) // a browser that has gone needs none
}
