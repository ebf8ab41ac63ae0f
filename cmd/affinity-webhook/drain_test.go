package main

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"
)

func TestADrainLastsWhileCallersAreSentAway(t *testing.T) {
	for name, tt := range map[string]struct{ asks, lasts time.Duration }{
		"nobody asks":          {0, quiet},
		"some ask for a while": {4 * quiet, 5 * quiet},
		"one asks on and on":   {time.Minute, longestDrain},
	} {
		synctest.Test(t, func(t *testing.T) {
			d := &drain{}
			closes := func() bool {
				w := httptest.NewRecorder()
				d.closing(http.NotFoundHandler()).ServeHTTP(w, httptest.NewRequest(http.MethodPost, "/", nil))
				return w.Header().Get("Connection") == "close"
			}
			ctx, stop := context.WithCancel(t.Context())
			ended := make(chan time.Time, 1)
			context.AfterFunc(d.after(ctx), func() { ended <- time.Now() })
			if closes() {
				t.Errorf("%s: a connection is closed before the drain", name)
			}
			began := time.Now()
			stop()
			for time.Sleep(quiet / 2); time.Since(began) < tt.asks; time.Sleep(quiet) {
				if !closes() {
					t.Fatalf("%s: a connection is kept after %v", name, time.Since(began))
				}
			}
			if lasted := (<-ended).Sub(began); lasted != tt.lasts {
				t.Errorf("%s: it lasts %v, want %v", name, lasted, tt.lasts)
			}
		})
	}
}
