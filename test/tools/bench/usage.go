package main

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"time"
)

// This file measures the time and memory that a process uses. It needs Linux.

// usage is the cost of one run. Other load on the machine affects wall much more than cpu.
type usage struct {
	wall, cpu time.Duration
	peakMiB   float64 // resident memory

	// dataMiB is the peak of the anonymous resident memory, by which two builds are compared. It omits the pages of the
	// program's file, which vary by tens of MiB with the way that the file entered the page cache.
	dataMiB float64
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
	var peakKiB, dataKiB, user, system int64
	_, peak, _ := bytes.Cut(status, []byte("VmHWM:"))
	_, data, _ := bytes.Cut(status, []byte("RssAnon:"))
	fields := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:]) // see proc_pid_stat(5)
	_, peakErr := fmt.Sscan(fmt.Sprintf("%s %s %s", fields[11], fields[12], peak), &user, &system, &peakKiB)
	_, dataErr := fmt.Sscan(string(data), &dataKiB)

	u := usage{wall: time.Since(start), cpu: time.Duration(user+system) * tick, peakMiB: float64(peakKiB) / 1024, dataMiB: float64(dataKiB) / 1024}
	return u, errors.Join(peakErr, dataErr)
}

// runCommand runs a command, which must succeed. It polls the peak memory, because the figure that
// wait4 returns is never below that of the parent process.
func runCommand(command *exec.Cmd) (usage, error) {
	start := time.Now()
	if err := command.Start(); err != nil {
		return usage{}, err
	}
	var u usage
	exited := make(chan error)
	go func() { exited <- command.Wait() }()
	for {
		select {
		case err := <-exited:
			u.wall, u.cpu = time.Since(start), command.ProcessState.UserTime()+command.ProcessState.SystemTime()
			return u, err
		case <-time.After(10 * time.Millisecond):
			if now, err := readUsage(command.Process.Pid, start); err == nil { // it fails once the process has exited
				u.peakMiB, u.dataMiB = now.peakMiB, max(u.dataMiB, now.dataMiB)
			}
		}
	}
}
