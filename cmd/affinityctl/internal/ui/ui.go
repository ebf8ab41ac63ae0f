// Package ui serves the web UI of affinityctl. It computes nothing itself: each view in views.go
// turns a URL into typed options for a command, and renders the command's report with a template.
// A client that accepts JSON gets what the command prints with -o json.
//
// The UI only reads. Names that come from users or clusters are always rendered as text.
package ui

import (
	"context"
	"net/http"
	"time"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Backend asks the verbs, and says when to ask again. It is used by many goroutines.
type Backend interface {
	// QuotaKey says whose turns the questions of a token take; empty where the token is nobody's.
	QuotaKey(ctx context.Context, token string) (string, error)
	// Run runs a verb with the rights of a user.
	Run(ctx context.Context, user User, request Request) Result
	// Watch calls changed whenever an object of the resources is another one, and with an
	// error when that cannot be told just now, until ctx ends; and once when it begins. An answer
	// that was asked for after last has all changes so far.
	Watch(ctx context.Context, user User, resources []string, changed func(last time.Time, lost error))
}

// User is who asks.
type User struct {
	Token    string // for the API server; empty for the user of the kubeconfig
	QuotaKey string // one and the same of all tokens that somebody can have
}

// Result is what a verb said.
type Result struct {
	Report output.Report // nil where there is none
	Error  string        // why there is none; beside one, what the verb warned of
	Code   int           // with which the verb would end
}

// Config of a page.
type Config struct {
	Backend Backend
	// Subject says what is shown: a context of the kubeconfig, or files.
	Subject string
	// Static says that it does not change: answers are kept, and there is nothing to watch.
	Static bool
	// Token is what a browser has to know once. Empty: each request brings the user's own for
	// the API server, as a proxy passes it on.
	Token string
	// Hosts are the names, with their port, by which the page may be called; empty: any.
	Hosts []string
	// LogError tells whoever runs the page of a fault.
	LogError func(string)
}

// server is the handler of all views.
type server struct {
	Config
	results   *resultCache
	listening *limiter // views that are renewed, each with watches of its own
	asking    *limiter // other requests, each with its form and its drawing
}

// New makes the handler.
func New(config Config) http.Handler {
	p := &server{config, newResultCache(config), newLimiter(), newLimiter()}
	mux := http.NewServeMux()
	mux.Handle("GET /assets/", http.FileServerFS(assets))
	mux.Handle("GET /{$}", http.RedirectHandler("/nodes", http.StatusSeeOther))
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
	return &guard{Config: config, page: p, next: mux, quotaKeys: newLRUCache[string](maxCachedTokens)}
}

// Prefetch asks the question of the first view, so that it is answered when somebody looks. It waits
// for a moment at most.
func Prefetch(ctx context.Context, handler http.Handler) {
	ctx, stop := context.WithTimeout(ctx, 2*time.Second)
	defer stop()
	if g, ok := handler.(*guard); ok && g.Token != "" {
		_, _ = g.page.results.get(ctx, User{}, nodesQuery(), time.Time{}) // who looks is told of an error
	}
}
