package affinityclass_test

import (
	"testing"

	"github.com/cozystack/affinityclass/affinityclass"
)

func TestIsHostPod(t *testing.T) {
	for spec, want := range map[string]bool{"hostNetwork: true": true, "volumes: [{hostPath: {path: /var/log}}]": true, "volumes: [{emptyDir: {}}]": false} {
		if got := affinityclass.IsHostPod(&podFromYAML(t, spec).Spec); got != want {
			t.Errorf("%s: got %t, want %t", spec, got, want)
		}
	}
}
