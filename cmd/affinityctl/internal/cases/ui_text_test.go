package cases_test

import (
	"html"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
)

// TestUI_SaysWhatItsCommandPrints enters the cases of four commands into the forms of the web UI. It takes what a page
// must say from the command's printed text, and uses none of the code that builds either.
func TestUI_SaysWhatItsCommandPrints(t *testing.T) {
	t.Setenv("KUBECONFIG", os.DevNull)
	t.Setenv("KUBECACHEDIR", t.TempDir())

	for command, every := range map[string]int{"impact": 10, "preview": 5, "drain": 3, "maintain": 2} {
		dirs, err := filepath.Glob("testdata/" + command + "/*")
		if err != nil || len(dirs) == 0 {
			t.Fatalf("found no cases of %s: %v", command, err)
		}

		leftOut := 0
		for i, dir := range dirs {
			switch request, hasPage := newPageRequest(t, dir); {
			case !hasPage:
				leftOut++
				t.Logf("no form can express %s", dir)
			case i%draws.Sample(every, 1) == 0:
				t.Run(strings.TrimPrefix(dir, "testdata/"), request.compareText)
			}
		}
		if leftOut > len(dirs)/10 {
			t.Errorf("no form can express %d of the %d cases of %s", leftOut, len(dirs), command)
		}
	}
}

// TestUI_ViewsSayWhatTheirCommandsPrint does the same for the pages without a form. On the snapshots of the cases, it
// opens the overview and the classes, and follows the links to the first classes and workloads.
func TestUI_ViewsSayWhatTheirCommandsPrint(t *testing.T) {
	t.Setenv("KUBECONFIG", os.DevNull)
	t.Setenv("KUBECACHEDIR", t.TempDir())

	var classes, workloads atomic.Int32
	t.Cleanup(func() {
		t.Logf("compared %d classes and %d workloads", classes.Load(), workloads.Load())
		if classes.Load() == 0 || workloads.Load() == 0 {
			t.Error("the pages have no links to follow")
		}
	})

	for _, command := range []string{"why", "status", "classes", "workloads"} {
		dirs, err := filepath.Glob("testdata/" + command + "/*")
		if err != nil || len(dirs) == 0 {
			t.Fatalf("found no cases of %s: %v", command, err)
		}
		for i, dir := range dirs {
			request, hasPage := newPageRequest(t, dir)
			if !hasPage || readCase(t, dir).Exit == exit.CodeUsage || i%draws.Sample(6, 1) != 0 {
				continue
			}
			t.Run(strings.TrimPrefix(dir, "testdata/"), func(t *testing.T) {
				t.Parallel()
				v := &viewComparison{t: t, input: append([]string{"--snapshot", request.snapshot}, request.rules...)}
				v.at = startUI(t, v.input)

				v.compare("/", "status")
				for _, link := range classLink.FindAllStringSubmatch(v.compare("/classes", "classes"), maxFollowed) {
					v.compare("/classes/"+link[1], "classes", link[1])
					classes.Add(1)
				}
				for _, link := range workloadLink.FindAllStringSubmatch(v.fetch("/applications"), maxFollowed) {
					v.compare("/applications/"+link[1]+"/"+link[2], "why", link[2], "--namespace", link[1])
					workloads.Add(1)
				}
			})
		}
	}
}

const maxFollowed = 3 // links on one page

var (
	classLink    = regexp.MustCompile(`<th scope="row"><a href="[^"]*/classes/([^"]+)"`)
	workloadLink = regexp.MustCompile(`<th scope="row"><a href="[^"]*/applications/([^"/]+)/([^"/]+/[^"/]+)"`)
)

// viewComparison compares the pages of one UI with commands that have the same input.
type viewComparison struct {
	t     *testing.T
	input []string
	at    string
}

func (v *viewComparison) fetch(path string) string {
	status, page := (&pageRequest{path: path}).fetch(v.t, v.at, "text/html")
	if status != http.StatusOK {
		v.t.Errorf("%s has status %d: %s", path, status, textOf(page))
	}
	return page
}

// compare checks a page against a command, and returns the page.
func (v *viewComparison) compare(path string, command ...string) string {
	code, stdout, stderr := clitest.Invoke(v.t, "", slices.Concat(command, v.input)...)
	page := v.fetch(path)
	if command[0] == "status" { // the table of namespaces has a page of its own, which spells its cells out
		stdout, _, _ = strings.Cut(stdout, "\nNAMESPACE ")
	}

	checkStatements(v.t, command, stdout+stderr, textOf(page))
	if code != 0 && strings.Contains(page, `class="headline kept"`) {
		v.t.Errorf("affinityctl %s exits with status %d, but %s is green", strings.Join(command, " "), code, path)
	}
	return page
}

