package harness

import (
	"fmt"
	"testing"
	"time"
)

// This file provides test assertions that poll a condition.

// timeout is generous, so that tests pass on a busy machine.
const timeout = 2 * time.Minute

// Eventually polls check until it returns nil, and fails the test after two minutes. Polling competes
// for CPU with the work that it waits for, so it backs off, and pauses longer after a slow check.
func Eventually(t testing.TB, check func() error) {
	t.Helper()
	began := time.Now()
	for {
		checkBegan := time.Now()
		err := check()
		if err == nil {
			return
		}
		if time.Since(began) > timeout {
			t.Fatalf("after %s: %v", timeout, err)
		}
		backoff := min(10*time.Millisecond+time.Since(began)/5, time.Second/2)
		time.Sleep(max(backoff, min(time.Since(checkBegan), time.Second)))
	}
}

// Holds is like Eventually for a boolean condition. what describes it in the failure message.
func Holds(t testing.TB, what string, condition func() bool) {
	t.Helper()
	Eventually(t, func() error {
		if condition() {
			return nil
		}
		return fmt.Errorf("still waiting until %s", what)
	})
}
