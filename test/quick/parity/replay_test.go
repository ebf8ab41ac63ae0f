package parity_test

import (
	"encoding/json"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/cozystack/affinityclass/webhook/review"
)

// replayed counts the reviews that were replayed.
var replayed atomic.Int64

// replayRecording returns a recorder that replays each Pod review from its serialized recording and
// checks that the result is the same.
func (s *server) replayRecording(t *testing.T) func(*review.Recording) {
	return func(rec *review.Recording) {
		text, err := json.Marshal(review.Line{Basis: &review.Basis{Policy: s.state.Policy().Basis()}, Review: rec})
		if err != nil {
			t.Fatal(err)
		}
		var line review.Line
		if err := json.Unmarshal(text, &line); err != nil {
			t.Fatal(err)
		}
		verdict := line.Review.Replay(t.Context(), line.Basis.Policy.Snapshot(), line.Basis.Options())
		// A recording does not list the cluster's nodes, so a replay cannot repeat a warning about them.
		want := rec.Answer
		want.Warnings = slices.DeleteFunc(slices.Clone(want.Warnings), isKeptOffWarning)
		if diff := cmp.Diff(want, verdict.Answer(), cmpopts.EquateEmpty()); diff != "" {
			t.Errorf("replay differs (-recorded +replayed):\n%s%s", diff, text)
		}
		replayed.Add(1)
	}
}
