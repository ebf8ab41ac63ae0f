package cmd_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
)

// pendingForSelector has the Pod shop/web of class dc1, which selects a label that only a node of dc2 has.
var pendingForSelector = strings.Replace(threeNodes, "labels: {zone: b}", "labels: {zone: b, disk: ssd}", 1) +
	namespace("shop", injecting, "affinity.cozystack.io/default-class: dc1") + `
{apiVersion: v1, kind: Pod, spec: {nodeSelector: {zone: a, disk: ssd}, containers: [{name: main}]},
 metadata: {name: web, namespace: shop, uid: p, annotations: {affinity.cozystack.io/injected: '{"classes":["dc1"],"nodeSelector":{"zone":"a"}}'}},
 status: {phase: Pending, conditions: [{type: PodScheduled, status: "False", reason: Unschedulable, message: 0/3 nodes are available}]}}
`

func TestWhy_AsksServerWithoutNodes(t *testing.T) {
	t.Parallel()
	const referral = "send this command to an admin"
	for _, tt := range []struct {
		name     string
		warnings []string
		fix      string
	}{
		{"the server knows the cause", []string{"Pod shop/web-*: name another class", "preview: 0 of 3 nodes"}, "follow the server's warning about Pod web: name another class\n  other fix: " + referral},
		{"unrelated warnings", []string{"would violate PodSecurity: runAsNonRoot", "preview: 0 of 3 nodes"}, referral},
		{"the user may not create Pods", nil, referral},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			cluster := apiserver.New(t, pendingForSelector)
			cluster.Forbid("nodes")
			front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.Method == http.MethodPost && strings.HasSuffix(r.URL.Path, "/pods") {
					if r.URL.Query().Get("dryRun") != "All" {
						t.Errorf("%s is not a dry run", r.URL)
					}
					for _, warning := range tt.warnings {
						w.Header().Add("Warning", fmt.Sprintf("299 - %q", warning))
					}
				}
				cluster.ServeHTTP(w, r) // it rejects every write
			}))
			defer front.Close()

			code, out, errs := clitest.Invoke(t, "", "why", "pod/web", "--kubeconfig", cluster.Kubeconfig(t, "shop"), "--server", front.URL, "--cache-dir", t.TempDir())
			if code != 0 || errs != "" || !strings.Contains(out, "\n  fix: "+tt.fix) {
				t.Errorf("exit code %d, want the fix %q:\n%s%s", code, tt.fix, out, errs)
			}
		})
	}
}

func TestWhy_PrintsCauseOnce(t *testing.T) {
	t.Parallel()
	const cases = " --snapshot internal/cases/testdata/why/"
	for args, cause := range map[string]string{
		"statefulset/db --reserved-nodes=deny" + cases + "part-of-reserved-pool/snap.yaml": "it selects the pool",
		"deployment/web --mode deny" + cases + "restart-before-adoption/snapshot.yaml":     "admitted without the current constraints",
		"deployment/web" + cases + "stuck-rollout-blames-old-class/cluster.yaml":           "there is no node in class",
		"pod/web --snapshot -": `node (in|of) class "dc1"`,
	} {
		_, out, errs := clitest.Invoke(t, pendingForSelector, strings.Fields("why -n shop "+args)...)
		if count := len(regexp.MustCompile(cause).FindAllString(out, -1)); count != 1 {
			t.Errorf("why %s prints %q %d times:\n%s%s", args, cause, count, out, errs)
		}
	}
}
