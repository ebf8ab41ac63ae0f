package review

import (
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/policy"
)

func TestFixed_ReturnsItsSnapshot(t *testing.T) {
	snapshot := policy.New()
	var policies Policies = Fixed{Policy: snapshot}
	if got, err := policies.Current(t.Context(), "shop"); got != snapshot || err != nil {
		t.Errorf("Current() = %p, %v; want %p", got, err, snapshot)
	}
	if got, err := policies.Live(t.Context(), "shop", nil); got != snapshot || err != nil {
		t.Errorf("Live() = %p, %v; want %p", got, err, snapshot)
	}
}
