package webhook_test

import (
	"strings"
	"testing"
	"unicode"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook"
	"github.com/cozystack/affinityclass/webhook/review"
)

// A denial repeats what its author wrote, and is printed on the terminals of other users.
func TestDenial_HasNoControlCharacters(t *testing.T) {
	const escape = `\u001b[2J\nError`
	s := newServer(releaseInDC1)
	events := &eventMessages{}
	s.config.Recorder = events
	body := strings.Replace(violatingPod(), `"name":"db-1"`, `"name":"db`+escape+`"`, 1)

	got := decodeResponse(t, post(t, webhook.ValidatePod(s.config, policy.Deny), body))
	if got.Allowed || !strings.Contains(got.Result.Message, "[2J") || len(events.texts) != 1 {
		t.Fatalf("got %+v and the Events %q, want a denial that quotes the name, and its Event", got, events.texts)
	}

	texts := append([]string{got.Result.Message, got.Result.Details.Name}, events.texts...)
	for _, cause := range got.Result.Details.Causes {
		texts = append(texts, cause.Field, cause.Message)
	}
	for _, text := range texts {
		if strings.ContainsFunc(text, unicode.IsControl) {
			t.Errorf("%q has a control character", text)
		}
	}
}

// eventMessages keeps the text of each Event.
type eventMessages struct{ texts []string }

func (e *eventMessages) Record(v *review.Verdict)    { e.texts = append(e.texts, v.EventMessage()) }
func (*eventMessages) RecordWeights(*review.Verdict) {}
