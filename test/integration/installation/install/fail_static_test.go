package install

import (
	"regexp"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/harness/entries"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/harness/podstream"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// failStaticChart is release 0.15.0, the last one with the value failStatic.
const failStaticChart = "testdata/affinity-webhook-24ea85f0.tgz"

// The test takes the steps that the refusal prints.
func TestUpgrade_RefusesFailStaticUntilItIsOff(t *testing.T) {
	const labelledOnly = "--set=" + entries.LabelledOnly
	u := newInstaller(t)
	u.install(failStaticChart, helmProvider, labelledOnly, "--set=failStatic=true")
	u.createEventually(podstream.Manifests)

	var refusal string
	for _, flags := range [][]string{{"--reuse-values"}, {"--reset-then-reuse-values", "--set=failStatic=false"}, {helmProvider, labelledOnly}} {
		out, err := u.try("", "helm", append([]string{"upgrade", platform.Server, currentChart}, flags...)...)
		if err == nil || !strings.Contains(out, "With the chart of 0.15.0, set failStatic=false") {
			t.Fatalf("upgrade with %v: got %v, want a refusal with the steps", flags, err)
		}
		refusal = out
	}

	_, err := u.try("", "helm", "upgrade", platform.Server, failStaticChart, "--reuse-values", "--set=failStatic=false")
	objects.Must(t, err)
	u.upgrade("--reuse-values")
	u.upgrade("--reset-then-reuse-values")
	u.shell(regexp.MustCompile(`kubectl delete .*`).FindString(refusal))

	names := u.shell("kubectl get crds,validatingadmissionpolicies,validatingadmissionpolicybindings,configmaps --all-namespaces --output=name")
	if left := regexp.MustCompile(`.*(fail-static|configmap-watch|affinityreplays).*`).FindAllString(names, -1); left != nil {
		t.Errorf("these objects of failStatic remain: %v", left)
	}
	startServer(t)
	podstream.WaitUntilEnforced(t, cluster.Client, podstream.All())
}
