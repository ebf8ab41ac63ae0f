package main

import (
	"fmt"
	"io"
	"os"
	"strings"
)

// This file prints the titles, narration and commands of the demo to the terminal.

// width is the column at which narration is wrapped. Command output is not wrapped.
const width = 78

// screen prints the demo's titles, narration, commands and output.
type screen struct {
	out               io.Writer
	bold, cyan, reset string // escape sequences; empty without colour
}

// newScreen enables colour if out is a terminal, unless NO_COLOR is set or TERM is "dumb".
func newScreen(out io.Writer) screen {
	s := screen{out: out}
	file, ok := out.(*os.File)
	if !ok || os.Getenv("NO_COLOR") != "" || os.Getenv("TERM") == "dumb" {
		return s
	}
	if info, err := file.Stat(); err == nil && info.Mode()&os.ModeCharDevice != 0 {
		s.bold, s.cyan, s.reset = "\x1b[1m", "\x1b[36m", "\x1b[0m"
	}
	return s
}

func (s screen) title(text string) {
	fmt.Fprintf(s.out, "\n%s== %s%s\n", s.bold, text, s.reset)
}

// narrate prints text as a shell comment.
func (s screen) narrate(text string) {
	if text == "" {
		return
	}
	for _, line := range wrap(text, width-len("# ")) {
		fmt.Fprintf(s.out, "%s# %s%s\n", s.cyan, line, s.reset)
	}
}

func (s screen) command(text string) {
	fmt.Fprintf(s.out, "%s$ %s%s\n", s.bold, text, s.reset)
}

func (s screen) plain(text string) { fmt.Fprintln(s.out, strings.TrimRight(text, "\n")) }

func wrap(text string, columns int) []string {
	var lines []string
	line := ""
	for _, word := range strings.Fields(text) {
		switch {
		case line == "":
			line = word
		case len(line)+1+len(word) > columns:
			lines = append(lines, line)
			line = word
		default:
			line += " " + word
		}
	}
	return append(lines, line)
}
