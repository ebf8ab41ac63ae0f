package controlplane

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
)

// BackUpEtcd copies etcd's data to an empty directory. etcd is paused meanwhile.
func (cp *ControlPlane) BackUpEtcd(dir string) error {
	if err := cp.Pause(Etcd); err != nil {
		return err
	}
	return errors.Join(os.CopyFS(dir, os.DirFS(cp.path(etcdData))), cp.Resume(Etcd))
}

// RestoreEtcd stops the components, replaces etcd's data with a backup, and starts them again. The
// revision goes back to that of the backup. Programs started by Run keep running.
func (cp *ControlPlane) RestoreEtcd(ctx context.Context, dir string) error {
	components := slices.DeleteFunc(Everything(), func(name string) bool { return !cp.options.has(name) })
	for _, name := range slices.Backward(components) {
		if err := cp.Kill(name); err != nil {
			return err
		}
	}
	if err := os.RemoveAll(cp.path(etcdData)); err != nil {
		return fmt.Errorf("remove etcd's data: %w", err)
	}
	if err := os.CopyFS(cp.path(etcdData), os.DirFS(dir)); err != nil {
		return fmt.Errorf("copy the backup of etcd: %w", err)
	}
	for _, name := range components {
		if err := cp.Restart(ctx, name); err != nil {
			return err
		}
	}
	return nil
}
