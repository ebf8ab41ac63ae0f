package controlplane

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
)

// This file starts, monitors and stops the child processes of a control plane.

const (
	// shutdownTimeout is how long a process may take to exit after SIGTERM.
	shutdownTimeout = 10 * time.Second
	// pollInterval is the time between readiness checks.
	pollInterval = 50 * time.Millisecond
	// maxTailBytes limits how much of a log or response is included in an error.
	maxTailBytes = 2000
)

// Process describes a program that the control plane manages. Its output goes to a log file, and
// it is stopped with the control plane.
type Process struct {
	// Name identifies the process for Kill, Pause and Restart. Its log is Name.log.
	Name string
	Path string
	Args []string
	// Env is added to the current process's environment.
	Env []string
	// Ready is polled until it returns nil. If Ready is nil, the process is ready once started.
	Ready func(context.Context) error
}

// runningProcess is a started Process. A restart creates a new runningProcess.
type runningProcess struct {
	Process
	log           string
	command       *exec.Cmd
	exited        chan struct{}
	stopRequested atomic.Bool
}

// launch starts a process. A detached process gets its own session, so that it outlives the
// terminal. Any other gets its own process group, so that Ctrl-C reaches only the parent, which
// then stops the children in order.
func (cp *ControlPlane) launch(process Process) (*runningProcess, error) {
	path := cp.path(process.Name + ".log")
	log, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, fmt.Errorf("open the log of %s: %w", process.Name, err)
	}
	defer log.Close()
	command := exec.Command(process.Path, process.Args...)
	command.Env = append(os.Environ(), process.Env...)
	command.Dir = cp.dir
	command.Stdout, command.Stderr = log, log
	if cp.options.Detach {
		command.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	} else {
		command.SysProcAttr = killWithParent(&syscall.SysProcAttr{Setpgid: true})
	}
	if err := cp.spawner.start(command); err != nil {
		return nil, fmt.Errorf("start %s: %w", process.Name, err)
	}
	started := &runningProcess{Process: process, log: path, command: command, exited: make(chan struct{})}
	go started.wait()
	return started, nil
}

func (r *runningProcess) wait() {
	_ = r.command.Wait() // The exit status is in ProcessState.
	close(r.exited)
}

func (r *runningProcess) alive() bool {
	select {
	case <-r.exited:
		return false
	default:
		return true
	}
}

// unexpectedExit returns an error if the process exited without being stopped.
func (r *runningProcess) unexpectedExit() error {
	if r.alive() || r.stopRequested.Load() {
		return nil
	}
	return fmt.Errorf("%s exited unexpectedly: %v; see %s", r.Name, r.command.ProcessState, r.log)
}

// kill sends SIGKILL and waits for the process to exit.
func (r *runningProcess) kill() {
	r.stopRequested.Store(true)
	_ = r.command.Process.Kill() // Kill fails only if the process has already exited.
	<-r.exited
}

// terminate sends SIGTERM and waits. It kills the process after shutdownTimeout.
func (r *runningProcess) terminate() {
	r.stopRequested.Store(true)
	_ = r.command.Process.Signal(syscall.SIGTERM)
	_ = r.command.Process.Signal(syscall.SIGCONT) // A paused process cannot handle SIGTERM.
	select {
	case <-r.exited:
	case <-time.After(shutdownTimeout):
		r.kill()
	}
}

// awaitReady waits until the process is ready. An error includes the end of its log.
func (r *runningProcess) awaitReady(ctx context.Context) error {
	if r.Ready == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	for {
		err := r.Ready(ctx)
		if err == nil {
			return nil
		}
		select {
		case <-r.exited:
			return fmt.Errorf("%s exited before it was ready (%v): %w\n%s", r.Name, r.command.ProcessState, err, r.logTail())
		case <-ctx.Done():
			return fmt.Errorf("wait for %s to become ready: %w\n%s", r.Name, err, r.logTail())
		case <-time.After(pollInterval):
		}
	}
}

func (r *runningProcess) logTail() string {
	content, err := os.ReadFile(r.log)
	if err != nil {
		return err.Error()
	}
	text := strings.TrimSpace(string(content[max(0, len(content)-maxTailBytes):]))
	return fmt.Sprintf("%s ends with:\n%s", r.log, text)
}

// Run starts an additional program and waits until it is ready. When the control plane stops,
// the program gets SIGTERM before the components are killed. Its working directory is Dir, so
// file arguments must be absolute paths.
func (cp *ControlPlane) Run(ctx context.Context, process Process) error {
	started, err := cp.startProcess(process)
	if err != nil {
		return err
	}
	if err := started.awaitReady(ctx); err != nil {
		started.kill()
		cp.KeepLogs()
		return err
	}
	cp.logf("%s is ready", process.Name)
	return nil
}

// startProcess launches a process and records it, replacing an exited one with the same name.
func (cp *ControlPlane) startProcess(process Process) (*runningProcess, error) {
	cp.mu.Lock()
	defer cp.mu.Unlock()
	if cp.stopping {
		return nil, fmt.Errorf("start %s: the control plane has been stopped", process.Name)
	}
	index := slices.IndexFunc(cp.processes, func(r *runningProcess) bool { return r.Name == process.Name })
	if index >= 0 && cp.processes[index].alive() {
		return nil, fmt.Errorf("start %s: it is already running", process.Name)
	}
	cp.releasePorts(process.Name)
	started, err := cp.launch(process)
	if err != nil {
		return nil, err
	}
	if index >= 0 {
		cp.processes[index] = started
	} else {
		cp.processes = append(cp.processes, started)
	}
	go cp.logUnexpectedExit(started)
	return started, cp.writeState()
}

func (cp *ControlPlane) releasePorts(name string) {
	if reserved, ok := cp.ports[name]; ok {
		reserved.release()
	}
	if name == Etcd {
		cp.ports[etcdPeer].release()
	}
}

// logUnexpectedExit logs a crash as soon as it happens. Stop later returns it as an error.
func (cp *ControlPlane) logUnexpectedExit(process *runningProcess) {
	<-process.exited
	if err := process.unexpectedExit(); err != nil {
		cp.logf("%v", err)
	}
}
