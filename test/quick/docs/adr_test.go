package docs_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestADRs_AreNumberedConsecutively(t *testing.T) {
	files, err := filepath.Glob("../../../docs/adr/*.md")
	if err != nil || len(files) == 0 {
		t.Fatalf("no decisions: %v", err)
	}
	for i, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if number := i + 1; !strings.HasPrefix(filepath.Base(file), fmt.Sprintf("%04d-", number)) || !strings.HasPrefix(string(text), fmt.Sprintf("# %d. ", number)) {
			t.Errorf("%s does not have number %d in its name and its title", filepath.Base(file), number)
		}
	}
}
