package root

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	"time"
)

// shutdownTimeout is how long a command has to return after a signal. Some of its work ignores the
// context: API discovery, credential plugins, chart rendering and reading standard input.
const shutdownTimeout = 500 * time.Millisecond

// runUntilSignal returns the exit status of run. SIGINT or SIGTERM cancels its context. Unless run
// then succeeds, as a watch does, the status is 128 plus the signal's number, as in a shell.
func runUntilSignal(run func(context.Context) int) int {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	defer signal.Stop(signals)

	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	finished := make(chan int, 1)
	go func() { finished <- run(ctx) }()

	var received os.Signal
	select {
	case code := <-finished:
		return code
	case received = <-signals:
	}

	cancel()
	select {
	case code := <-finished:
		if code == 0 {
			return 0
		}
	case <-time.After(shutdownTimeout):
	}
	return 128 + int(received.(syscall.Signal))
}
