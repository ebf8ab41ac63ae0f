package root_test

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
)

// topicNames returns a name for each file of a help topic.
func topicNames(t *testing.T) []string {
	t.Helper()
	files, err := os.ReadDir("internal/root/topics")
	if err != nil || len(files) == 0 {
		t.Fatalf("no topics: %v", err)
	}
	var names []string
	for _, file := range files {
		names = append(names, strings.TrimSuffix(file.Name(), ".txt"))
	}
	return names
}

func TestTopics_AreListedAndFitEightyColumns(t *testing.T) {
	t.Parallel()
	overview := invokeAs(t, "affinityctl", "--help")
	for _, name := range topicNames(t) {
		if !strings.Contains(overview, "\n  "+name+"  ") {
			t.Errorf("the top-level help does not list %s", name)
		}
		text := invokeAs(t, "affinityctl", "help", name)
		if text == "" || strings.Contains(text, "Usage:") {
			t.Errorf("help %s: %s", name, text)
		}
		for line := range strings.SplitSeq(text, "\n") {
			if len([]rune(line)) > 80 {
				t.Errorf("help %s: %s", name, line)
			}
		}
	}
}

func TestTopics_AreNotCommands(t *testing.T) {
	t.Parallel()
	commands := strings.Fields(invokeAs(t, "affinityctl", "__completeNoDesc", "help", ""))
	for _, name := range topicNames(t) {
		if code, out, errs := clitest.Invoke(t, "", name); code != 2 || out != "" {
			t.Errorf("%s: exit code %d: %s%s", name, code, out, errs)
		}
		if slices.Contains(commands, name) {
			t.Errorf("%s is completed among the commands", name)
		}
		if offered := invokeAs(t, "affinityctl", "__completeNoDesc", "help", name[:1]); !slices.Contains(strings.Fields(offered), name) {
			t.Errorf("%s is not completed after its first letter: %s", name, offered)
		}
	}
}

// The reference has the help of every command and every topic.
func TestTopics_ThatHelpNamesExist(t *testing.T) {
	t.Parallel()
	mentions := regexp.MustCompile(`affinityctl\s+help\s+([a-z-]+)`).FindAllStringSubmatch(invokeAs(t, "affinityctl", "reference"), -1)
	if len(mentions) == 0 {
		t.Fatal("the reference names no topic")
	}
	names := topicNames(t)
	for _, mention := range mentions {
		if !slices.Contains(names, mention[1]) {
			t.Errorf("there is no topic %s", mention[1])
		}
	}
}

func TestTopics_UnknownExplainsEveryCause(t *testing.T) {
	t.Parallel()
	source, err := os.ReadFile("internal/repository/check/omission.go")
	if err != nil {
		t.Fatal(err)
	}
	causes := regexp.MustCompile(`Cause = "(\w+)"`).FindAllSubmatch(source, -1)
	if len(causes) == 0 {
		t.Fatal("omission.go defines no cause")
	}
	text := invokeAs(t, "affinityctl", "help", "unknown")
	for _, cause := range causes {
		if !regexp.MustCompile(`(?m)^  (\w+, )*` + string(cause[1]) + `(,|$)`).MatchString(text) {
			t.Errorf("help unknown does not explain %s", cause[1])
		}
	}
}

func TestTopics_PathsExampleIsValid(t *testing.T) {
	t.Parallel()
	example := regexp.MustCompile(`(?m)^  kinds:\n(.+\n)+`).FindString(invokeAs(t, "affinityctl", "help", "paths"))
	entries, err := check.ReadPaths([]byte(example))
	if err != nil || len(entries) != 2 || len(entries[1].Roles) != 0 {
		t.Errorf("got %+v, %v", entries, err)
	}
}

func TestTopics_PathsListsTheFieldsThatImplyPods(t *testing.T) {
	t.Parallel()
	text := strings.Join(strings.Fields(invokeAs(t, "affinityctl", "help", "paths")), " ")
	_, list, _ := strings.Cut(text, "one of the fields ")
	list, _, _ = strings.Cut(list, ", anywhere")
	if shown := strings.Split(strings.Replace(list, " or ", ", ", 1), ", "); !slices.Equal(shown, check.PodFields()) {
		t.Errorf("help paths lists %v, but check uses %v", shown, check.PodFields())
	}
}
