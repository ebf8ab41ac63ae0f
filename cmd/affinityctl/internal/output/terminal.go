package output

import (
	"io"
	"os"
	"regexp"
	"strings"

	"golang.org/x/term"
)

// This file detects terminals, and colours the verdicts that are printed to one.

// Terminal is a writer that is shown on a terminal. Tests use it to stand in for one.
type Terminal struct {
	io.Writer
	Columns int // 0 if the size is unknown
}

// terminalOf returns the terminal behind w, or nil if w is a pipe, a file or a buffer.
func terminalOf(w io.Writer) *Terminal {
	switch w := w.(type) {
	case *Terminal:
		return w
	case *stream:
		return terminalOf(w.Writer)
	case *os.File:
		if term.IsTerminal(int(w.Fd())) {
			columns, _, _ := term.GetSize(int(w.Fd())) // 0 on error
			return &Terminal{w, max(columns, 0)}
		}
	}
	return nil
}

// Width returns the number of columns of the terminal w, or 0 if w is not a terminal.
func Width(w io.Writer) int {
	if terminal := terminalOf(w); terminal != nil {
		return terminal.Columns
	}
	return 0
}

// supportsEscapes reports whether w is a terminal that interprets escape sequences.
func supportsEscapes(w io.Writer) bool { return terminalOf(w) != nil && os.Getenv("TERM") != "dumb" }

const (
	red    = "\x1b[31m"
	green  = "\x1b[32m"
	yellow = "\x1b[33m"
	reset  = "\x1b[0m"
)

// verdictColors lists the words that are coloured. The word always carries the meaning, so nothing
// is lost without colour.
var verdictColors = map[string]string{
	"Allowed": green, "Fits": green, "OK": green, "Resolved": green,
	"Warned": yellow, "Unknown": yellow, "MayFit": yellow, "NoCapacity": yellow, "Warning": yellow,
	"Denied": red, "Unsatisfiable": red, "Problem": red,
}

var tokenPattern = regexp.MustCompile(`\S+`)

// Colorize colours the verdicts in text if w is a terminal and NO_COLOR is empty. Call it last:
// after the layout, which counts characters, and after Visible, which would escape the colours.
func Colorize(w io.Writer, text string) string {
	if !supportsEscapes(w) || os.Getenv("NO_COLOR") != "" {
		return text
	}
	return tokenPattern.ReplaceAllStringFunc(text, func(token string) string {
		word := strings.TrimRight(token, ":,")
		if color, isVerdict := verdictColors[word]; isVerdict {
			return color + word + reset + token[len(word):]
		}
		return token
	})
}
