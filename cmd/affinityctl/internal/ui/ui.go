// Package ui shows people with a browser what the verbs of affinityctl answer. It has no
// answer of its own: a view is a row of one table (views.go), which says what a verb is asked
// for a URL and which template shows its JSON; who asks for JSON gets what the verb prints.
//
// It asks through a Source and writes nothing anywhere. What users and clusters call things
// is shown as text, whatever it is.
package ui

import (
	"context"
	"net/http"
	"time"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Source asks the verbs, and says when to ask again. It is used by many goroutines.
type Source interface {
	// Share says whose turns the questions of a token take; empty where the token is nobody's.
	Share(ctx context.Context, token string) (string, error)
	// Ask runs a verb with the rights of a user.
	Ask(ctx context.Context, user User, verb []string, stdin string) Answer
	// Watch calls changed whenever an object of the resources is another one, and with an
	// error when that cannot be told just now, until ctx ends; and once when it begins. An answer
	// that was asked for after last has all changes so far.
	Watch(ctx context.Context, user User, resources []string, changed func(last time.Time, lost error))
}

// User is who asks.
type User struct {
	Token string // for the API server; empty for the user of the kubeconfig
	Share string // one and the same of all tokens that somebody can have
}

// Answer is what a verb said.
type Answer struct {
	Report output.Report // nil where there is none
	Error  string        // why there is none; beside one, what the verb warned of
	Code   int           // with which the verb would end
}

// Config of a page.
type Config struct {
	Source Source
	// Of says what is shown: a context of the kubeconfig, or files.
	Of string
	// Still says that it does not change: answers are kept, and there is nothing to watch.
	Still bool
	// Token is what a browser has to know once. Empty: each request brings the user's own for
	// the API server, as a proxy passes it on.
	Token string
	// Hosts are the names, with their port, by which the page may be called; empty: any.
	Hosts []string
	// Say tells whoever runs the page of a fault.
	Say func(string)
}

// Page is the handler of all views.
type Page struct {
	Config
	answers   *answers
	listening *turns // views that are renewed, each with watches of its own
	asking    *turns // other requests, each with its form and its drawing
}

// New makes the handler.
func New(config Config) http.Handler {
	p := &Page{config, newAnswers(config), newTurns(), newTurns()}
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
		p.refuse(w, r, http.StatusNotFound, "There is no such page. The views are in the menu.")
	})
	return &guard{Config: config, page: p, next: mux, shares: newMemory[string](tokensKept)}
}

// Open asks the question of the first view, so that it is answered when somebody looks. It waits
// for a moment at most.
func Open(ctx context.Context, handler http.Handler) {
	ctx, stop := context.WithTimeout(ctx, 2*time.Second)
	defer stop()
	if g, ok := handler.(*guard); ok && g.Token != "" {
		_, _ = g.page.answers.get(ctx, User{}, views[0].question, time.Time{}) // who looks is told of an error
	}
}
