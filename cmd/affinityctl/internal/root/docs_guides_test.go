package root_test

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

// The guide shows what the verbs say of the cluster in testdata/world.
func TestTheGuideShowsWhatTheVerbsSay(t *testing.T) {
	t.Parallel()
	guide, err := os.ReadFile("../../docs/asking.md")
	if err != nil {
		t.Fatal(err)
	}
	blocks := strings.Split(string(guide), "```\n")
	if len(blocks) < 7 {
		t.Fatalf("the guide has %d blocks", len(blocks)/2)
	}
	for i, name := range map[int]string{1: "why-denied.txt", 3: "audit-shop.txt", 5: "impact.txt"} {
		text, err := os.ReadFile(filepath.Join("testdata", "golden", name))
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(blocks[i]) {
			if !strings.Contains("\n"+string(text), "\n"+line) {
				t.Errorf("%s has no line %q", name, line)
			}
		}
	}
}

// What the guide shows of a shell is what the program prints.
func TestTheGuideShowsBinaryAffinityAsItIs(t *testing.T) {
	t.Parallel()
	guide, err := os.ReadFile("../../docs/binary-affinity.md")
	if err != nil {
		t.Fatal(err)
	}
	tiers, err := os.ReadFile(filepath.Join("testdata", "golden", "preview-tiers.txt"))
	if err != nil {
		t.Fatal(err)
	}
	const value = `{"first-node": 100, "db": -50}`
	_, converted, _ := clitest.Invoke(t, "", "binary", "convert", value)
	for _, shown := range []string{string(tiers), "$ affinityctl binary convert '" + value + "'\n" + converted} {
		if !strings.Contains(string(guide), "\n"+shown) {
			t.Errorf("docs/binary-affinity.md needs\n%s", shown)
		}
	}
}

// asked is a command in a transcript of the guide, and its answer.
var asked = regexp.MustCompile("(?s)```\n\\$ affinityctl ([^\n]*)\n(.*?)```")

func TestTheGuideShowsWhatDrainSays(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../../docs/surge.md")
	if err != nil {
		t.Fatal(err)
	}
	found := asked.FindAllSubmatch(text, -1)
	if len(found) != 2 {
		t.Fatalf("docs/surge.md shows %d commands", len(found))
	}
	for _, transcript := range found {
		args := strings.Fields(strings.ReplaceAll(string(transcript[1]), "record.yaml", "testdata/drain/record.yaml"))
		if code, out, errs := clitest.Invoke(t, "", args...); code != 0 || errs != "" || !bytes.Equal([]byte(out), transcript[2]) {
			t.Errorf("affinityctl %s: exit code %d, %s\nsays\n%s\ndocs/surge.md\n%s", transcript[1], code, errs, out, transcript[2])
		}
	}
}

// What drain documents as JSON is what it has.
func TestTheGuideNamesEveryFieldOfDrain(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../../docs/surge.md")
	if err != nil {
		t.Fatal(err)
	}
	_, out, _ := clitest.Invoke(t, "", "drain", "n1", "--snapshot", "testdata/drain/dump.yaml", "--limit", "cpu=1", "-o", "json")
	for _, field := range regexp.MustCompile(`(?m)^  "(\w+)":`).FindAllStringSubmatch(out, -1) {
		if !bytes.Contains(text, []byte("`"+field[1]+"`")) && !bytes.Contains(text, []byte("`"+field[1]+".")) {
			t.Errorf("docs/surge.md does not name the field %s", field[1])
		}
	}
}

func TestTheGuideShowsWhatMaintainSays(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../../docs/maintenance.md")
	if err != nil {
		t.Fatal(err)
	}
	found := asked.FindAllSubmatch(text, -1)
	if len(found) == 0 {
		t.Fatal("docs/maintenance.md shows no command")
	}
	for _, transcript := range found {
		args := strings.Fields(strings.ReplaceAll(string(transcript[1]), "rack.yaml", clitest.RackSnapshot))
		if code, out, errs := clitest.Invoke(t, "", args...); code != 0 || errs != "" || out != string(transcript[2]) {
			t.Errorf("affinityctl %s: exit code %d, %s\nsays\n%s\ndocs/maintenance.md\n%s", transcript[1], code, errs, out, transcript[2])
		}
	}
	_, out, _ := clitest.Invoke(t, "", "maintain", "n1", "-f", clitest.RackSnapshot, "-o", "json")
	for _, field := range regexp.MustCompile(`(?m)^  "(\w+)":`).FindAllStringSubmatch(out, -1) {
		if !strings.Contains(string(text), "`"+field[1]+"`") {
			t.Errorf("docs/maintenance.md does not name the field %s", field[1])
		}
	}
}

// The documents show what check answers, and the heading to which SARIF leads.
func TestWhatTheAPIServerRefusesIsExplained(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../../docs/messages.md")
	if err != nil {
		t.Fatal(err)
	}
	for reason, object := range map[string]string{
		"ClassMalformed":     `{"apiVersion":"cozystack.io/v1alpha1","kind":"AffinityClass","metadata":{"name":"dc1"},"spec":{}}`,
		"ExemptionMalformed": `{"apiVersion":"cozystack.io/v1alpha1","kind":"AffinityExemption","metadata":{"name":"importers"},"spec":{"usernames":["*"],"reason":"r"}}`,
		"TenantMalformed":    `{"apiVersion":"apps.cozystack.io/v1alpha1","kind":"Tenant","metadata":{"name":"web-shop","namespace":"tenant-root"}}`,
	} {
		_, out, _ := clitest.Invoke(t, object, "check", "-f", "-", "-o", "json")
		var report check.Report
		if err := json.Unmarshal([]byte(out), &report); err != nil || len(report.Results) != 1 {
			t.Fatalf("%v: %s", err, out)
		}
		_, section, found := strings.Cut(string(text), "\n### 422 "+reason+"\n")
		section, _, _ = strings.Cut(section, "\n### ")
		if message := report.Results[0].Message; !found || !strings.Contains(section, "\n"+message+"\n") {
			t.Errorf("docs/messages.md needs under 422 %s\n%s", reason, message)
		}
	}
}
