package docs_test

import (
	"errors"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
)

var update = flag.Bool("update", false, "rewrite the output in the documents' transcripts")

const transcriptMarker = "<!-- transcript:"

var (
	// transcriptBlock matches a console code block that follows <!-- transcript: DIR --> or
	// <!-- transcript: DIR cluster=FILE -->. The commands run in DIR, which is relative to the
	// repository root. With cluster, they talk to a fake API server that serves DIR/FILE.
	transcriptBlock = regexp.MustCompile("(?s)(" + transcriptMarker + " (\\S+)(?: cluster=(\\S+))? -->\n```console\n)(.*?)```")
	// transcriptCommand matches a command after its prompt, including continuation lines.
	transcriptCommand = regexp.MustCompile(`(?m)^\$ ((?:.*\\\n)*.*)$`)
)

// TestTranscripts_ShowRealOutput runs every transcript with bin/affinityctl. To refresh the
// documents, run go test ./test/quick/docs -run Transcripts -update.
func TestTranscripts_ShowRealOutput(t *testing.T) {
	total := 0
	for _, document := range markdownFiles(t) {
		shown := read(t, document)
		actual := transcriptBlock.ReplaceAllStringFunc(shown, func(block string) string {
			total++
			match := transcriptBlock.FindStringSubmatch(block)
			return match[1] + runTranscript(t, match[2], match[3], match[4]) + "```"
		})
		if strings.Count(shown, "\n"+transcriptMarker) > len(transcriptBlock.FindAllString(shown, -1)) {
			t.Errorf("%s has a transcript marker that is not followed by a console block", document)
		}
		if actual == shown {
			continue
		}
		if !*update {
			t.Errorf("%s is out of date; run this test with -update (-shown +actual):\n%s", document, cmp.Diff(shown, actual))
		} else if err := os.WriteFile(filepath.Join(root(t), document), []byte(actual), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if total == 0 {
		t.Error("found no transcript")
	}
}

// runTranscript runs the commands of a transcript, and returns each one followed by its output.
func runTranscript(t *testing.T, dir, cluster, transcript string) string {
	t.Helper()
	kubeconfig := filepath.Join(t.TempDir(), "no-cluster")
	if cluster != "" {
		objects := strings.ReplaceAll(read(t, filepath.Join(dir, cluster)), "$NOW", time.Now().Format(time.RFC3339))
		kubeconfig = apiserver.New(t, objects).Kubeconfig(t, "default")
	}
	program, err := controlplane.Binary("affinityctl")
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Dir(program) + string(os.PathListSeparator) + os.Getenv("PATH")
	var result strings.Builder
	for _, line := range transcriptCommand.FindAllStringSubmatch(transcript, -1) {
		var stderr strings.Builder
		command := exec.CommandContext(t.Context(), "sh", "-c", line[1])
		command.Dir = filepath.Join(root(t), dir)
		command.Env = append(os.Environ(), "PATH="+path, "KUBECONFIG="+kubeconfig)
		command.Stderr = &stderr
		out, err := command.Output()
		// Status 1 is a negative result, such as a denial, which transcripts show on purpose.
		if exit, ok := errors.AsType[*exec.ExitError](err); err != nil && (!ok || exit.ExitCode() != 1) {
			t.Errorf("%s: %v\n%s", line[1], err, &stderr)
		}
		result.WriteString(line[0] + "\n" + string(out))
	}
	return result.String()
}
