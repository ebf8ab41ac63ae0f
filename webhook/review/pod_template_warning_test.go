package review_test

import (
	"strings"
	"testing"
)

func TestTemplate_WarningAnnouncesTheDenial(t *testing.T) {
	for _, tt := range []struct{ kind, traits, class, want string }{
		{"Deployment", "deny", "missing", "its Pods will be denied: AffinityClass"},
		{"Deployment", "deny uninjected", "a", "its Pods will be denied: it"},
		{"Deployment", "", "missing", "AffinityClass"},
		{"DaemonSet", "deny", "missing", "its Pods will be denied: AffinityClass"},
		{"DaemonSet", "deny agent", "", "its Pods will be denied on forbidden nodes: "},
	} {
		c := newDaemonSetCase(t).with(tt.traits)
		c.manifest.Kind = tt.kind
		c.manifest.Annotations = classAnnotation(tt.class)

		v := c.reviewer().Template(t.Context(), c.request(&c.manifest))
		want := tt.kind + " " + c.owner.Namespace + "/probe: " + tt.want
		if len(v.Warnings) == 0 || !strings.HasPrefix(v.Warnings[0], want) {
			t.Errorf("%s: got the warnings %q, want them to begin with %q", tt.traits, v.Warnings, want)
		}
	}
}
