package page

import (
	"crypto/sha256"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"
)

// memory has what is known of the last questions, or tokens, by their sums.
type memory[V any] = lru.Cache[[sha256.Size]byte, V]

func newMemory[V any](size int) *memory[V] {
	m, err := lru.New[[sha256.Size]byte, V](size)
	if err != nil {
		panic(err) // the size is positive
	}
	return m
}

// asked is a question that is, or was, on its way.
type asked struct {
	began, ended time.Time
	done         chan struct{}
	before       *asked // the answer before, until this one is there
	Answer
}

// last is the newest answer that there is to the question; nil for none.
func (o *asked) last() *asked {
	if o == nil {
		return nil
	}
	select {
	case <-o.done:
		return o
	default:
		return o.before
	}
}

// slow says that an answer is worth showing while the next is on its way.
func (o *asked) slow() bool { return o.Report != nil && o.took() > 100*time.Millisecond }

// old says that the question is to be asked again. A view that renews itself does so when something
// has changed, so a look at it need not take the processor from the browser that draws it.
func (o *asked) old(user User, since time.Time, drawn bool) bool {
	if !since.IsZero() {
		return o.began.Before(since)
	}
	select {
	case <-o.done:
		counts := rest(user, o.took())
		if user.Token != "" || drawn {
			counts = min(share*o.took(), ofMany)
		}
		return time.Since(o.ended) > counts
	default:
		return false
	}
}

// rest is for how long a question is not asked again that took so long. What the one user of a page
// asks of is held, so no cluster is to be spared.
func rest(user User, took time.Duration) time.Duration {
	if user.Token == "" {
		return max(took, min(share*took, time.Second/2))
	}
	return share * took
}

func (o *asked) took() time.Duration { return o.ended.Sub(o.began) }
