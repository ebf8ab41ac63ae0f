package page

import (
	"cmp"
	"crypto/sha256"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"
)

type digest = [sha256.Size]byte

// memory has what is known of the last questions, or tokens, by their sums.
type memory[V any] = lru.Cache[digest, V]

func newMemory[V any](size int) *memory[V] {
	m, err := lru.New[digest, V](size)
	if err != nil {
		panic(err) // the size is positive
	}
	return m
}

// find is the question as it was asked last; nil for none. The lock is held.
func (a *answers) find(key digest) *asked {
	large, _ := a.large.Get(key)
	other, _ := a.known.Get(key)
	return cmp.Or(a.open[key], large, other)
}

// keep remembers an answer, unless the question was asked again meanwhile. One for a token is
// forgotten when it counts no more: there are any number of tokens. The lock is held.
func (a *answers) keep(key digest, one *asked, user User, q question) {
	if a.open[key] != one {
		return
	}
	delete(a.open, key)
	a.forget(key)
	if q.large && one.Report != nil {
		a.large.Add(key, one)
	} else {
		a.known.Add(key, one)
	}
	if ended := one.ended; user.Token != "" { // the timer is not to hold the answer
		time.AfterFunc(ofMany, func() { a.expire(key, ended) })
	}
}

func (a *answers) expire(key digest, ended time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	large, _ := a.large.Peek(key)
	other, _ := a.known.Peek(key)
	if one := cmp.Or(large, other); one != nil && one.ended.Equal(ended) {
		a.forget(key)
	}
}

func (a *answers) forget(key digest) {
	a.large.Remove(key)
	a.known.Remove(key)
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
