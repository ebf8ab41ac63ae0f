package ui

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// question is what a verb is asked.
type question struct {
	verb   []string
	stdin  string
	choice map[string]string // by flag: what is chosen of the report
	// drawn says that the answer is for a view that says as of when it is, and renews itself.
	drawn bool
	// large says that a form can ask any number like it, each with an answer as large as the cluster.
	large bool
}

// answers keeps what the verbs said last, so that a filter or the next page costs no reading.
// No user is given what another one asked.
type answers struct {
	source Source
	still  bool
	turns  *turns

	mu    sync.Mutex
	open  map[digest]*asked // on their way
	known *memory[*asked]
	large *memory[*asked]
}

const (
	kept      = 32               // answers, beside the large ones of forms
	keptLarge = 2                // of these, for one user: what is shown, and the view before, which listens until it is gone
	patience  = 5 * time.Minute  // for one
	share     = 10               // an answer counts for so many times as long as it took
	ofMany    = 30 * time.Second // and no longer where many ask: a right may have been withdrawn
)

func newAnswers(config Config) *answers {
	large := keptLarge
	if config.Token == "" {
		large = together
	}
	return &answers{source: config.Source, still: config.Still, turns: newTurns(),
		open: map[digest]*asked{}, known: newMemory[*asked](kept), large: newMemory[*asked](large)}
}

// get gives the answer to a question that was asked after a moment; with the zero time to one
// that was asked lately. So one of many users has a large cluster read a tenth of the time at most.
// A view does not wait for a slow answer while it has one of the last half minute.
func (a *answers) get(ctx context.Context, user User, q question, since time.Time) (*asked, error) {
	text, err := json.Marshal([]any{user.Token, q.verb, q.stdin})
	if err != nil {
		return nil, err
	}
	key := sha256.Sum256(text)
	a.mu.Lock()
	one := a.find(key)
	if one == nil || !a.still && one.old(user, since, q.drawn) {
		own, err := a.turns.enter(user)
		if err != nil {
			a.mu.Unlock()
			return nil, err
		}
		one = &asked{began: time.Now(), done: make(chan struct{}), before: one.last()}
		a.open[key] = one
		go a.ask(key, one, own, user, q)
	}
	if last := one.last(); q.drawn && since.IsZero() && last != nil && last.slow() && time.Since(last.began) < ofMany {
		one = last
	}
	a.mu.Unlock()
	select {
	case <-one.done:
		return one, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// ask goes on when the one who asked has left: the next one gets the answer.
func (a *answers) ask(key digest, one *asked, own *queue, user User, q question) {
	a.turns.wait(own)
	ctx, stop := context.WithTimeout(context.Background(), patience)
	defer stop()
	defer func() {
		if fault := recover(); fault != nil {
			one.Answer = Answer{Error: fmt.Sprintf("affinityctl %s has a fault: %v", q.verb[0], fault), Code: codeCluster}
		}
		one.ended = time.Now()
		a.mu.Lock()
		one.before = nil
		close(one.done)
		a.keep(key, one, user, q)
		a.mu.Unlock()
		a.turns.leave(user, own)
	}()
	one.Answer = a.source.Ask(ctx, user, q.verb, q.stdin)
}

// fault is why there is no answer, for people.
type fault struct {
	status int
	why    string
}

func (f *fault) Error() string { return f.why }

// The exit codes of affinityctl that have a status of their own.
const (
	codeNo      = 1
	codeCluster = 4
)

// statusOf is what a browser is told of an error.
func statusOf(err error) int {
	var f *fault
	if errors.As(err, &f) {
		return f.status
	}
	return http.StatusServiceUnavailable
}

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

// chosen is the part of the report that the question is about.
func (o *asked) chosen(q question) (output.Report, error) {
	if o.Report == nil {
		status := http.StatusBadRequest
		switch o.Code {
		case codeNo:
			status = http.StatusNotFound
		case codeCluster:
			status = http.StatusBadGateway
		}
		return nil, &fault{status, o.Error}
	}
	chooser, ok := o.Report.(output.Chooser)
	if !ok {
		return o.Report, nil
	}
	report, err := chooser.Choose(func(flag string) string { return q.choice[flag] })
	if err != nil {
		return nil, &fault{http.StatusBadRequest, err.Error()}
	}
	return report, nil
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
