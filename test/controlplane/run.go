package controlplane

import (
	"context"
	"fmt"
	"slices"
)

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
	place := slices.IndexFunc(cp.processes, func(r *runningProcess) bool { return r.Name == process.Name })
	if place >= 0 && cp.processes[place].alive() {
		return nil, fmt.Errorf("start %s: it is already running", process.Name)
	}
	cp.releasePorts(process.Name)
	started, err := cp.launch(process)
	if err != nil {
		return nil, err
	}
	if place >= 0 {
		cp.processes[place] = started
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
