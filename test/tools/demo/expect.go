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

// lacks checks that the output does not contain the text.
func lacks(text string) outputCheck {
	return func(output string) error {
		if strings.Contains(output, text) {
			return fmt.Errorf("%q is present", text)
		}
		return nil
	}
}
