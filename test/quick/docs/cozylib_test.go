package docs_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// The chart guide tells users to copy the helpers into Cozystack's library of the same name. Helm
// silently picks one of two helpers with equal names, so ours must stay under their own prefixes.
func TestCozyLib_HelpersKeepTheirPrefixes(t *testing.T) {
	files, err := filepath.Glob("../../../charts/cozy-lib/templates/*.tpl")
	if err != nil || len(files) == 0 {
		t.Fatalf("found no templates: %v", err)
	}
	define := regexp.MustCompile(`define "([^"]*)"`)
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range define.FindAllStringSubmatch(string(text), -1) {
			if name := match[1]; !strings.HasPrefix(name, "cozy-lib.scheduling.") && !strings.HasPrefix(name, "cozy-lib.binary.") {
				t.Errorf("%s defines %s", file, name)
			}
		}
	}
}
