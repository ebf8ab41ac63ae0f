package docs_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	relativeLink       = regexp.MustCompile(`\]\(([^)#:]*)(?:#([^)]*))?\)`)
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
			if _, err := os.Stat(filepath.Join(root(t), target)); err != nil {
				t.Errorf("%s links to %s, which does not exist", document, target)
			} else if anchor != "" && !hasAnchor(read(t, target), anchor) {
				t.Errorf("%s links to %s, which has no anchor #%s", document, target, anchor)
			}
		}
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
