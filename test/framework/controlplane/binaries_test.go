package controlplane_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
)

func TestBinary_FoundInBin(t *testing.T) {
	root := emptyRepository(t)
	want := writeFakeBinary(t, filepath.Join(root, "bin"), "etcd", "")
	t.Chdir(root)
	if got, err := controlplane.Binary("etcd"); err != nil || got != want {
		t.Errorf("found %q, %v; want %q", got, err, want)
	}
}

func TestBinary_OtherKubernetesIsNotMixedWithBin(t *testing.T) {
	root, other := emptyRepository(t), t.TempDir()
	bin := filepath.Join(root, "bin")
	writeFakeBinary(t, bin, "etcd", "")
	writeFakeBinary(t, bin, "kubectl", "")
	t.Chdir(root)
	t.Setenv(controlplane.KubernetesDirEnv, other)
	for name, dir := range map[string]string{"etcd": other, "helm": bin} {
		want := writeFakeBinary(t, dir, name, "")
		if got, err := controlplane.Binary(name); err != nil || got != want {
			t.Errorf("found %q, %v; want %q", got, err, want)
		}
	}
	if got, err := controlplane.Binary("kubectl"); err == nil {
		t.Errorf("found %s, which belongs to another version", got)
	}
}

// The Makefile reuses an installed binary only if its minor version matches, so a control plane
// never mixes versions.
func TestInstalledBinaries_ReusedOnlyIfVersionMatches(t *testing.T) {
	root, err := controlplane.Root()
	if err != nil {
		t.Fatal(err)
	}
	assets, path := t.TempDir(), t.TempDir()
	want := writeFakeBinary(t, assets, "etcd", "etcd Version: 3.6.1") +
		writeFakeBinary(t, assets, "kube-apiserver", "Kubernetes v1.37.0") +
		writeFakeBinary(t, path, "kubectl", "Client Version: v1.37.1")
	writeFakeBinary(t, assets, "kube-scheduler", "Kubernetes v1.36.4")
	writeFakeBinary(t, path, "kube-apiserver", "Kubernetes v1.37.2")
	t.Setenv("KUBEBUILDER_ASSETS", assets)
	t.Setenv("PATH", path+":/usr/bin:/bin")
	script := filepath.Join(root, "test", "cluster", "taken.sh")
	out, err := exec.CommandContext(t.Context(), script, "v1.37.2", "etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubectl").Output()
	if got := strings.ReplaceAll(string(out), "\n", ""); err != nil || got != want {
		t.Errorf("took %q, %v; want %q", got, err, want)
	}
}

// writeFakeBinary writes a script that prints a version, and returns its path.
func writeFakeBinary(t *testing.T, folder, name, version string) string {
	t.Helper()
	path := filepath.Join(folder, name)
	if err := os.MkdirAll(folder, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte("#!/bin/sh\necho '"+version+"'\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	return path
}
