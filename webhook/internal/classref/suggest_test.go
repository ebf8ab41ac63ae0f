package classref

import "testing"

func TestNearestName(t *testing.T) {
	classes := []string{"dc1", "eu-west", "frankfurt", "gpu", "zone-a", "batch", "patch", "us-east-1a"}
	for name, want := range map[string]string{
		"gpus": "gpu", "GPU": "gpu", "frankfrut": "frankfurt", "frankfort": "frankfurt",
		// These stand for other nodes.
		"dc2": "", "dc11": "", "zone-b": "", "us-west": "", "us-east-2a": "",
		"match": "", // two classes are equally near
		"gpu":   "",
	} {
		if got := NearestName(name, classes); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}
