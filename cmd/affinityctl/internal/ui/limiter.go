package ui

import (
	"fmt"
	"net/http"
	"sync"
)

const (
	maxRunning        = 4  // commands that run concurrently
	maxRunningPerUser = 2  // of those, for one user
	maxPendingPerUser = 16 // running and waiting requests of one user
)

// limiter limits concurrent commands in total and per user, so that one user's slow requests do not
// block other users.
type limiter struct {
	all chan struct{} // holds one token for each running command

	mu  sync.Mutex
	own map[string]*queue // by quota key, for users with pending requests
}

// queue holds the requests of one user.
type queue struct {
	slots chan struct{} // holds one token for each running request
	open  int           // running and waiting requests
}

func newLimiter() *limiter {
	return &limiter{all: make(chan struct{}, maxRunning), own: map[string]*queue{}}
}

// enter counts a new request, or fails if the user has too many. The caller must then call either
// wait and leave, or forget.
func (l *limiter) enter(user User) (*queue, error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	own := l.own[user.QuotaKey]
	if own == nil {
		own = &queue{slots: make(chan struct{}, maxRunningPerUser)}
		l.own[user.QuotaKey] = own
	}

	if own.open == maxPendingPerUser {
		return nil, &httpError{status: http.StatusTooManyRequests, why: fmt.Sprintf("You have %d requests in progress. Wait for one to finish.", maxPendingPerUser)}
	}
	own.open++
	return own, nil
}

// wait blocks until the request may run.
func (l *limiter) wait(own *queue) {
	own.slots <- struct{}{}
	l.all <- struct{}{}
}

// leave frees the slots that wait took, and removes the request.
func (l *limiter) leave(user User, own *queue) {
	<-l.all
	<-own.slots
	l.forget(user, own)
}

// forget removes a request that holds no slots.
func (l *limiter) forget(user User, own *queue) {
	l.mu.Lock()
	defer l.mu.Unlock()

	own.open--
	if own.open == 0 {
		delete(l.own, user.QuotaKey)
	}
}
