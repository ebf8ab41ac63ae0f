package typo_test

import (
	"testing"

	"github.com/cozystack/affinityclass/lineage/typo"
)

func TestHasWrongPrefix(t *testing.T) {
	for key, want := range map[string]bool{
		"cozystack.io/class":                     true,
		"cozystack.io/default-class":             true,
		"affinityclass.cozystack.io/class":       true,
		"afinity.cozystack.io/enforce":           true,
		"affinity.cozystak.io/class":             true,
		"affinity.cozystack.org/allowed-classes": true,
		"affinity.cozystack/class":               true,

		// These are ours.
		"affinity.cozystack.io/class":      false,
		"tag.affinity.cozystack.io/class":  false,
		"apps.cozystack.io/affinity-class": false,

		// These are Cozystack's.
		"cozystack.io/system":                     false,
		"cozystack.io/tenantName":                 false,
		"scheduler.cozystack.io/scheduling-class": false,
		"scheduling.cozystack.io/class":           false,
		"apps.cozystack.io/application.name":      false,

		// These belong to other projects.
		"pod-security.kubernetes.io/enforce": false,
		"sidecar.istio.io/inject":            false,
		"affinity.example.com/class":         false,
		"class":                              false,
	} {
		if got := typo.HasWrongPrefix(key); got != want {
			t.Errorf("%s: got %t, want %t", key, got, want)
		}
	}
}
