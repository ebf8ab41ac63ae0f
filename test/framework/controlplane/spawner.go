package controlplane

import (
	"os/exec"
	"runtime"
)

// spawner starts processes from one long-lived OS thread. Linux sends the parent-death signal
// when the thread that created the child exits, and Go may end ordinary threads at any time.
type spawner struct {
	requests chan func()
}

func newSpawner() *spawner {
	s := &spawner{requests: make(chan func())}
	go func() {
		// The thread is never unlocked, so it exits with this goroutine.
		runtime.LockOSThread()
		for request := range s.requests {
			request()
		}
	}()
	return s
}

func (s *spawner) start(command *exec.Cmd) error {
	result := make(chan error, 1)
	s.requests <- func() { result <- command.Start() }
	return <-result
}

// close ends the thread, which kills any attached children that are still running.
func (s *spawner) close() { close(s.requests) }
