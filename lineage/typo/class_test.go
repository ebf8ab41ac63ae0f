package typo_test

import (
	"testing"

	"github.com/cozystack/affinityclass/lineage/typo"
)

func TestNearestClass(t *testing.T) {
	classes := []string{"dc1", "eu-west", "frankfurt", "gpu", "gpu-large", "zone-a", "batch", "patch", "us-east-1a"}
	for name, want := range map[string]string{
		"gpus": "gpu", "GPU": "gpu", "gup": "gpu", "frankfrut": "frankfurt", "frankfort": "frankfurt",
		"gpu-lorge": "gpu-large", "gpu_large": "gpu-large", "euwest": "eu-west",
		// These stand for other nodes.
		"dc2": "", "dc11": "", "zone-b": "", "us-west": "", "us-east-2a": "",
		"cpu": "", "cpu-large": "", "eu-test": "",
		"match": "", // two classes are equally near
		"gpu":   "",
	} {
		if got := typo.NearestClass(name, classes); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}
