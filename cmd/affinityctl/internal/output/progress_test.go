package output_test

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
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

// lockedBuffer collects what the goroutine of a progress line writes.
type lockedBuffer struct {
	mu   sync.Mutex
	text string
}

func (b *lockedBuffer) Write(text []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.text += string(text)
	return len(text), nil
}

func (b *lockedBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text
}

func TestShowProgress_AppearsAfterTwoSecondsAndYieldsToOutput(t *testing.T) {
	t.Setenv("TERM", "xterm")
	synctest.Test(t, func(t *testing.T) {
		var screen lockedBuffer
		terminal := &output.Terminal{Writer: &screen, Columns: 80}
		out, errs, stop := output.ShowProgress(terminal, terminal, time.Now())
		defer stop()
		after := func(d time.Duration, wantSuffix string) {
			t.Helper()
			time.Sleep(d)
			if got := screen.String(); !strings.HasSuffix(got, wantSuffix) || wantSuffix == "" && got != "" {
				t.Fatalf("got %q, want the suffix %q", got, wantSuffix)
			}
		}
		after(1900*time.Millisecond, "")
		after(400*time.Millisecond, "working (2s)")
		fmt.Fprintln(errs, "warning")
		after(0, "\r\x1b[Kwarning\n")
		resume := output.PauseProgress(errs)
		after(time.Second, "warning\n")
		resume()
		output.NewProgress(errs).Say("%d Pods", 7)
		after(time.Second, "7 Pods")
		fmt.Fprintln(out, "result")
		after(time.Minute, "\r\x1b[Kresult\n")
		if width := output.Width(out); width != 80 {
			t.Errorf("width %d", width)
		}
	})
}
