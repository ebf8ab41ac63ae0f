package docs_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	relativeLink       = regexp.MustCompile(`\]\(([^)#:]*)(?:#([^)]*))?\)`)
	pathOfPage         = regexp.MustCompile(`\b(docs/[a-z/-]+\.md)(?:#([\w-]+))?`)
	codeBlock          = regexp.MustCompile("(?s)```.*?```")
	headingLine        = regexp.MustCompile(`(?m)^#+ (.*)$`)
	headingPunctuation = regexp.MustCompile(`[^\w -]`)
)

func TestDocs_LinksResolve(t *testing.T) {
	for _, document := range markdownFiles(t) {
		for _, link := range relativeLink.FindAllStringSubmatch(codeBlock.ReplaceAllString(read(t, document), ""), -1) {
			target, anchor := document, link[2]
			if link[1] != "" {
				target = filepath.Join(filepath.Dir(document), link[1])
			}
			checkLink(t, document, target, anchor)
		}
	}
}

// Messages, help, alerts and the chart's notes name a page by its path in the repository, and so do comments.
func TestSources_LinksToTheManualResolve(t *testing.T) {
	project := os.DirFS(root(t))
	links := 0
	for _, dir := range []string{"affinityclass", "charts", "cmd", "config", "lineage", "webhook"} {
		err := fs.WalkDir(project, dir, func(source string, entry fs.DirEntry, err error) error {
			if err != nil || !entry.Type().IsRegular() {
				return err
			}
			for _, link := range pathOfPage.FindAllStringSubmatch(read(t, source), -1) {
				checkLink(t, source, link[1], link[2])
				links++
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if links == 0 {
		t.Errorf("no source matches %s", pathOfPage)
	}
}

func checkLink(t *testing.T, source, target, anchor string) {
	t.Helper()
	if _, err := os.Stat(filepath.Join(root(t), target)); err != nil {
		t.Errorf("%s links to %s, which does not exist", source, target)
	} else if anchor != "" && !hasAnchor(read(t, target), anchor) {
		t.Errorf("%s links to %s, which has no anchor #%s", source, target, anchor)
	}
}

// hasAnchor reports whether a page has the anchor, either explicitly or as GitHub derives it from
// a heading.
func hasAnchor(page, anchor string) bool {
	for _, heading := range headingLine.FindAllStringSubmatch(codeBlock.ReplaceAllString(page, ""), -1) {
		if strings.ReplaceAll(headingPunctuation.ReplaceAllString(strings.ToLower(heading[1]), ""), " ", "-") == anchor {
			return true
		}
	}
	return strings.Contains(page, `<a id="`+anchor+`">`)
}
