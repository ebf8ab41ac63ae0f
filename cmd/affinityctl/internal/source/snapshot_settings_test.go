package source

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/internal/settings"
)

func TestLacksSettingsName_SearchesAcrossWindowsOfCompressedFile(t *testing.T) {
	const windowSize = 4096
	path := filepath.Join(t.TempDir(), "snapshot.yaml.gz")
	for offset := windowSize - len(settings.Name); offset <= windowSize; offset++ {
		for name, want := range map[string]bool{settings.Name: false, "another-name": true} {
			var compressed bytes.Buffer
			writer := gzip.NewWriter(&compressed)
			fmt.Fprint(writer, strings.Repeat(" ", offset), name)
			if err := errors.Join(writer.Close(), os.WriteFile(path, compressed.Bytes(), 0o600)); err != nil {
				t.Fatal(err)
			}

			if got := lacksSettingsName(path); got != want {
				t.Errorf("%s at offset %d: got %t, want %t", name, offset, got, want)
			}
		}
	}
}
