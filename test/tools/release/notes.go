package main

import (
	"bytes"
	"context"
	"fmt"
	"regexp"
)

// notes are what the CHANGELOG says of the version, or else of what is not released yet,
// and how to install it.
func (r *release) notes(context.Context) error {
	text, err := r.read("CHANGELOG.md")
	if err != nil {
		return err
	}
	changes, ok := section(text, r.plain())
	if !ok {
		changes, ok = section(text, "Unreleased")
	}
	if !ok {
		return fmt.Errorf("CHANGELOG.md has neither a section %s nor Unreleased", r.plain())
	}
	return r.write("notes.md", fmt.Appendf(changes, `
### Install

%[1]ssh
helm install %[2]s oci://%[3]s/charts/%[2]s --version %[4]s \
  --namespace affinity-system --create-namespace
%[1]s

Without Helm: %[5]skubectl apply --server-side -f install.yaml%[5]s
`, "```", server, r.repository, r.plain(), "`"))
}

// section is what stands under a heading of the CHANGELOG, with or without a date.
func section(text []byte, heading string) ([]byte, bool) {
	found := regexp.MustCompile(`(?m)^## \[?` + regexp.QuoteMeta(heading) + `(\]| |$).*\n`).FindIndex(text)
	if found == nil {
		return nil, false
	}
	text = text[found[1]:]
	if next := bytes.Index(text, []byte("\n## ")); next >= 0 {
		text = text[:next+1]
	}
	return append(bytes.TrimSpace(text), '\n'), true
}
