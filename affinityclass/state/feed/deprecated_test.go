package feed_test

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/state/feed"
)

func TestAgain_RereadsInput(t *testing.T) {
	file := filepath.Join(t.TempDir(), "text")
	if err := os.WriteFile(file, []byte("passed over, a text"), 0o600); err != nil {
		t.Fatal(err)
	}
	opened, err := os.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	defer opened.Close()
	if _, err := io.ReadFull(opened, make([]byte, len("passed over, "))); err != nil {
		t.Fatal(err)
	}
	for name, in := range map[string]io.Reader{"a file": opened, "a small pipe": strings.NewReader("a text"), "a large one": strings.NewReader("a text")} {
		bound := int64(100)
		if name == "a large one" {
			bound = 3
		}
		again, size, done, err := feed.Again(in, bound)
		if err != nil || size != int64(len("a text")) {
			t.Fatalf("%s: %d bytes, %v", name, size, err)
		}
		for range 2 {
			if text, err := io.ReadAll(again()); err != nil || string(text) != "a text" {
				t.Errorf("%s: %q, %v", name, text, err)
			}
		}
		done()
	}
}

func TestAgain_ReadsOnceWithoutTempDir(t *testing.T) {
	t.Setenv("TMPDIR", filepath.Join(t.TempDir(), "none"))
	again, size, _, err := feed.Again(strings.NewReader("a text"), 3)
	if err != nil || size != 0 {
		t.Fatalf("%d bytes, %v", size, err)
	}
	if text, err := io.ReadAll(again()); err != nil || string(text) != "a text" {
		t.Errorf("%q, %v", text, err)
	}
}
