package controlplane_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
)

// installFakeKubernetes puts stand-ins of one version in KUBEBUILDER_ASSETS, and returns that
// directory. Its micromamba installs nothing.
func installFakeKubernetes(t *testing.T, version string) string {
	t.Helper()
	assets := t.TempDir()
	for _, name := range controlplane.KubernetesPrograms() {
		writeFakeBinary(t, assets, name, "Kubernetes "+version)
	}
	micromamba := writeFakeBinary(t, t.TempDir(), "micromamba", "micromamba ran")
	t.Setenv("KUBEBUILDER_ASSETS", assets)
	t.Setenv("PATH", filepath.Dir(micromamba)+":/usr/bin:/bin")
	return assets
}

func TestPrebuilt_LinksOnlyAConsistentSet(t *testing.T) {
	for _, tt := range []struct {
		name, version string
		except        map[string]string // programs of another version
		newest        string
		rejected      string // the program that the output must blame, if any
	}{
		{name: "oldest", version: "v1.32.3", newest: "32"},
		{name: "newer", version: "v1.35.0"},
		{name: "kubectl one version behind", version: "v1.35.0", except: map[string]string{"kubectl": "v1.34.1"}},
		{name: "too old", version: "v1.31.9", rejected: "kube-apiserver"},
		{name: "too new", version: "v1.33.0", newest: "32", rejected: "kube-apiserver"},
		{name: "no version", version: "unknown", rejected: "kube-apiserver"},
		{name: "mixed", version: "v1.35.0", except: map[string]string{"kube-scheduler": "v1.34.0"}, rejected: "kube-scheduler"},
		{name: "kubectl too old", version: "v1.35.0", except: map[string]string{"kubectl": "v1.32.0"}, rejected: "kubectl"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			assets, dir := installFakeKubernetes(t, tt.version), filepath.Join(t.TempDir(), "prebuilt")
			for name, version := range tt.except {
				writeFakeBinary(t, assets, name, "Kubernetes "+version)
			}
			out, err := exec.CommandContext(t.Context(), "../../cluster/prebuilt.sh", dir, "32", tt.newest).CombinedOutput()
			accepted := tt.rejected == ""
			if (err == nil) != accepted || strings.Contains(string(out), "micromamba ran") == accepted ||
				!strings.Contains(string(out), filepath.Join(assets, tt.rejected)) {
				t.Errorf("want accepted=%t, got %v:\n%s", accepted, err, out)
			}
			for _, name := range controlplane.KubernetesPrograms() {
				if _, err := os.Stat(filepath.Join(dir, name)); (err == nil) != accepted {
					t.Errorf("want accepted=%t, but the link to %s gives %v", accepted, name, err)
				}
			}
		})
	}
}

func TestPrebuiltHelm_LinksOnlyASupportedVersion(t *testing.T) {
	for version, accepted := range map[string]bool{"v4.0.0+gabc": true, "v3.14.4": true, "v3.9.4": false, "unknown": false} {
		writeFakeBinary(t, installFakeKubernetes(t, "v1.32.3"), "helm", version)
		link := filepath.Join(t.TempDir(), "bin", "helm")

		out, err := exec.CommandContext(t.Context(), "../../cluster/prebuilt-helm.sh", link).CombinedOutput()

		_, linkErr := os.Stat(link)
		if (err == nil) != accepted || (linkErr == nil) != accepted || strings.Contains(string(out), "micromamba ran") == accepted {
			t.Errorf("%s: want accepted=%t, got %v and for the link %v:\n%s", version, accepted, err, linkErr, out)
		}
	}
}

// The demo accepts an older Kubernetes. No part of it, not even its etcd, may reach bin/.
func TestInstalledBinaries_OlderKubernetesIsNotReused(t *testing.T) {
	installFakeKubernetes(t, "v1.32.3")
	args := append([]string{"v1.37.2"}, controlplane.KubernetesPrograms()...)
	if out, err := exec.CommandContext(t.Context(), "../../cluster/taken.sh", args...).Output(); err != nil || len(out) > 0 {
		t.Errorf("took %q, %v; want nothing", out, err)
	}
}
