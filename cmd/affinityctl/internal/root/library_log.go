package root

import (
	"io"
	"log"
	"log/slog"
	"regexp"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// printLibraryLogs turns what Helm writes to the standard loggers into warnings of affinityctl.
func printLibraryLogs(stderr io.Writer) {
	slog.SetLogLoggerLevel(slog.LevelWarn) // Helm logs every symbolic link that it follows
	log.SetFlags(0)
	log.SetOutput(&libraryLog{stderr: stderr, printed: map[string]bool{}})
}

// libraryLog prints each message once, because a chart is rendered several times. Package log serializes the writes.
type libraryLog struct {
	stderr  io.Writer
	printed map[string]bool
}

var levelPrefix = regexp.MustCompile(`^(?i:warning:|WARN|ERROR) `)

func (l *libraryLog) Write(entry []byte) (int, error) {
	message := levelPrefix.ReplaceAllString(strings.TrimSpace(string(entry)), "")
	if !l.printed[message] {
		l.printed[message] = true
		output.Message(l.stderr, "warning: %s", message)
	}
	return len(entry), nil
}
