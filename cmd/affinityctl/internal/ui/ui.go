// Package ui serves the web UI of affinityctl. It computes nothing itself: each view in views.go
// turns a URL into typed options for a command, and renders the command's report with a template.
// A client that accepts JSON gets what the command prints with -o json.
//
// The UI changes nothing in the cluster. Names that come from users or clusters are always rendered as text.
//
// assets/idiomorph.min.js is the unmodified Idiomorph 0.8.0 from npm, whose licence is Zero-Clause BSD.
package ui

import (
	"context"
	"net/http"
	"time"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source/listcache"
)

// Backend runs commands for the UI. It must be safe for concurrent use.
type Backend interface {
	// Identify returns the user of a bearer token, or the zero User if the token is invalid.
	Identify(ctx context.Context, token string) (User, error)
	// Run runs a command with the permissions of user.
	Run(ctx context.Context, user User, request Request) Result
}

// User identifies the sender of a request.
type User struct {
	Token    string // bearer token for the API server; empty to use the kubeconfig
	Name     string // as the API server reports it
	QuotaKey string // the same for all tokens that one user or tenant can obtain
}

// Result is the outcome of a command.
type Result struct {
	Report output.Report // nil if the command failed
	Error  string        // the error, or the command's warnings if there is a report
	Code   int           // the command's exit status
	// Forbidden is the resource that the user may not read, if the command failed for that reason.
	Forbidden string
	// NotFound is set if the command failed because its object does not exist.
	NotFound *source.NotFoundError
	// IsRejected is true if the command has not run, because the manifest is malformed or too large.
	IsRejected bool

	lists      listcache.Version // that the command has read
	reusedScan *freshness        // of the earlier scan that the report is built from, if any
}

// Config configures the web UI.
type Config struct {
	Backend Backend
	// Subject names the data source in the page header: a kubeconfig context, or files.
	Subject string
	// Namespace is shown to a user who may not read all namespaces, but may read this one. It is
	// optional.
	Namespace string
	// Static means that the data never changes, so results do not expire.
	Static bool
	// Token is the access token that a browser must present. If it is empty, the UI is behind a
	// proxy and each request must carry its user's bearer token.
	Token string
	// Root is the path under which the pages are served, without a final slash. With a Token, it must be secret.
	// Browsers send a cookie to every port of a host, so only the cookie's path keeps it from other local servers.
	Root string
	// Hosts are the accepted Host headers, including the port. If it is empty, any host is accepted.
	Hosts []string
	// LogError reports an internal error to the person who runs the UI.
	LogError func(string)
}

// isProxied reports whether the UI serves several users behind a proxy, instead of the one user who started it.
func (c *Config) isProxied() bool { return c.Token == "" }

// server serves the views.
type server struct {
	Config
	results  *resultCache
	streams  *limiter // counts event streams, each of which repeats its commands
	requests *limiter // counts other requests, each of which holds a form and a rendered page

	submissions *lruCache[string] // manifests, by submissionKey
}

// New returns the handler of the web UI.
func New(config Config) http.Handler {
	p := &server{Config: config, results: newResultCache(config), streams: newLimiter(), requests: newLimiter(), submissions: newLRUCache[string](maxSubmissions)}

	mux := http.NewServeMux()
	mux.Handle("GET /assets/", http.FileServerFS(assets))
	for i := range views {
		handle := func(w http.ResponseWriter, r *http.Request) { p.serve(w, r, &views[i]) }
		mux.HandleFunc("GET "+views[i].path, handle)
		if views[i].posts {
			mux.HandleFunc("POST "+views[i].path, handle)
		}
	}
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		p.writeError(w, r, http.StatusNotFound, "Page not found. Choose a view from the menu.")
	})

	errorPages := *p
	errorPages.Root = ""
	return &guard{Config: config, page: &errorPages, next: http.StripPrefix(config.Root, mux), users: newLRUCache[User](maxCachedTokens)}
}

// Prefetch starts the query of a snapshot's start page, so that its result is cached when the browser opens. It waits
// for at most two seconds. A cluster is read only while a page is open.
func Prefetch(ctx context.Context, handler http.Handler) {
	ctx, stop := context.WithTimeout(ctx, 2*time.Second)
	defer stop()

	if g, ok := handler.(*guard); ok && g.Static {
		_, _ = g.page.results.get(ctx, User{}, statusQuery(g.Namespace)) // the page reports any error when it is opened
	}
}
