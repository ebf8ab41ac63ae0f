package output

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"
)

// Progress shows the progress of a slow command on one terminal line, which it overwrites. It prints
// nothing during the first two seconds, or if standard error is not a terminal.
type Progress struct {
	mu      sync.Mutex
	w       io.Writer // nil if progress is disabled
	start   time.Time
	due     time.Time // when the line may be drawn next
	message string
	awaited []*string // what the command is waiting for, oldest first
	shown   bool
	paused  int // number of callers of PauseProgress that have not resumed
}

const (
	progressDelay    = 2 * time.Second
	progressInterval = 200 * time.Millisecond

	clearLine = "\r\x1b[K" // return to the start of the line and erase it
)

// NewProgress returns the Progress that ShowProgress has attached to w, the command's standard error. If there is
// none, it returns a Progress that prints nothing.
func NewProgress(w io.Writer) *Progress {
	if s, ok := w.(*stream); ok { // ShowProgress has wrapped w
		return s.progress
	}
	return &Progress{} // disabled, because it has no writer
}

// ProgressSince returns a Progress that writes to w, for a command that started at since.
func ProgressSince(w io.Writer, since time.Time) *Progress {
	return &Progress{w: w, start: since, due: since.Add(progressDelay)}
}

// ShowProgress shows the elapsed time on stderr while a command that started at since has printed
// no result. The command must write to the returned streams, which erase the line first. If stderr
// is not a terminal, the streams are returned unchanged.
func ShowProgress(stdout, stderr io.Writer, since time.Time) (out, errs io.Writer, stop func()) {
	if !supportsEscapes(stderr) {
		return stdout, stderr, func() {}
	}

	p := ProgressSince(stderr, since)
	done := make(chan struct{})
	go func() {
		ticker := time.NewTicker(progressInterval)
		defer ticker.Stop()
		for {
			select {
			case <-done:
				return
			case <-ticker.C:
				p.update(p.draw)
			}
		}
	}()
	stop = sync.OnceFunc(func() {
		close(done)
		p.update(p.disable)
	})

	// The first result ends the progress line. A warning only erases it until it is drawn again.
	out = &stream{Writer: stdout, progress: p, beforeWrite: p.disable}
	errs = &stream{Writer: stderr, progress: p, beforeWrite: p.erase}
	return out, errs, stop
}

// stream is standard output or standard error of a command that shares a terminal with a Progress.
type stream struct {
	io.Writer
	progress    *Progress
	beforeWrite func()
}

func (s *stream) Write(text []byte) (n int, err error) {
	s.progress.update(func() {
		s.beforeWrite()
		n, err = s.Writer.Write(text)
	})
	return n, err
}

// PauseProgress hides the progress line of w until resume is called, so that it does not overwrite
// a prompt or what the user types. Calls to resume after the first do nothing.
func PauseProgress(w io.Writer) (resume func()) {
	p := NewProgress(w)
	p.update(func() {
		p.erase()
		p.paused++
	})
	return sync.OnceFunc(func() { p.update(func() { p.paused-- }) })
}

// Say sets the message of the progress line.
func (p *Progress) Say(format string, values ...any) {
	p.update(func() {
		if p.w != nil {
			p.message = fmt.Sprintf(format, values...)
			p.draw()
		}
	})
}

// Await makes the default message say what the command is waiting for, until done is called.
func (p *Progress) Await(what string) (done func()) {
	// Store a pointer, so that done removes this entry even if another has the same text.
	p.update(func() { p.awaited = append(p.awaited, &what) })
	return func() {
		p.update(func() { p.awaited = slices.DeleteFunc(p.awaited, func(other *string) bool { return other == &what }) })
	}
}

// End erases the progress line and its message.
func (p *Progress) End() {
	p.update(func() {
		p.message = ""
		p.erase()
	})
}

// update calls change with the lock held. draw, erase and disable need the lock.
func (p *Progress) update(change func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change()
}

func (p *Progress) draw() {
	now := time.Now()
	if p.w == nil || p.paused > 0 || now.Before(p.due) {
		return
	}
	p.due = now.Add(progressInterval)
	p.shown = true

	seconds := int(now.Sub(p.start).Seconds())
	activity := fmt.Sprintf("working (%ds)", seconds)
	if len(p.awaited) > 0 {
		activity = fmt.Sprintf("waiting (%ds) for %s", seconds, *p.awaited[0])
	}

	line := []rune(Line(cmp.Or(p.message, activity)))
	if width := Width(p.w); width > 0 && len(line) >= width {
		line = line[:width-1] // a line that wraps cannot be erased
	}
	fmt.Fprint(p.w, clearLine+string(line))
}

func (p *Progress) erase() {
	if p.shown {
		fmt.Fprint(p.w, clearLine)
	}
	p.shown = false
}

func (p *Progress) disable() {
	p.erase()
	p.w = nil
}
