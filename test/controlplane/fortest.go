package controlplane

import (
	"testing"
)

// ForTest starts a control plane that stops when the test ends. The logs are kept if the test fails.
func ForTest(t testing.TB, options Options) *ControlPlane {
	t.Helper()
	if options.Log == nil {
		options.Log = t.Output()
	}
	cp, err := Start(t.Context(), options)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			cp.KeepLogs()
		}
		if err := cp.Stop(); err != nil {
			t.Error(err)
		}
	})
	return cp
}
