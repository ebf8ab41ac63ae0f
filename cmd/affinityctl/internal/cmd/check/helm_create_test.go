package check_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	chartutil "helm.sh/helm/v4/pkg/chart/v2/util"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

// helmCreate returns the directory of a new chart, made by the code behind "helm create".
func helmCreate(t *testing.T) string {
	t.Helper()
	dir, err := chartutil.Create("web", t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

func editFile(t *testing.T, file string, edit func(string) string) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	edited := edit(string(text))
	if edited == string(text) {
		t.Fatalf("%s was not changed", file)
	}
	if err := os.WriteFile(file, []byte(edited), 0o600); err != nil {
		t.Fatal(err)
	}
}

// A chart author needs at most five commands to gate a new chart: helm create, the help, and the
// commands that the help shows. A copy of the class file stands in for the output of kubectl.
func TestChartAuthor_GatesNewChartFromHelp(t *testing.T) {
	classes, err := os.ReadFile("testdata/classes.yaml")
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(helmCreate(t))
	_, help, _ := clitest.Invoke(t, "", "check", "--help")
	recipe := regexp.MustCompile(`# Gate any chart in CI.*\n((?: +\S.*\n)+)`).FindStringSubmatch(strings.ReplaceAll(help, "\\\n", ""))
	if recipe == nil {
		t.Fatalf("the help has no example for CI:\n%s", help)
	}
	commands := slices.Collect(strings.Lines(recipe[1]))
	if total := 2 + len(commands); total > 5 {
		t.Errorf("the task takes %d commands", total)
	}
	var gate []string
	for _, line := range commands {
		words := strings.Fields(line)
		if strings.HasPrefix(strings.Join(words, " "), "kubectl get affinityclasses -o yaml > ") {
			if err := os.WriteFile(words[len(words)-1], classes, 0o600); err != nil {
				t.Fatal(err)
			}
			continue
		}
		if words[0] != "affinityctl" {
			t.Fatalf("unexpected command %s", line)
		}
		gate = append(words[1:], "-o", "json")
	}
	code, out, errs := clitest.Invoke(t, "", gate...)
	if want := []string{"Allowed ContractKept Deployment web", "Allowed ContractKept Pod web-test-connection"}; code != 0 || !slices.Equal(resultLines(t, out), want) {
		t.Fatalf("exit code %d: %s%s", code, out, errs)
	}

	editFile(t, "values.yaml", strings.NewReplacer("nodeSelector: {}", "nodeSelector: {topology.kubernetes.io/zone: dc2}").Replace)
	if code, out, errs := clitest.Invoke(t, "", gate...); code != 1 || resultLines(t, out)[0] != "Denied ContractBroken Deployment web" {
		t.Errorf("after a change that leaves the class: exit code %d: %s%s", code, out, errs)
	}
}

// Following the advice for a new chart makes it pass, and keeps its own scheduling values.
func TestChartAuthor_SuggestedIncludeKeepsOwnValues(t *testing.T) {
	t.Parallel()
	dir := helmCreate(t)
	_, out, _ := checkChart(t, dir, "--class", "dc1", "-o", "json")
	results, include := tracedResults(t, dir, out), regexp.MustCompile(`\{\{- include .*? \}\}`)
	if len(results) != 2 || !strings.Contains(results[0].FixHint, "in place of nodeSelector, affinity, tolerations,") {
		t.Fatalf("got %+v", results)
	}
	if err := os.CopyFS(filepath.Join(dir, "charts", "cozy-lib"), os.DirFS("../../charts/cozy-lib")); err != nil {
		t.Fatal(err)
	}
	editFile(t, filepath.Join(dir, results[0].File), func(text string) string {
		before, _, _ := strings.Cut(text, "{{- with .Values.nodeSelector }}") // the three fields end the template
		return before + include.FindString(results[0].FixHint) + "\n"
	})
	editFile(t, filepath.Join(dir, results[1].File), func(text string) string { return text + include.FindString(results[1].FixHint) + "\n" })

	if code, out, errs := checkChart(t, dir, "--class", "dc1"); code != 0 {
		t.Fatalf("exit code %d: %s%s", code, out, errs)
	}
	// The Deployment satisfies a second class only through its own nodeSelector.
	disk := clitest.WriteFile(t, "{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: own}, spec: {nodeSelector: {own: label}}}")
	args := []string{"--class", "dc1", "--classes", disk, "--set", `podAnnotations.affinity\.cozystack\.io/class=own`}
	for want, more := range [][]string{{"--set", "nodeSelector.own=label"}, nil} {
		if code, out, errs := checkChart(t, dir, slices.Concat(args, more)...); code != want {
			t.Errorf("%v: exit code %d: %s%s", more, code, out, errs)
		}
	}
}

// The steps of the guide to cozy-lib make a new chart apply the class, and keep its own scheduling values.
func TestChartAuthor_GuideKeepsOwnValues(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../charts/cozy-lib/README.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "\n## Use the library chart\n")
	section, _, _ = strings.Cut(section, "\n## ")
	dependency := regexp.MustCompile(`(?m)^dependencies:\n.*\n`).FindString(section)
	includes := regexp.MustCompile(`(?m)^ *\{\{- include .*\n`).FindAllString(section, -1)
	if len(includes) != 2 {
		t.Fatalf("want a line for the Deployment and one for the test Pod, got %q", includes)
	}

	dir := helmCreate(t)
	if err := os.CopyFS(filepath.Join(dir, "charts", "cozy-lib"), os.DirFS("../../charts/cozy-lib")); err != nil {
		t.Fatal(err)
	}
	editFile(t, filepath.Join(dir, "Chart.yaml"), func(text string) string { return text + dependency })
	editFile(t, filepath.Join(dir, "templates", "deployment.yaml"), func(text string) string {
		before, _, _ := strings.Cut(text, "      {{- with .Values.nodeSelector }}") // the three blocks end the template
		return before + includes[0]
	})
	editFile(t, filepath.Join(dir, "templates", "tests", "test-connection.yaml"), func(text string) string { return text + includes[1] })

	// Both Pods must satisfy dc1. The Deployment satisfies a second class only through its own nodeSelector.
	own := clitest.WriteFile(t, "{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: own}, spec: {nodeSelector: {disk: ssd}}}")
	args := []string{"--class", "dc1", "--classes", own, "--set", `podAnnotations.affinity\.cozystack\.io/class=own`}
	for want, more := range [][]string{{"--set", "nodeSelector.disk=ssd"}, nil} {
		if code, out, errs := checkChart(t, dir, slices.Concat(args, more)...); code != want {
			t.Errorf("%v: exit code %d: %s%s", more, code, out, errs)
		}
	}
}
