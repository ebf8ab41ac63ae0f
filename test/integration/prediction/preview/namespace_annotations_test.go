package preview_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
)

// optionalPlugins turns on the admission plugins that act on a Namespace's annotations.
func optionalPlugins() controlplane.Options {
	return controlplane.Options{Flags: map[string][]string{controlplane.APIServer: {"--enable-admission-plugins=PodNodeSelector,PodTolerationRestriction"}}}
}

// Each annotation that changes or rejects a real Pod must appear in the notes of its preview.
func TestPreview_NotesAnnotationsOfAdmissionPlugins(t *testing.T) {
	const pod = "{apiVersion: v1, kind: Pod, metadata: {name: web}, spec: {containers: [{name: main, image: app}], tolerations: [{key: own, operator: Exists}]}}"
	for name, tt := range map[string]struct{ key, value, effect string }{
		"selector":  {"scheduler.alpha.kubernetes.io/node-selector", "team=shop", "team: shop"},
		"tolerates": {"scheduler.alpha.kubernetes.io/defaultTolerations", `[{"key":"team","operator":"Exists"}]`, "key: team"},
		"whitelist": {"scheduler.alpha.kubernetes.io/tolerationsWhitelist", `[{"key":"team","operator":"Exists"}]`, "conflict with its namespace whitelist"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := commands{t, name}
			c.kubectl("{apiVersion: v1, kind: Namespace, metadata: {name: NAME, annotations: {"+tt.key+": '"+tt.value+"'}}}", "apply", "-f", "-")
			c.kubectl("", "wait", "serviceaccount/default", "--for=create", "--timeout=2m")
			if out, _ := c.command(pod, "kubectl", "create", "--dry-run=server", "-o", "yaml", "-f", "-").CombinedOutput(); !strings.Contains(string(out), tt.effect) {
				t.Errorf("the API server's response lacks %q:\n%s", tt.effect, out)
			}
			out, _ := c.command(pod, "affinityctl", "preview", "-o", "json", "-f", "-").Output() // the status depends on the other tests' nodes
			if !json.Valid(out) || !strings.Contains(string(out), "not applied: namespace "+name+" has the annotation "+tt.key) {
				t.Errorf("the preview does not note %s:\n%s", tt.key, out)
			}
		})
	}
}
