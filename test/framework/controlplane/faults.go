package controlplane

import (
	"context"
	"errors"
	"fmt"
	"syscall"
)

// Kill sends SIGKILL to a component, or to a program started by Run, and waits until it has
// exited. Restart starts it again.
func (cp *ControlPlane) Kill(name string) error {
	process, err := cp.find(name)
	if err != nil {
		return fmt.Errorf("kill %s: %w", name, err)
	}
	process.kill()
	cp.logf("%s was killed", name)
	return nil
}

// Terminate sends SIGTERM to a component or program and waits until it has exited. It kills a
// process that does not exit within ten seconds.
func (cp *ControlPlane) Terminate(name string) error {
	process, err := cp.find(name)
	if err != nil {
		return fmt.Errorf("terminate %s: %w", name, err)
	}
	process.terminate()
	cp.logf("%s was terminated", name)
	return nil
}

// Restart terminates a process if it is running, starts it again with the same ports and data,
// and waits until it is ready.
func (cp *ControlPlane) Restart(ctx context.Context, name string) error {
	process, err := cp.find(name)
	if err != nil {
		return fmt.Errorf("restart %s: %w", name, err)
	}
	if process.alive() {
		process.terminate()
	}
	return cp.Run(ctx, process.Process)
}

// Pause freezes a process with SIGSTOP. Its connections stay open, so it appears to hang. Pause
// waits until every thread has stopped, so no later request can be answered.
func (cp *ControlPlane) Pause(name string) error {
	process, err := cp.signal(name, syscall.SIGSTOP)
	if err != nil {
		return err
	}
	var status syscall.WaitStatus
	for !status.Stopped() {
		_, err := syscall.Wait4(process.command.Process.Pid, &status, syscall.WUNTRACED, nil)
		if err != nil && !errors.Is(err, syscall.EINTR) {
			return fmt.Errorf("wait until %s has stopped: %w", name, err)
		}
	}
	return nil
}

// Resume continues a paused process.
func (cp *ControlPlane) Resume(name string) error {
	_, err := cp.signal(name, syscall.SIGCONT)
	return err
}

// PID returns the process ID of a component or program.
func (cp *ControlPlane) PID(name string) (int, error) {
	process, err := cp.find(name)
	if err != nil {
		return 0, fmt.Errorf("find %s: %w", name, err)
	}
	return process.command.Process.Pid, nil
}

func (cp *ControlPlane) signal(name string, signal syscall.Signal) (*runningProcess, error) {
	process, err := cp.find(name)
	if err != nil {
		return nil, fmt.Errorf("send %v to %s: %w", signal, name, err)
	}
	if err := process.command.Process.Signal(signal); err != nil {
		return nil, fmt.Errorf("send %v to %s: %w", signal, name, err)
	}
	return process, nil
}

func (cp *ControlPlane) find(name string) (*runningProcess, error) {
	cp.mu.Lock()
	defer cp.mu.Unlock()
	for _, process := range cp.processes {
		if process.Name == name {
			return process, nil
		}
	}
	return nil, fmt.Errorf("it was never started")
}
