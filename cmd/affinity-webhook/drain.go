package main

import (
	"context"
	"net/http"
	"sync/atomic"
	"time"
)

// drain lets callers close their connections before the server ends. The API server calls a Service
// over HTTP/1.1 and keeps its connections, also to a replica whose endpoint is gone. A review that
// it sends just as the server closes one is lost, and no client sends a POST again.
type drain struct {
	begun atomic.Bool
	heard atomic.Bool // a request, since it was last looked at
}

// A drain ends when nobody has asked for quiet, and after longestDrain whoever asks.
const (
	quiet        = 250 * time.Millisecond
	longestDrain = 3 * time.Second
)

// closing has each answer end its connection once the drain has begun.
func (d *drain) closing(hook http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if d.begun.Load() {
			d.heard.Store(true)
			w.Header().Set("Connection", "close")
		}
		hook.ServeHTTP(w, r)
	})
}

// after gives a context that ends with the drain, which begins when ctx ends.
func (d *drain) after(ctx context.Context) context.Context {
	drained, end := context.WithCancel(context.WithoutCancel(ctx))
	context.AfterFunc(ctx, func() {
		defer end()
		d.begun.Store(true)
		for range longestDrain / quiet {
			if time.Sleep(quiet); !d.heard.Swap(false) {
				return
			}
		}
	})
	return drained
}
