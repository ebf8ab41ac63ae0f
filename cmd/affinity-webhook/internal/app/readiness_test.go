package app

import (
	"slices"
	"testing"

	"github.com/go-logr/logr/funcr"
	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/state"
)

func TestStartupCheck_LogsEachCauseAndStaysReady(t *testing.T) {
	var unsynced []schema.GroupKind
	var lines []string
	hasSynced := func(kinds ...schema.GroupKind) bool { return !slices.Contains(unsynced, kinds[0]) }
	c := &startupCheck{
		check: syncedCheck(hasSynced, state.Node, state.HelmRelease),
		log:   funcr.New(func(_, line string) { lines = append(lines, line) }, funcr.Options{LogInfoLevel: new("")}),
	}
	for i, step := range []struct {
		unsynced []schema.GroupKind
		ready    bool
	}{
		{[]schema.GroupKind{state.Node, state.HelmRelease}, false},
		{[]schema.GroupKind{state.HelmRelease}, false},
		{[]schema.GroupKind{state.HelmRelease}, false},
		{nil, true},
		{[]schema.GroupKind{state.HelmRelease}, true},
	} {
		unsynced = step.unsynced
		if err := c.run(nil); (err == nil) != step.ready {
			t.Errorf("step %d: got %v, want ready: %t", i, err, step.ready)
		}
	}
	want := []string{
		`"msg"="readiness check failed" "error"="the watches of these kinds have not synced yet: Node, HelmRelease"`,
		`"msg"="readiness check failed" "error"="the watches of these kinds have not synced yet: HelmRelease"`,
		`"msg"="readiness check passed"`,
	}
	if diff := cmp.Diff(want, lines); diff != "" {
		t.Errorf("log (-want +got):\n%s", diff)
	}
}
