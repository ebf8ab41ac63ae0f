package telemetry

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/go-logr/logr"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/review"
)

// An earlier process may have been killed in the middle of a line. Its file is rotated, and the new
// one starts with the policy.
func TestReviewLog_EachFileStartsWithThePolicy(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "webhook-0")
	file := filepath.Join(dir, "reviews.jsonl")
	for range 2 {
		r := NewReviewLog(file, func() *policy.Snapshot { return policy.New() }, review.Basis{}, logr.Discard())
		r.out.Compress = false // it runs in the background, and would race with the removal of the directory
		r.Record(&review.Recording{Namespace: "shop"})
		r.write(<-r.queue)
		if _, err := r.out.Write([]byte(`{"review":{"name`)); err != nil {
			t.Fatal(err)
		}
		if err := r.out.Close(); err != nil {
			t.Fatal(err)
		}
	}
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(string(text), "\n")
	var first review.Line
	if err := json.Unmarshal([]byte(lines[0]), &first); err != nil || first.Basis == nil || first.Basis.Policy == nil || len(lines) != 3 {
		t.Errorf("%v, want a policy, a review and a partial line:\n%s", err, text)
	}
	if files, err := os.ReadDir(dir); err != nil || len(files) != 2 {
		t.Errorf("%v, %d files: want 2, including the earlier process's", err, len(files))
	}
}

// A tenant can send 1 MiB Pods faster than the disk can store them.
func TestReviewLog_QueueIsLimitedBySize(t *testing.T) {
	file := filepath.Join(t.TempDir(), "reviews.jsonl")
	r := NewReviewLog(file, func() *policy.Snapshot { return policy.New() }, review.Basis{}, logr.Discard())
	large := &review.Recording{Namespace: strings.Repeat("a", 1<<20), Size: 1 << 20}
	const all = 100
	for range all {
		r.Record(large)
	}
	queued := len(r.queue)
	if queued == 0 || queued > 32 {
		t.Errorf("%d MiB queued, want 1 to 32", queued)
	}
	for len(r.queue) > 0 {
		r.write(<-r.queue)
	}
	r.Record(&review.Recording{Namespace: "after"})
	r.write(<-r.queue)
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	var last review.Line
	if err := json.Unmarshal([]byte(lines[len(lines)-1]), &last); err != nil || last.Review.Namespace != "after" || last.Lost != all-queued {
		t.Errorf("%v, %d reported as lost, want %d", err, last.Lost, all-queued)
	}
}
