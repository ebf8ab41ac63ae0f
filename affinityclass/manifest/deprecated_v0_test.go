package manifest

import (
	"errors"
	"io"
	"strings"
	"testing"
)

func TestReader_NextMatchesRead(t *testing.T) {
	const valid = `apiVersion: v1
kind: List
items:
- {apiVersion: v1, kind: Pod, metadata: {name: a}}
- {apiVersion: v1, kind: Pod, metadata: {name: b}}
---
---
{apiVersion: v1, kind: Pod, metadata: {name: c}}
`
	for _, input := range []string{valid, valid + "---\n{apiVersion: v1}\n"} {
		want, wantErr := Read("pods.yaml", strings.NewReader(input))
		if len(want) != 3 {
			t.Fatalf("Read returned %d documents: %v", len(want), wantErr)
		}
		reader := NewReader("pods.yaml", strings.NewReader(input))
		for _, document := range want {
			if got, err := reader.Next(); err != nil || got.Index != document.Index || got.Object.Name != document.Object.Name {
				t.Fatalf("Next() = %+v, %v; want %+v", got, err, document)
			}
		}
		if wantErr == nil {
			wantErr = io.EOF
		}
		for range 2 {
			if _, err := reader.Next(); err == nil || err.Error() != wantErr.Error() || errors.Is(err, io.EOF) != (input == valid) {
				t.Errorf("Next() after the last document returned %v, want %v", err, wantErr)
			}
		}
	}
}
