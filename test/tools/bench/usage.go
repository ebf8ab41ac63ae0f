package main

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"
)

// This file measures the time and memory that a process uses. It needs Linux.

// usage is the cost of one run. Other load on the machine affects wall much more than cpu.
type usage struct {
	wall, cpu time.Duration
	peakMiB   float64 // resident memory
}

// copyProgram copies the program at path to a new directory in dir, and returns the path of the copy. Resident memory
// depends on how a program's file entered the page cache: affinityctl takes about 10 MiB more if the linker has just
// written it. Copies of two builds are therefore comparable where the originals are not.
func copyProgram(path, dir string) (string, error) {
	path, err := exec.LookPath(path)
	if err != nil {
		return "", err
	}
	program, err := os.ReadFile(path)
	if err != nil {
		return "", err
	}

	dir, err = os.MkdirTemp(dir, "program")
	if err != nil {
		return "", err
	}
	copied := filepath.Join(dir, filepath.Base(path))
	return copied, os.WriteFile(copied, program, 0o700)
}

// medianRun calls measure several times, and returns the run with the median wall time.
func medianRun(runs int, measure func() (usage, error)) (_ usage, err error) {
	all := make([]usage, runs)
	for i := range all {
		if all[i], err = measure(); err != nil {
			return usage{}, err
		}
	}
	slices.SortFunc(all, func(a, b usage) int { return cmp.Compare(a.wall, b.wall) })
	return all[runs/2], nil
}

// readUsage returns the usage so far of a running process.
func readUsage(pid int, start time.Time) (usage, error) {
	status, statusErr := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	stat, statErr := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err := errors.Join(statusErr, statErr); err != nil {
		return usage{}, err
	}
	const tick = 10 * time.Millisecond
	var kib, user, system int64
	_, peak, _ := bytes.Cut(status, []byte("VmHWM:"))
	fields := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:]) // see proc_pid_stat(5)
	_, err := fmt.Sscan(fmt.Sprintf("%s %s %s", fields[11], fields[12], peak), &user, &system, &kib)
	return usage{time.Since(start), time.Duration(user+system) * tick, float64(kib) / 1024}, err
}

// runCommand runs a command, which must succeed. It polls the peak memory, because the figure that
// wait4 returns is never below that of the parent process.
func runCommand(command *exec.Cmd) (usage, error) {
	start := time.Now()
	if err := command.Start(); err != nil {
		return usage{}, err
	}
	exited, peak := make(chan error), 0.0
	go func() { exited <- command.Wait() }()
	for {
		select {
		case err := <-exited:
			return usage{time.Since(start), command.ProcessState.UserTime() + command.ProcessState.SystemTime(), peak}, err
		case <-time.After(10 * time.Millisecond):
			if now, err := readUsage(command.Process.Pid, start); err == nil { // it fails once the process has exited
				peak = now.peakMiB
			}
		}
	}
}
