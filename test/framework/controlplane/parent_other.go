//go:build !linux

package controlplane

import "syscall"

// diesWithParent does nothing, because only Linux can kill a child when its parent dies. An
// orderly shutdown still stops the children.
func diesWithParent(attributes *syscall.SysProcAttr) *syscall.SysProcAttr { return attributes }

// isRunningIn reports whether the process is alive. The directory can be checked only on Linux.
func isRunningIn(pid int, _ string) bool { return syscall.Kill(pid, 0) == nil }
