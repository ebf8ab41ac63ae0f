package ui

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
)

// This file keeps an open page current. The browser opens a stream of server-sent events, which streamUpdates serves.
// When a watch reports a change, refresh waits for a cooldown, renders the view again, and the stream sends the result.
//
// One viewRequest serves the whole stream. Each refresh resets its timing fields, and req.renderContent then runs the
// view's queries, which read req.since and update req.at and req.took:
//
//   - req.since is the earliest start of a query whose cached result may be used. If it is zero, the cache applies its
//     own age limit, as it does when a page is loaded.
//   - req.at is the time of the displayed data. The queries lower it to the start of the oldest result.
//   - req.took is the duration of the slowest query. Together with req.began, the start of the last refresh, it
//     determines the next cooldown.

// update is a server-sent event with the new content of a view, or the reason why it could not be
// refreshed.
type update struct {
	Sum  string `json:"sum,omitempty"`
	HTML string `json:"html,omitempty"`
	At   string `json:"at"`
	Lost string `json:"lost,omitempty"` // why the displayed content may be out of date
}

const (
	debounceInterval  = 100 * time.Millisecond // batches changes that arrive together
	heartbeatInterval = 20 * time.Second       // lets each end detect a broken connection
	pollInterval      = 5 * time.Second        // for a user who may not watch all namespaces
)

// watchSignal holds the latest notification from a watch. Notifying never blocks.
type watchSignal struct {
	pending chan struct{}
	lost    atomic.Pointer[error]     // points to the error of a failing watch, or to a nil error
	changed atomic.Pointer[time.Time] // the time of the last change
}

// notify stores the time of the last change, and the error of a failing watch or nil. It then wakes the stream.
func (s *watchSignal) notify(changed time.Time, lost error) {
	s.changed.Store(&changed)
	s.lost.Store(&lost)
	select {
	case s.pending <- struct{}{}:
	default:
	}
}

// streamUpdates sends the view as a server-sent event whenever it changes. For a view that never
// changes it responds with status 204, which stops the browser from reconnecting.
func (req *viewRequest) streamUpdates(w http.ResponseWriter) {
	if req.Static || len(req.view.watch) == 0 {
		w.WriteHeader(http.StatusNoContent)
		return
	}
	w.Header().Set("Content-Type", "text/event-stream")

	signal := &watchSignal{pending: make(chan struct{}, 1)}
	// Start with one refresh, because the browser may be showing an older version. No change is known yet, so its time
	// is zero. This call also makes the pointers of the signal non-nil.
	signal.notify(time.Time{}, nil)
	if req.access.Limited { // the user may not watch all namespaces, so poll instead
		go wait.UntilWithContext(req.Context(), func(context.Context) { signal.notify(time.Now(), nil) }, pollInterval)
	} else {
		go req.Backend.Watch(req.Context(), req.user, req.view.watch, signal.notify)
	}

	// Render once only to set req.at and req.took, which the first cooldown needs. A cached result of any age will do
	// for that, and every result is newer than the Unix epoch.
	req.since = time.Unix(0, 0)
	_, _, _ = req.renderContent()

	heartbeat := time.NewTicker(heartbeatInterval)
	defer heartbeat.Stop()
	var last update
	for {
		next := last
		select {
		case <-req.Context().Done():
			return
		case <-heartbeat.C:
			lastRefreshFailed := last.Lost != ""
			if lastRefreshFailed { // retry even without a change, and accept no cached result
				next = req.refresh(signal, time.Now())
			}
		case <-signal.pending:
			next = req.refresh(signal, time.Time{}) // only the time of the last change limits the age of the results
		}

		if err := sendUpdate(w, next, next == last); err != nil {
			return
		}
		last = next
	}
}

// refresh renders the view again, from results that are newer than both the last change and notBefore. If both times
// are zero, as they may be in the first refresh, the cache's own age limit applies. On failure the update keeps the
// timestamp of the displayed content.
func (req *viewRequest) refresh(signal *watchSignal, notBefore time.Time) update {
	if err := req.waitForCooldown(signal); err != nil {
		return update{At: req.at.Format(time.TimeOnly), Lost: err.Error()}
	}

	shown := req.at
	lastChange := *signal.changed.Load()
	req.since = slices.MaxFunc([]time.Time{notBefore, lastChange}, time.Time.Compare)
	req.began = time.Now()
	req.at = time.Now() // the queries lower this to the start of the oldest result
	req.took = 0        // the queries raise this to the duration of the slowest one

	_, content, err := req.renderContent()
	if err != nil {
		req.at = shown
		return update{At: req.at.Format(time.TimeOnly), Lost: err.Error()}
	}
	return update{Sum: contentHash(content), HTML: string(content), At: req.at.Format(time.TimeOnly)}
}

// waitForCooldown waits for a time that grows with the duration of the last refresh, even a failed
// one. It returns an error immediately if a watch fails or the browser disconnects.
func (req *viewRequest) waitForCooldown(signal *watchSignal) error {
	lastRefreshStart := cmp.Or(req.began, req.at) // before the first refresh, the initial rendering counts
	lastRefreshEnd := lastRefreshStart.Add(req.took)
	remaining := time.Until(lastRefreshEnd.Add(cooldown(req.user, req.took)))
	cooledDown := time.After(max(debounceInterval, remaining))

	for {
		if lost := *signal.lost.Load(); lost != nil {
			return lost
		}
		select {
		case <-signal.pending: // the coming refresh includes this change
		case <-cooledDown:
			return nil
		case <-req.Context().Done():
			return req.Context().Err()
		}
	}
}

// sendUpdate writes a server-sent event. For an unchanged view it writes only a comment, which keeps
// the connection alive.
func sendUpdate(w http.ResponseWriter, u update, unchanged bool) error {
	text, err := json.Marshal(u)
	if err != nil {
		return err
	}

	if unchanged {
		_, err = fmt.Fprint(w, ":\n\n")
	} else {
		_, err = fmt.Fprintf(w, "data: %s\n\n", text)
	}
	if err != nil {
		return err
	}
	return http.NewResponseController(w).Flush()
}
