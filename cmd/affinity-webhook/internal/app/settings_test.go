package app

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/schedulerconfig"
)

func TestReadPublicSchedulerConfig_KeepsProfilesAndDropsCredentials(t *testing.T) {
	file := filepath.Join(t.TempDir(), "config.yaml")
	config := `apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
clientConnection: {kubeconfig: /secret/kubeconfig}
profiles:
  - schedulerName: packer
    pluginConfig:
      - name: NodeResourcesFit
        args: {scoringStrategy: {type: MostAllocated}}
extenders:
  - {urlPrefix: "https://secret.example.org", prioritizeVerb: rank, weight: 2, tlsConfig: {keyData: c2VjcmV0}}
`
	if err := os.WriteFile(file, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	public, err := readPublicSchedulerConfig(file)
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(public, "secret") || strings.Contains(public, "c2VjcmV0") {
		t.Errorf("published a credential or an address: %s", public)
	}
	scheduler, err := schedulerconfig.Read(manifest.NewReader("published", strings.NewReader(public)))
	if err != nil {
		t.Fatal(err)
	}
	if p := scheduler.Profiles["packer"]; p == nil || p.Strategy.Type != "MostAllocated" || len(p.Extenders) != 1 {
		t.Errorf("got the profile %+v", p)
	}
}
