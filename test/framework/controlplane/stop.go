package controlplane

import (
	"errors"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"syscall"
)

// This file stops a control plane and removes its files.

// KeepLogs makes Stop keep the directory, except for etcd's data. Call it when a test has failed.
func (cp *ControlPlane) KeepLogs() {
	cp.mu.Lock()
	defer cp.mu.Unlock()
	cp.keepLogs = true
}

// Stop stops all processes in reverse start order and removes the directory. If a process exited
// unexpectedly, Stop keeps the logs and returns an error. Later calls return the same result.
func (cp *ControlPlane) Stop() error {
	cp.stopOnce.Do(func() {
		cp.result = cp.stopProcesses()
		close(cp.stopped)
	})
	<-cp.stopped
	return cp.result
}

func (cp *ControlPlane) stopProcesses() error {
	cp.mu.Lock()
	defer cp.mu.Unlock()
	cp.stopping = true
	var crashes []error
	for _, process := range slices.Backward(cp.processes) {
		crashes = append(crashes, process.unexpectedExit())
		// Components are killed, because their data is about to be deleted and a graceful API
		// server would wait for its watchers.
		if slices.Contains(Everything(), process.Name) {
			process.kill()
		} else {
			process.terminate()
		}
	}
	cp.spawner.close()
	for _, reserved := range cp.ports {
		reserved.release() // Components that never started still hold their ports.
	}
	crashErr := errors.Join(crashes...)
	cp.keepLogs = cp.keepLogs || crashErr != nil
	return errors.Join(crashErr, cp.removeFiles())
}

func (cp *ControlPlane) removeFiles() error {
	path := cp.dir
	if cp.keepLogs {
		path = cp.path(etcdData)
		cp.logf("the logs are kept in %s", cp.dir)
	}
	if err := os.RemoveAll(path); err != nil {
		return fmt.Errorf("remove the control plane's files: %w", err)
	}
	return nil
}

// stopOnSignal stops the control plane on SIGINT or SIGTERM and then raises the signal again. The
// returned function removes the handler.
func (cp *ControlPlane) stopOnSignal() (release func()) {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	released := make(chan struct{})
	go func() {
		defer signal.Stop(signals)
		select {
		case received := <-signals:
			cp.logf("stopping: %v", received)
			_ = cp.Stop() // Crashes were already logged, and this process is about to exit.
			signal.Reset(received)
			_ = syscall.Kill(os.Getpid(), received.(syscall.Signal))
		case <-released:
		case <-cp.stopped:
		}
	}()
	return func() { close(released) }
}
