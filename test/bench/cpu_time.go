package main

import (
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// processCPUTime returns the CPU time that all threads of a process have used, or 0 if it is
// unavailable. Unlike latency, CPU time barely depends on other load on the machine.
func processCPUTime(pid int) time.Duration {
	threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", pid))
	if err != nil {
		return 0
	}
	var all time.Duration
	for _, thread := range threads {
		text, err := os.ReadFile(thread)
		var ran int64
		if err != nil {
			continue // the thread has exited
		}
		if _, err := fmt.Sscan(string(text), &ran); err != nil {
			return 0
		}
		all += time.Duration(ran)
	}
	return all
}
