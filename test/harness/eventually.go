package harness

import (
	"fmt"
	"testing"
	"time"
)

// patience is far more than anything takes: a busy machine is no fault.
const patience = 2 * time.Minute

// Eventually asks until there is no error left, for two minutes at most, and the more seldom the
// longer it waits: who answers shares the processor with what is waited for.
func Eventually(t testing.TB, ask func() error) {
	t.Helper()
	for began := time.Now(); ; time.Sleep(min(10*time.Millisecond+time.Since(began)/5, time.Second/2)) {
		err := ask()
		if err == nil {
			return
		}
		if time.Since(began) > patience {
			t.Fatalf("after %s: %v", patience, err)
		}
	}
}

// Holds waits, as Eventually does, until something is so; what says what that is.
func Holds(t testing.TB, what string, so func() bool) {
	t.Helper()
	Eventually(t, func() error {
		if so() {
			return nil
		}
		return fmt.Errorf("not so: %s", what)
	})
}
