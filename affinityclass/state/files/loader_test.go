package files_test

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

func classYAML(name, spec string) string {
	return fmt.Sprintf("apiVersion: %s\nkind: AffinityClass\nmetadata: {name: %s}\nspec: %s\n---\n", v1alpha1.GroupVersion, name, spec)
}

func TestLoader_ReadsDirectoryWithCompressedFile(t *testing.T) {
	var compressed bytes.Buffer
	writer := gzip.NewWriter(&compressed)
	if _, err := writer.Write([]byte(classYAML("dc2", "{nodeSelector: {zone: b}}"))); err != nil || writer.Close() != nil {
		t.Fatal("compress:", err)
	}
	dir := t.TempDir()
	for name, text := range map[string]string{"a.yaml": classYAML("dc1", "{nodeSelector: {zone: a}}"), "b.yaml.gz": compressed.String(), "notes.txt": "{"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	s := state.New(state.Options{})
	loader := files.NewLoader(s)
	if err := (files.Source{}).Each([]string{dir}, loader.Add); err != nil {
		t.Fatal(err)
	}
	if got, want := s.Policy().Names(), []string{"dc1", "dc2"}; !slices.Equal(got, want) {
		t.Errorf("got classes %v, want %v", got, want)
	}
	loader.Lacking(state.AffinityClass, state.Node)
	if unread := s.Unread("", state.AffinityClass, state.Node); unread == nil || unread.Kind != state.Node {
		t.Errorf("got unread %v, want nodes", unread)
	}
}

func TestLoader_DuplicatesAndFindings(t *testing.T) {
	dc1 := classYAML("dc1", "{nodeSelector: {zone: a}}")
	const misspelledNode = "{apiVersion: v1, kind: Node, metadata: {name: a}, spek: {}}"
	for _, tt := range []struct {
		name, text             string
		strict                 bool
		wantErr, wantDuplicate bool
		wantFindings           int
	}{
		{name: "identical duplicate", text: dc1 + dc1},
		{name: "different duplicate", text: dc1 + classYAML("dc1", "{nodeSelector: {zone: b}}"), wantErr: true, wantDuplicate: true},
		{name: "unknown field in a class", text: classYAML("dc1", "{nodeSelectr: {zone: a}}"), wantErr: true},
		{name: "unknown field in a node", text: misspelledNode, wantFindings: 1},
		{name: "unknown field in a node, strict", text: misspelledNode, strict: true, wantErr: true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			loader := files.NewLoader(state.New(state.Options{}))
			loader.Strict = tt.strict
			err := files.Source{Stdin: strings.NewReader(tt.text)}.Each([]string{"-"}, loader.Add)
			if (err != nil) != tt.wantErr || errors.Is(err, files.ErrDuplicate) != tt.wantDuplicate || len(loader.Findings) != tt.wantFindings {
				t.Errorf("got error %v and findings %v", err, loader.Findings)
			}
		})
	}
}