// textOf returns the visible text below the form of a page. The form repeats the manifest.
func textOf(page string) string {
	_, page, _ = strings.Cut(page, `<div id="live"`)
	return normalize(html.UnescapeString(markupPattern.ReplaceAllString("<div"+strings.ReplaceAll(page, "<wbr>", ""), " ")))
}

// checkStatements fails unless the text of a page has all that a command has printed.
func checkStatements(t *testing.T, command []string, printed, text string) {
	t.Helper()
	missing := slices.DeleteFunc(splitStatements(printed), func(statement string) bool { return strings.Contains(text, statement) })
	if len(missing) > 0 {
		t.Errorf("the page lacks:\n%s\n\naffinityctl %s:\n%s\nthe page:\n%s", strings.Join(missing, "\n"), strings.Join(command, " "), printed, text)
	}
}

var (
	// markupPattern matches the tags, and the text that is hidden until the user opens it.
	markupPattern   = regexp.MustCompile(`(?s)</summary>.*?</details>|<[^>]*>`)
	headlinePattern = regexp.MustCompile(`class="headline (\w*)"`)
	greenPattern    = regexp.MustCompile(`class="[^"]*\bkept\b`)
	// technicalPattern matches what the error of a page may not have, outside a whole command.
	technicalPattern = regexp.MustCompile(`<nil>|(^|\s)--?[a-z]`)
	commandPattern   = regexp.MustCompile(`(affinityctl|kubectl) [^;]*`)
)

func (r *pageRequest) compareText(t *testing.T) {
	input := append([]string{"--snapshot", r.snapshot}, r.rules...)
	code, stdout, stderr := clitest.Invoke(t, r.form.Get("manifest"), slices.Concat(r.command, input)...)
	status, page := r.fetch(t, startUI(t, input), "text/html")
	text := textOf(page)

	if stdout == "" { // the command has rejected its input
		if status == http.StatusOK || technicalPattern.MatchString(commandPattern.ReplaceAllString(text, "")) {
			t.Errorf("the command fails with:\n%s\nbut the page has status %d and says:\n%s", stderr, status, text)
		}
		return
	}

	checkStatements(t, r.command, stdout+stderr, text)

	headline, _, _ := strings.Cut(stdout, "\n")
	colour := "no headline"
	if match := headlinePattern.FindStringSubmatch(page); match != nil {
		colour = match[1]
	}
	isUnsafe := code != 0 || strings.Contains(headline, "with warnings") || strings.Contains(stdout, "data is deleted")
	isBlocked := code == exit.CodeNoCapacity || strings.Contains(headline, " is blocked") || strings.Contains(headline, "fails the check")
	switch {
	case isUnsafe && (greenPattern.MatchString(page) || colour != "warned" && colour != "denied"):
		t.Errorf("the result is not safe, but the page has green or its headline has the class %q: %s", colour, headline)
	case isBlocked && colour != "denied", strings.HasPrefix(headline, "The change is safe") && colour != "kept":
		t.Errorf("the headline has the class %q: %s", colour, headline)
	}
}

// terminalOnly matches what a page has no reason to say: labels of lines, and advice about flags.
var terminalOnly = regexp.MustCompile(strings.Join([]string{
	`^(note|run|patch): `,
	`^(if the failure is intended, add|even with) --fail-on .*`,
	`(^|; )-o (yaml|json|wide) .*`,
	`^for the edit that makes one follow the class, .*|; see affinityctl why .*`, // a page has links
	`for the rest, use -o yaml\.`,
	` with (--[a-z-]+|-n)( \S+)?$`,
	`.*, as above$`, // a page repeats the text
}, "|"))

// splitStatements splits printed text into its lines and sentences. A page may put other text between those.
func splitStatements(printed string) (statements []string) {
	printed = strings.ReplaceAll(printed, "standard input", "the manifest")
	for line := range strings.Lines(printed) {
		for sentence := range strings.SplitSeq(terminalOnly.ReplaceAllString(normalize(line), ""), ". ") {
			statements = append(statements, strings.TrimSpace(sentence))
		}
	}
	return statements
}

func normalize(text string) string { return strings.ToLower(strings.Join(strings.Fields(text), " ")) }
