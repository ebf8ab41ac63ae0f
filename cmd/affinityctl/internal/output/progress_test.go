package output_test

import (
	"bytes"
	"os"
	"testing"
	"time"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

func TestProgress_SilentForFilesAndFastCommands(t *testing.T) {
	t.Parallel()
	file, err := os.CreateTemp(t.TempDir(), "")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	var early bytes.Buffer
	for _, line := range []*output.Progress{output.NewProgress(file), output.NewProgress(&early), output.ProgressSince(&early, time.Now())} {
		line.Say("%d done", 1)
		line.End()
	}
	if info, err := file.Stat(); err != nil || info.Size() > 0 || early.Len() > 0 {
		t.Errorf("%v, %d bytes in the file, said %q", err, info.Size(), early.String())
	}
}

func TestProgress_PrintsAndErasesLine(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	line := output.ProgressSince(&out, time.Now().Add(-time.Minute))
	line.Say("%d done", 1)
	line.Say("%d done", 2) // skipped: too soon after the first
	line.End()
	line.End()
	if got := out.String(); got != "\r\x1b[K1 done\r\x1b[K" {
		t.Errorf("said %q", got)
	}
}
