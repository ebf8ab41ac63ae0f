package e2e_test

import (
	"bytes"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// A second server runs with --previews=false and --unsatisfiable-require=Warn. It returns no
// previews, sends no SubjectAccessReviews, and only warns when no node satisfies a requirement.
func TestServerFlags_NoPreviewsAndWarnOnUnsatisfiable(t *testing.T) {
	s, _ := newGovernedTestbed(t, "bin-options")
	second := *env
	process, err := second.Process(t.Context(), "affinity-webhook-sparing", platform.Options{Flags: []string{"--previews=false", "--unsatisfiable-require=Warn"}})
	objects.Must(t, err)
	objects.Must(t, cp.Run(t.Context(), process))
	t.Cleanup(func() { objects.Must(t, cp.Terminate(process.Name)) })
	review := func(p testPod) []byte {
		return bytes.Replace(reviewOf(t, s.pod(t, p)), []byte(`"operation":"CREATE"`), []byte(`"operation":"CREATE","dryRun":true`), 1)
	}
	log := openAuditLog(t)
	for _, tt := range []struct {
		p    testPod
		want string
	}{
		{testPod{name: "plain"}, ""},
		{testPod{name: "lost", affinity: requireWeb}, "it requires a neighbour with the tag web"},
	} {
		got := post(t, second.URL+"/validate-pod", review(tt.p))
		output := strings.Join(got.Warnings, "\n")
		if !got.Allowed || strings.Contains(output, "preview") || (output == "") != (tt.want == "") || !strings.Contains(output, tt.want) {
			t.Errorf("Pod %s: allowed %t, warnings %q, want %q", tt.p.name, got.Allowed, output, tt.want)
		}
	}
	for path, count := range log.reads(t) {
		if strings.Contains(path, "subjectaccessreviews") {
			t.Errorf("the server sent %d SubjectAccessReviews", count)
		}
	}
	s.runPods(t, testPod{name: "web", tags: "web", on: s.b})
	if got := post(t, second.URL+"/validate-pod", review(testPod{name: "found", affinity: requireWeb})); !got.Allowed || len(got.Warnings) > 0 {
		t.Errorf("a Pod that a node satisfies: allowed %t, warnings %q", got.Allowed, got.Warnings)
	}
}
