package docs_test

import (
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"
)

// overclaim matches words that would promise too much about a whole-node reservation, which narrows
// the choice of nodes but can still land on an occupied one.
var overclaim = regexp.MustCompile(`(?i)\b(?:guarantee|ensur|prov(?:e|es|en|ing)\b|assur|make sure|makes sure)\w*`)

const (
	disclaimer       = "does not guarantee"
	maintenanceGuide = "docs/guides/node-maintenance.md"
)

// reservationTexts returns, by file, all text that describes the reservation: code, CRD fields,
// help, command output and documents.
func reservationTexts(t *testing.T) map[string]string {
	t.Helper()
	texts := map[string]string{}
	for _, name := range append(markdownFiles(t), "charts/affinity-webhook/values.yaml") {
		for line := range strings.Lines(read(t, name)) {
			if strings.Contains(line, "urge") || strings.Contains(line, "hole-node") || strings.Contains(line, "whole node") {
				texts[name] += line
			}
		}
	}
	for _, pattern := range []string{
		maintenanceGuide, "affinityclass/v1alpha1/surge.go", "affinityclass/placement/surge/*.go", "affinityclass/placement/simulation.go",
		"cmd/affinityctl/internal/cmd/drain/*.go", "cmd/affinityctl/testdata/golden/drain*",
	} {
		files, err := fs.Glob(os.DirFS(root(t)), pattern)
		if err != nil || len(files) == 0 {
			t.Fatalf("%s: %d files, %v", pattern, len(files), err)
		}
		for _, file := range files {
			texts[file] = read(t, file)
		}
	}
	for _, name := range []string{"config/crd/cozystack.io_affinityclasses.yaml", "charts/affinity-webhook/files/crds/cozystack.io_affinityclasses.yaml"} {
		_, field, found := strings.Cut(read(t, name), "\n              surge:\n")
		field, _, ended := strings.Cut(field, "\n              tolerations:\n")
		if !found || !ended || !strings.Contains(field, "wholeNodeReservation") {
			t.Fatalf("%s does not describe spec.surge", name)
		}
		texts[name] = field
	}
	return texts
}

func TestWholeNodeReservation_IsNotDescribedAsAGuarantee(t *testing.T) {
	for name, text := range reservationTexts(t) {
		unwrapped := strings.Join(strings.Fields(strings.ReplaceAll(text, "//", " ")), " ")
		if word := overclaim.FindString(strings.ReplaceAll(unwrapped, disclaimer, "")); word != "" {
			t.Errorf("%s uses %q about the reservation, which only narrows the choice of nodes", name, word)
		}
	}
	for _, caveat := range []string{disclaimer, "on resource fit alone", "not exhaustive"} {
		if !strings.Contains(read(t, maintenanceGuide), caveat) {
			t.Errorf("%s lacks the caveat %q", maintenanceGuide, caveat)
		}
	}
	for _, name := range []string{maintenanceGuide, "affinityclass/v1alpha1/surge.go", "affinityclass/placement/surge/reserve.go"} {
		if !strings.Contains(read(t, name), "narrows") {
			t.Errorf("%s does not say that the reservation narrows the choice of nodes", name)
		}
	}
	if help := strings.Join(strings.Fields(read(t, "cmd/affinityctl/internal/cmd/drain/cmd.go")), " "); !strings.Contains(help, "can still happen") {
		t.Error("the help of drain does not say that occupied nodes can still fit a whole-node placeholder")
	}
}
