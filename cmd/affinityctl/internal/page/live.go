package page

import (
	"encoding/json"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"
)

// news is what a browser is told of a view that has changed, or that cannot be read.
type news struct {
	Sum  string `json:"sum,omitempty"`
	HTML string `json:"html,omitempty"`
	At   string `json:"at"`
	Lost string `json:"lost,omitempty"` // why what is seen may be old
}

const (
	gather = 100 * time.Millisecond // for changes that come together
	pulse  = 20 * time.Second       // by which both ends know that the other is there
)

// signal has the last word of a watch. However much that says, it never waits.
type signal struct {
	pending chan struct{}
	lost    atomic.Pointer[error]
}

func (s *signal) tell(lost error) {
	s.lost.Store(&lost)
	select {
	case s.pending <- struct{}{}:
	default:
	}
}

// take answers all that was told so far, and says why changes cannot be told; nil where they can.
func (s *signal) take() error {
	select {
	case <-s.pending:
	default:
	}
	return *s.lost.Load()
}

// live sends the view anew each time that it is another one. Where nothing changes a browser is
// told not to ask again.
func (l *look) live(w http.ResponseWriter) {
	if l.Still || len(l.view.watch) == 0 {
		w.WriteHeader(http.StatusNoContent)
		return
	}
	w.Header().Set("Content-Type", "text/event-stream")
	heard := &signal{pending: make(chan struct{}, 1)}
	heard.tell(nil) // something may have changed since the view was drawn
	go l.Source.Watch(l.Context(), l.user, l.view.watch, heard.tell)
	_, _, _ = l.content() // as it is shown: by it is known how long the next look takes
	beat, last := time.NewTicker(pulse), news{}
	defer beat.Stop()
	for {
		var now news
		select {
		case <-l.Context().Done():
			return
		case <-beat.C:
			if now = last; last.Lost != "" {
				now = l.renew(heard) // a look that failed is tried again, though nothing changes
			}
		case <-heard.pending:
			now = l.renew(heard)
		}
		if err := send(w, now, now == last); err != nil {
			return
		}
		last = now
	}
}

// renew looks again, and rests for longer the longer the last look took.
func (l *look) renew(heard *signal) news {
	select {
	case <-time.After(max(gather, time.Until(l.at.Add(l.took+rest(l.user, l.took))))):
	case <-l.Context().Done():
	}
	if lost := heard.take(); lost != nil {
		return news{At: l.at.Format(time.TimeOnly), Lost: lost.Error()}
	}
	l.since, l.took, l.at = time.Now(), 0, time.Now()
	_, content, err := l.content()
	if err != nil {
		return news{At: l.at.Format(time.TimeOnly), Lost: err.Error()}
	}
	return news{Sum: sum(content), HTML: string(content), At: l.at.Format(time.TimeOnly)}
}

func send(w http.ResponseWriter, n news, same bool) error {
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
