package controlplane

import (
	"fmt"
	"os"
	"strings"
	"syscall"
)

// killWithParent makes the kernel kill the child when the thread that started it exits.
// See spawner.
func killWithParent(attributes *syscall.SysProcAttr) *syscall.SysProcAttr {
	attributes.Pdeathsig = syscall.SIGKILL
	return attributes
}

// isRunningIn reports whether the process is alive and has dir as its working directory. That
// excludes zombies and unrelated processes that have reused the PID.
func isRunningIn(pid int, dir string) bool {
	where, err := os.Readlink(fmt.Sprintf("/proc/%d/cwd", pid))
	return err == nil && strings.TrimSuffix(where, " (deleted)") == dir
}
