package cmd_test

import (
	"fmt"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// misspelledClasses returns a snapshot with one Deployment for each of the classes, none of which exists.
func misspelledClasses(classes []string) string {
	snapshot := `
{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {affinity.cozystack.io/enforce: deny}}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: general}, spec: {nodeSelector: {pool: general}}}
---
{apiVersion: v1, kind: Node, metadata: {name: a, labels: {pool: general}},
 status: {allocatable: {pods: "110"}, conditions: [{type: Ready, status: "True"}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: idle, namespace: shop}, spec: {nodeName: a, containers: [{name: main}]}}
`
	for i, class := range classes {
		snapshot += fmt.Sprintf(`---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: notification-dispatcher-%02d, namespace: shop, annotations: {affinity.cozystack.io/class: %s}},
 spec: {replicas: 1, selector: {matchLabels: {app: a}}, template: {metadata: {labels: {app: a}}, spec: {containers: [{name: main}]}}}}
`, i, class)
	}
	return snapshot
}

func TestReports_PrintSharedCauseOnceAndHideNoOther(t *testing.T) {
	t.Parallel()
	snapshot := misspelledClasses(append(strings.Fields(strings.Repeat("genral ", 25)), "zzz"))
	for _, command := range []string{"status", "audit", "workloads"} {
		_, out, errs := clitest.Invoke(t, snapshot, command, "--snapshot", "-")
		lines := strings.Split(out, "\n")
		if len(lines) < 3 || !strings.Contains(lines[2], "25 workloads would be denied") {
			t.Fatalf("%s does not start with the main cause:\n%s%s", command, out, errs)
		}

		for _, once := range []string{"25 workloads would be denied", `"genral" not found`, `"zzz" not found`} {
			if strings.Count(out, once) != 1 {
				t.Errorf("%s must print %q once:\n%s", command, once, out)
			}
		}
		for _, line := range lines {
			if len(line) > output.MaxLine && !strings.HasPrefix(line, "  run: ") {
				t.Errorf("%s prints %d characters: %s", command, len(line), line)
			}
		}
	}
}

func TestStatus_LimitsCausesAfterGrouping(t *testing.T) {
	t.Parallel()
	var classes []string
	for letter := 'a'; letter <= 'v'; letter++ {
		classes = append(classes, "absent-"+string(letter), "absent-"+string(letter))
	}

	_, out, _ := clitest.Invoke(t, misspelledClasses(classes), "status", "--snapshot", "-")
	if strings.Count(out, "Problem: 2 workloads would be denied") != 20 || !strings.Contains(out, "and 4 more about workloads") {
		t.Errorf("want 20 of the 22 causes, and a count of the other workloads:\n%s", out)
	}
}

func TestAdopt_PrintsCauseOfSeveralNamespacesOnce(t *testing.T) {
	t.Parallel()
	snapshot := misspelledClasses([]string{"genral", "genral"})
	cluster := clitest.Serve(t, clitest.WebManifest)
	for _, namespace := range []string{"blog", "wiki"} {
		for object := range strings.SplitSeq(strings.ReplaceAll(snapshot, "shop", namespace), "---\n") {
			text, err := yaml.YAMLToJSON([]byte(object))
			if err != nil {
				t.Fatal(err)
			}
			cluster.Add(t, text)
		}
	}

	code, out, errs := clitest.Invoke(t, "", "adopt", "blog", "wiki", "--kubeconfig", cluster.Kubeconfig(t, "blog"))
	for _, once := range []string{"4 workloads would be denied", `"genral" not found`, "Namespace blog is", "Namespace wiki is", "Nothing was changed"} {
		if code != 1 || strings.Count(out, once) != 1 {
			t.Errorf("exit status %d, want 1 and %q once:\n%s%s", code, once, out, errs)
		}
	}
}
