package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
)

// chooseKubernetes switches to the prebuilt programs that `make demo` has linked, unless bin/ has
// the version that the tests use.
func (d *demo) chooseKubernetes() error {
	for _, name := range controlplane.KubernetesPrograms() {
		if _, err := controlplane.Binary(name); errors.Is(err, controlplane.ErrNotBuilt) {
			prebuilt := filepath.Join(d.root, "bin", "prebuilt")
			if _, err := os.Stat(prebuilt); err != nil {
				return fmt.Errorf("%s is not installed; run `make demo`: %w", name, err)
			}
			return os.Setenv(controlplane.KubernetesDirEnv, prebuilt)
		}
	}
	return nil
}

// reportKubernetes prints the version and directory of the chosen programs.
func (d *demo) reportKubernetes(ctx context.Context) error {
	path, err := controlplane.Binary(controlplane.APIServer)
	if err != nil {
		return err
	}
	version, err := exec.CommandContext(ctx, path, "--version").Output()
	if err != nil {
		return fmt.Errorf("run %s --version: %w", path, err)
	}
	d.screen.plain("Using " + strings.TrimSpace(string(version)) + " from " + filepath.Dir(path))
	return nil
}
