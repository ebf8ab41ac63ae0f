package ui

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"sync/atomic"
	"time"
)

// update is what a browser is told of a view that has changed, or that cannot be read.
type update struct {
	Sum  string `json:"sum,omitempty"`
	HTML string `json:"html,omitempty"`
	At   string `json:"at"`
	Lost string `json:"lost,omitempty"` // why what is seen may be old
}

const (
	debounceInterval  = 100 * time.Millisecond // for changes that come together
	heartbeatInterval = 20 * time.Second       // by which both ends know that the other is there
)

// watchSignal has the last word of a watch. However much that says, it never waits.
type watchSignal struct {
	pending chan struct{}
	lost    atomic.Pointer[error]
	changed atomic.Pointer[time.Time]
}

func (s *watchSignal) notify(changed time.Time, lost error) {
	s.changed.Store(&changed)
	s.lost.Store(&lost)
	select {
	case s.pending <- struct{}{}:
	default:
	}
}

// live sends the view anew each time that it is another one. Where nothing changes a browser is
// told not to ask again.
func (l *viewRequest) live(w http.ResponseWriter) {
	if l.Static || len(l.view.watch) == 0 {
		w.WriteHeader(http.StatusNoContent)
		return
	}
	w.Header().Set("Content-Type", "text/event-stream")
	heard := &watchSignal{pending: make(chan struct{}, 1)}
	heard.notify(time.Time{}, nil) // the browser may have an older view
	go l.Backend.Watch(l.Context(), l.user, l.view.watch, heard.notify)
	l.since = time.Unix(0, 0) // any answer will do: the watch tells whether there is a newer one
	_, _, _ = l.content()     // as it is shown: by it is known how long the next look takes
	beat, last := time.NewTicker(heartbeatInterval), update{}
	defer beat.Stop()
	for {
		var now update
		select {
		case <-l.Context().Done():
			return
		case <-beat.C:
			if now = last; last.Lost != "" {
				now = l.refresh(heard, time.Now()) // a look that failed is tried again, though nothing changes
			}
		case <-heard.pending:
			now = l.refresh(heard, time.Time{})
		}
		if err := send(w, now, now == last); err != nil {
			return
		}
		last = now
	}
}

// refresh looks again, with answers that were asked for after the last change and after a moment.
// Where it cannot, what is shown stays as old as it is.
func (l *viewRequest) refresh(heard *watchSignal, since time.Time) update {
	if err := l.await(heard); err != nil {
		return update{At: l.at.Format(time.TimeOnly), Lost: err.Error()}
	}
	shown := l.at
	l.since = slices.MaxFunc([]time.Time{since, *heard.changed.Load()}, time.Time.Compare)
	l.began, l.took, l.at = time.Now(), 0, time.Now()
	_, content, err := l.content()
	if err != nil {
		l.at = shown
		return update{At: l.at.Format(time.TimeOnly), Lost: err.Error()}
	}
	return update{Sum: contentHash(content), HTML: string(content), At: l.at.Format(time.TimeOnly)}
}

// await rests for longer the longer the last look took, also one that failed. The error comes at
// once, and says that a watch is lost or that the browser has left.
func (l *viewRequest) await(heard *watchSignal) error {
	rested := time.After(max(debounceInterval, time.Until(cmp.Or(l.began, l.at).Add(l.took+cooldown(l.user, l.took)))))
	for {
		if lost := *heard.lost.Load(); lost != nil {
			return lost
		}
		select {
		case <-heard.pending: // the next look shows this change too
		case <-rested:
			return nil
		case <-l.Context().Done():
			return l.Context().Err()
		}
	}
}

func send(w http.ResponseWriter, n update, same bool) error {
	text, err := json.Marshal(n)
	if err == nil && same {
		_, err = fmt.Fprint(w, ":\n\n")
	} else if err == nil {
		_, err = fmt.Fprintf(w, "data: %s\n\n", text)
	}
	if err == nil {
		err = http.NewResponseController(w).Flush()
	}
	return err
}
