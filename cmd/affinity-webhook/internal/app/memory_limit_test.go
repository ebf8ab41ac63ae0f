package app

import (
	"math"
	"os"
	"runtime/debug"
	"testing"
)

func TestSetMemoryLimit(t *testing.T) {
	const none = math.MaxInt64
	tests := []struct {
		container, runtime, percent string
		want                        int64
		wantGCPercent               int
		wantErr                     bool
	}{
		{"", "", "", none, 100, false},
		{"536870912", "", "", 536870912 / 10 * 9, gcPercent, false},
		{"536870912", "", "50", 536870912 / 10 * 9, 100, false},
		{"536870912", "1GiB", "", none, 100, false},
		{"512Mi", "", "", none, 100, true},
		{"-1", "", "", none, 100, true},
	}
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	for _, tt := range tests {
		debug.SetMemoryLimit(none)
		debug.SetGCPercent(100)
		t.Setenv(memoryLimitEnv, tt.container)
		for name, value := range map[string]string{"GOMEMLIMIT": tt.runtime, "GOGC": tt.percent} {
			t.Setenv(name, value)
			if value == "" {
				os.Unsetenv(name) // Setenv restores it
			}
		}
		_, err := setMemoryLimit()
		if got := debug.SetMemoryLimit(-1); got != tt.want || (err != nil) != tt.wantErr {
			t.Errorf("container %q, runtime %q: limit %d, %v, want %d", tt.container, tt.runtime, got, err, tt.want)
		}
		if got := debug.SetGCPercent(100); got != tt.wantGCPercent {
			t.Errorf("container %q, runtime %q %q: GOGC %d, want %d", tt.container, tt.runtime, tt.percent, got, tt.wantGCPercent)
		}
	}
}
