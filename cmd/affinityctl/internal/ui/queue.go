package ui

import (
	"fmt"
	"net/http"
	"sync"
)

const (
	maxRunning        = 4  // questions on their way
	maxRunningPerUser = 2  // of these, of one user
	maxPendingPerUser = 16 // questions that one user has no answer to
)

// limiter share out who is answered next: one user's slow questions leave room for those of others.
type limiter struct {
	all chan struct{}
	mu  sync.Mutex
	own map[string]*queue // by share, of those who wait for an answer
}

type queue struct {
	turns chan struct{}
	open  int // questions
}

func newLimiter() *limiter {
	return &limiter{all: make(chan struct{}, maxRunning), own: map[string]*queue{}}
}

// enter counts a question, which is to leave when it is answered. The error says that its user
// has too many.
func (t *limiter) enter(user User) (*queue, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	own := t.own[user.QuotaKey]
	if own == nil {
		own = &queue{turns: make(chan struct{}, maxRunningPerUser)}
		t.own[user.QuotaKey] = own
	}
	if own.open == maxPendingPerUser {
		return nil, &httpError{http.StatusTooManyRequests, fmt.Sprintf("You have %d requests in progress. Wait for one to finish.", maxPendingPerUser)}
	}
	own.open++
	return own, nil
}

// wait gives the question its turn.
func (t *limiter) wait(own *queue) {
	own.turns <- struct{}{}
	t.all <- struct{}{}
}

func (t *limiter) leave(user User, own *queue) {
	<-t.all
	<-own.turns
	t.forget(user, own)
}

// forget is leave of what has had no turn.
func (t *limiter) forget(user User, own *queue) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if own.open--; own.open == 0 {
		delete(t.own, user.QuotaKey)
	}
}
