package ui

import (
	"fmt"
	"net/http"
	"sync"
)

const (
	together = 4  // questions on their way
	ofOne    = 2  // of these, of one user
	unsaid   = 16 // questions that one user has no answer to
)

// turns share out who is answered next: one user's slow questions leave room for those of others.
type turns struct {
	all chan struct{}
	mu  sync.Mutex
	own map[string]*queue // by share, of those who wait for an answer
}

type queue struct {
	turns chan struct{}
	open  int // questions
}

func newTurns() *turns {
	return &turns{all: make(chan struct{}, together), own: map[string]*queue{}}
}

// enter counts a question, which is to leave when it is answered. The error says that its user
// has too many.
func (t *turns) enter(user User) (*queue, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	own := t.own[user.Share]
	if own == nil {
		own = &queue{turns: make(chan struct{}, ofOne)}
		t.own[user.Share] = own
	}
	if own.open == unsaid {
		return nil, &fault{http.StatusTooManyRequests, fmt.Sprintf("You have asked %d questions that have no answer yet: wait for one.", unsaid)}
	}
	own.open++
	return own, nil
}

// wait gives the question its turn.
func (t *turns) wait(own *queue) {
	own.turns <- struct{}{}
	t.all <- struct{}{}
}

func (t *turns) leave(user User, own *queue) {
	<-t.all
	<-own.turns
	t.forget(user, own)
}

// forget is leave of what has had no turn.
func (t *turns) forget(user User, own *queue) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if own.open--; own.open == 0 {
		delete(t.own, user.Share)
	}
}
