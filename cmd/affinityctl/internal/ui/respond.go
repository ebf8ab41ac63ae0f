package ui

import (
	"bytes"
	"cmp"
	"errors"
	"html/template"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/workloads"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// This file writes the responses: pages, JSON and errors.

// serve responds to a request for a view with JSON, an event stream or an HTML page, as its Accept header asks.
func (s *server) serve(w http.ResponseWriter, r *http.Request, v *view) {
	defer s.recoverPanic(w, r)

	req := s.newViewRequest(r, v)
	accepts := r.Header.Get("Accept")
	wantsStream := r.Method == http.MethodGet && strings.Contains(accepts, "text/event-stream")
	wantsJSON := !wantsStream && strings.Contains(accepts, "application/json") && !strings.Contains(accepts, "text/html")

	// Limit the open requests of each user. resultCache has its own slots for the commands.
	openRequests := s.requests
	if wantsStream {
		openRequests = s.streams
	}
	userQueue, err := openRequests.enter(req.user)
	if err != nil {
		s.writeError(w, r, statusOf(err), err.Error())
		return
	}

	// A large form takes several times its size in memory, so it waits for a slot before it is read.
	if mayBeLarge := r.ContentLength < 0 || r.ContentLength > largeFormBytes; mayBeLarge && r.Method == http.MethodPost {
		openRequests.wait(userQueue)
		defer openRequests.leave(req.user, userQueue)
	} else {
		defer openRequests.forget(req.user, userQueue)
	}

	if err := r.ParseForm(); err != nil {
		failure := invalidInput("The request could not be read: %v", err)
		if _, isTooLarge := errors.AsType[*http.MaxBytesError](err); isTooLarge {
			failure = errManifestTooLarge
		}
		s.writeError(w, r, statusOf(failure), failure.Error())
		return
	}
	if r.Method == http.MethodPost && !wantsJSON {
		req.submit(w)
		return
	}
	if err := cmp.Or(req.loadSubmission(), checkManifestSize(req.links())); err != nil {
		req.writeFormError(w, err)
		return
	}

	_ = req.readAccess() // the view's own queries report the error
	if wantsJSON {
		req.writeJSON(w)
		return
	}
	if wantsStream {
		req.streamUpdates(w)
		return
	}

	// A user who may read only some namespaces must choose one.
	wantsAllNamespaces := v.namespaced && req.namespace() == ""
	if req.access.Limited && wantsAllNamespaces {
		req.chooseNamespace(w)
		return
	}

	form, body, err := req.renderContent()
	if err != nil {
		req.writeFormError(w, err)
		return
	}
	s.write(w, http.StatusOK, req.frame(form, body))
}

// renderContent runs the view's queries and renders its form and its refreshable content.
func (req *viewRequest) renderContent() (form, body template.HTML, err error) {
	q, err := req.view.query(req)
	if err != nil {
		return "", "", err
	}

	req.warnings = nil // fill appends to them, and an event stream renders the same request repeatedly
	data, err := req.view.fill(req, q)
	if err != nil {
		return "", "", err
	}

	form, formErr := req.render(req.view.template+"-form", req.links())
	warnings, warningsErr := req.render("notes", req.warnings)
	content, contentErr := req.render(req.view.template, data)
	return form, warnings + content, errors.Join(formErr, warningsErr, contentErr)
}

// frame is the data of the page layout that surrounds every view.
type frame struct {
	Title, Of, At string // Of names the cluster or the files, and At is the time of the data
	AgeMillis     int64  // of the data
	Views         []menuItem
	Sum           string        // hash of Content, to detect changes
	Live          bool          // an event stream refreshes the Content
	Retry         bool          // the page shows an error that may pass, and repeats its request until then
	Form, Content template.HTML // already rendered and escaped
}

type menuItem struct {
	Name, Path string
	Current    bool
}

func (req *viewRequest) frame(form, body template.HTML) frame {
	return frame{
		Title:     cmp.Or(strings.TrimPrefix(req.PathValue("name"), workloads.NoRelease), req.view.title),
		Of:        req.Subject,
		At:        req.at.Format(time.TimeOnly),
		AgeMillis: req.ageMillis(),
		Views:     menuItems(req.URL.Path, req.selectedNamespace(), req.access),
		Sum:       contentHash(form + body),
		Live:      !req.Static,
		Form:      form,
		Content:   body,
	}
}

// menuItems returns the navigation menu, and marks the item for the current path. Every link keeps
// the selected namespace, so that a visit to a view without namespaces does not lose it. A user who may read
// only some namespaces gets only the views that can show one.
func menuItems(at, namespace string, user access) []menuItem {
	var items []menuItem
	for i := range views {
		if views[i].menu == "" || user.Limited && !views[i].namespaced {
			continue
		}
		path := strings.TrimSuffix(views[i].path, "{$}")
		items = append(items, menuItem{
			Name:    views[i].menu,
			Path:    withNamespace(path, namespace),
			Current: at == path || strings.HasPrefix(at, path+"/"),
		})
	}
	return items
}

// writeFormError responds with the view's form as it was submitted, and the error below it.
func (req *viewRequest) writeFormError(w http.ResponseWriter, failure error) {
	form, formErr := req.render(req.view.template+"-form", req.links())
	f := req.newFault(failure)
	body, bodyErr := req.render("form-error", f)

	hasForm := form != "" && formErr == nil && bodyErr == nil
	wantsHTML := strings.Contains(req.Header.Get("Accept"), "text/html")
	wasSubmitted := len(req.Form) > 0
	page := req.frame(form, body)
	if !hasForm || !wantsHTML || !wasSubmitted {
		req.writeFault(w, req.Request, statusOf(failure), f, page.Views)
		return
	}

	page.Live, page.Retry = false, req.mayPass(f, statusOf(failure))
	req.write(w, statusOf(failure), page)
}

// chooseNamespace sends a user who may not read all namespaces to their own, or asks for its name.
func (req *viewRequest) chooseNamespace(w http.ResponseWriter) {
	if req.access.Home != "" {
		at := *req.URL
		at.Path = at.EscapedPath() // With copies the path into the URL without escaping it
		req.redirect(w, links{at: &at}.With("namespace", req.access.Home))
		return
	}

	body, err := req.render("choose-namespace", req.links())
	if err != nil {
		req.writeError(w, req.Request, http.StatusInternalServerError, err.Error())
		return
	}
	req.write(w, http.StatusOK, frame{Title: "Choose a namespace", Of: req.Subject, Views: menuItems(req.URL.Path, "", req.access), Retry: true, Content: body})
}

// redirect sends the browser to another page of the UI.
func (req *viewRequest) redirect(w http.ResponseWriter, target string) {
	http.Redirect(w, req.Request, req.Root+target, http.StatusSeeOther)
}

// underRoot moves the links of rendered HTML under the root path. Users' text cannot match, because the templates
// escape its quotation marks.
func underRoot(root, html string) string {
	return strings.NewReplacer(` href="/`, ` href="`+root+"/", ` src="/`, ` src="`+root+"/", ` action="/`, ` action="`+root+"/").Replace(html)
}

// writeJSON responds with the same JSON that the command prints with -o json.
func (req *viewRequest) writeJSON(w http.ResponseWriter) {
	q, err := req.view.query(req)
	var report output.Report
	if err == nil {
		report, err = req.report(q)
	}
	if err != nil {
		http.Error(w, err.Error(), statusOf(err))
		return
	}

	w.Header().Set("Content-Type", "application/json")
	if err := output.Object(w, output.JSON, report); err != nil {
		req.LogError("write the response: " + err.Error())
	}
}

// fault is the data of an error message.
type fault struct {
	Message     string
	Explanation string // of the missing RBAC permission, if that is the cause

	dependsOnCluster bool
}

func (req *viewRequest) newFault(err error) fault {
	f := fault{Message: err.Error()}
	failure, ok := errors.AsType[*httpError](err)
	f.dependsOnCluster = ok && failure.dependsOnCluster
	switch {
	case !ok || failure.forbidden == "":
	case failure.forbidden == "namespaces" && req.view.namespaced && req.namespace() != "":
		f.Explanation = "Your permissions do not allow reading the policy of namespace " + req.namespace() + ". You need " + source.PolicyPermission + "."
	default:
		f.Explanation = explainResources(failure.forbidden)
	}
	return f
}

func (s *server) writeError(w http.ResponseWriter, r *http.Request, status int, why string) {
	s.writeFault(w, r, status, fault{Message: why}, menuItems(r.URL.Path, "", access{}))
}

// writeFault responds with an error page, or with plain text if the client does not accept HTML.
func (s *server) writeFault(w http.ResponseWriter, r *http.Request, status int, f fault, menu []menuItem) {
	if !strings.Contains(r.Header.Get("Accept"), "text/html") {
		http.Error(w, f.Message, status)
		return
	}
	body, err := execute(plainTemplates(), "fault", f)
	if err != nil {
		http.Error(w, f.Message, status)
		return
	}
	retries := r.Method == http.MethodGet && s.mayPass(f, status)
	s.write(w, status, frame{Title: http.StatusText(status), Of: s.Subject, Views: menu, Retry: retries, Content: body})
}

// mayPass reports whether the same request may succeed later.
func (s *server) mayPass(f fault, status int) bool {
	isTemporary := status >= http.StatusBadGateway || status == http.StatusTooManyRequests
	return !s.Static && (isTemporary || f.dependsOnCluster)
}

func (s *server) write(w http.ResponseWriter, status int, f frame) {
	var text bytes.Buffer
	if err := plainTemplates().ExecuteTemplate(&text, "frame", f); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	_, _ = io.WriteString(w, underRoot(s.Root, output.Visible(text.String()))) // fails only if the browser has disconnected
}
