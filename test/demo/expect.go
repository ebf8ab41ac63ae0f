package main

import (
	"fmt"
	"strings"
)

// outputCheck returns an error if a command's output is not as expected.
type outputCheck func(output string) error

// shows checks that the output contains every text.
func shows(texts ...string) outputCheck {
	return func(output string) error {
		for _, text := range texts {
			if !strings.Contains(output, text) {
				return fmt.Errorf("%q is missing", text)
			}
		}
		return nil
	}
}

// rows checks that a table has count rows below its header, and that each row contains every text.
func rows(count int, texts ...string) outputCheck {
	return func(output string) error {
		lines := strings.Split(strings.TrimSpace(output), "\n")[1:]
		if len(lines) != count {
			return fmt.Errorf("%d rows, want %d", len(lines), count)
		}
		for _, line := range lines {
			if err := shows(texts...)(line); err != nil {
				return fmt.Errorf("row %q: %w", line, err)
			}
		}
		return nil
	}
}

// exactly checks that the output is this line. A "*" matches the rest of a word, such as the
// random suffix of a Pod name.
func exactly(line string) outputCheck {
	return func(output string) error {
		if !wordsMatch(strings.Split(strings.TrimSpace(output), " "), strings.Split(line, " ")) {
			return fmt.Errorf("%q, want %q", strings.TrimSpace(output), line)
		}
		return nil
	}
}

func wordsMatch(got, want []string) bool {
	if len(got) != len(want) {
		return false
	}
	for i := range want {
		head, _, drawn := strings.Cut(want[i], "*")
		if got[i] == want[i] || drawn && strings.HasPrefix(got[i], head) {
			continue
		}
		return false
	}
	return true
}
