package review_test

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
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

func TestTemplate_WarningAnnouncesTheDenialForReservedNodes(t *testing.T) {
	const selectsPool = "nodeSelector: {pool: r}, tolerations: [{key: r, operator: Exists}]"
	for name, tt := range map[string]struct {
		traits, class, spec string
		denied              bool
	}{
		"selects the pool":          {spec: selectsPool, denied: true},
		"also names its class":      {class: "r", spec: selectsPool, denied: true},
		"restricted":                {traits: "restricted", spec: selectsPool, denied: true},
		"tolerates, not injected":   {traits: "uninjected", spec: "tolerations: [{operator: Exists}]", denied: true},
		"tolerates, kept off":       {spec: "tolerations: [{operator: Exists}]"},
		"only names the class":      {class: "r"},
		"contradicts another class": {class: "a", spec: "nodeSelector: {pool: b}, tolerations: [{operator: Exists}]"},
		"gated":                     {spec: selectsPool + ", schedulingGates: [{name: queue}]"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newDaemonSetCase(t).with(tt.traits)
			c.manifest.Kind = "Deployment"
			c.manifest.Annotations = classAnnotation(tt.class)
			c.manifest.Spec.Template.Spec = fromYAML[corev1.PodSpec](t, "{"+tt.spec+"}")

			for _, c.namespace.Mode = range []policy.Mode{policy.Warn, policy.Audit} {
				for _, c.reservedNodes = range []policy.Mode{policy.Deny, policy.Warn} {
					v := c.reviewer().Template(t.Context(), c.request(&c.manifest))
					want := tt.denied && c.reservedNodes == policy.Deny
					if got := strings.Contains(strings.Join(v.Warnings, "\n"), "its Pods will be denied: "); got != want {
						t.Errorf("mode %s, reservedNodes %s: got the warnings %q, want a denial: %t", c.namespace.Mode, c.reservedNodes, v.Warnings, want)
					}
				}
			}
		})
	}
}
