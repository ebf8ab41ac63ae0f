package output

import (
	"fmt"
	"io"
	"os"
	"time"

	"golang.org/x/term"
)

// Progress shows the progress of a slow command on one terminal line, which it overwrites. It prints
// nothing during the first second, or if the output is not a terminal.
type Progress struct {
	w     io.Writer // nil if progress is disabled
	due   time.Time
	shown bool
}

const (
	progressDelay    = time.Second
	progressInterval = 200 * time.Millisecond
)

// NewProgress returns a Progress that writes to w if it is a terminal.
func NewProgress(w io.Writer) *Progress {
	file, ok := w.(*os.File)
	if !ok || !term.IsTerminal(int(file.Fd())) {
		return &Progress{}
	}
	return ProgressSince(w, time.Now())
}

// ProgressSince returns a Progress that writes to w, for a command that started at since.
func ProgressSince(w io.Writer, since time.Time) *Progress {
	return &Progress{w: w, due: since.Add(progressDelay)}
}

const clearLine = "\r\x1b[K" // return to the start of the line and erase it

// Say overwrites the progress line, unless the last update was too recent.
func (p *Progress) Say(format string, values ...any) {
	now := time.Now()
	if p.w == nil || now.Before(p.due) {
		return
	}
	p.due, p.shown = now.Add(progressInterval), true
	fmt.Fprintf(p.w, clearLine+format, values...)
}

// End erases the progress line.
func (p *Progress) End() {
	if p.shown {
		fmt.Fprint(p.w, clearLine)
	}
	p.shown = false
}
