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

	mu     sync.Mutex
	queues map[string]*queue // by quota key, for users with pending requests
}

// queue holds the requests of one user.
type queue struct {
	slots   chan struct{} // holds one token for each running request
	pending int           // running and waiting requests
}

func newLimiter() *limiter {
	return &limiter{all: make(chan struct{}, maxRunning), queues: map[string]*queue{}}
}

// enter counts a new request, or fails if the user has too many. To run the request, the caller then
// calls wait and later leave. To drop it without running it, the caller calls forget.
func (l *limiter) enter(user User) (*queue, error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	userQueue := l.queues[user.QuotaKey]
	if userQueue == nil {
		userQueue = &queue{slots: make(chan struct{}, maxRunningPerUser)}
		l.queues[user.QuotaKey] = userQueue
	}

	if userQueue.pending == maxPendingPerUser {
		return nil, &httpError{status: http.StatusTooManyRequests, why: fmt.Sprintf("You have %d requests in progress. Wait for one to finish.", maxPendingPerUser)}
	}
	userQueue.pending++
	return userQueue, nil
}

// wait blocks until the request may run.
func (l *limiter) wait(userQueue *queue) {
	userQueue.slots <- struct{}{}
	l.all <- struct{}{}
}

// leave frees the slots that wait took, and removes the request.
func (l *limiter) leave(user User, userQueue *queue) {
	<-l.all
	<-userQueue.slots
	l.forget(user, userQueue)
}

// forget removes a request that holds no slots.
func (l *limiter) forget(user User, userQueue *queue) {
	l.mu.Lock()
	defer l.mu.Unlock()

	userQueue.pending--
	if userQueue.pending == 0 {
		delete(l.queues, user.QuotaKey)
	}
}
