package decide_test

import (
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/internal/pod/decide"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

func TestBinaryValue_NothingRelaxesIt(t *testing.T) {
	for value, want := range map[string]result{
		`{`:                           denied(verdict.BinaryMalformed),
		`{"require_with_tag":["db"]}`: unknown(verdict.BinaryLost),
	} {
		t.Run(value, func(t *testing.T) {
			d := pod{mode: policy.Audit, exempt: true, annotations: map[string]string{binaryaffinity.Annotation: value}}.describe(t)
			decision, _ := decide.BinaryValue(d)
			expect(t, decision, want)
		})
	}
}

func TestRequirement_Outcomes(t *testing.T) {
	unchanged := admitted(verdict.NotGoverned, verdict.NoRelease)
	for name, tt := range map[string]struct {
		pod   pod
		found *gather.Neighbours
		err   error
		want  result
	}{
		"some node":              {pod{}, &gather.Neighbours{Nodes: 1}, nil, unchanged},
		"no node":                {pod{}, &gather.Neighbours{Broken: true}, nil, denied(verdict.RequireUnsatisfied)},
		"no node in audit mode":  {pod{mode: policy.Audit}, &gather.Neighbours{Broken: true}, nil, denied(verdict.RequireUnsatisfied)},
		"no node, but gated":     {pod{gated: true}, &gather.Neighbours{Broken: true}, nil, unchanged},
		"Pods could not be read": {pod{}, nil, errTimeout, unknown(verdict.NeighboursUnreadable)},
	} {
		t.Run(name, func(t *testing.T) {
			d := tt.pod.describe(t)
			expect(t, decide.Requirement(d, decide.Pod(d), tt.found, tt.err), tt.want)
		})
	}
}
