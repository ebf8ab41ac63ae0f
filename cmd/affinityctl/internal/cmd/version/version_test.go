package version

import (
	"runtime/debug"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestFormatBuildInfo(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		reason string
		info   debug.BuildInfo
		want   string
	}{
		{"a release", debug.BuildInfo{GoVersion: "go1", Main: debug.Module{Version: "v1.2.3"}}, "v1.2.3, go1"},
		{"nothing is known", debug.BuildInfo{GoVersion: "go1"}, "unknown, go1"},
		{"a work tree", debug.BuildInfo{GoVersion: "go1", Main: debug.Module{Version: "(devel)"},
			Settings: []debug.BuildSetting{{Key: "vcs.revision", Value: "abc"}, {Key: "vcs.modified", Value: "true"}}}, "(devel), commit abc with changes, go1"},
	} {
		t.Run(tt.reason, func(t *testing.T) {
			if diff := cmp.Diff(tt.want, formatBuildInfo(&tt.info)); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestSkewAdvice(t *testing.T) {
	t.Parallel()
	for client, want := range map[string]bool{"v0.2.0, go1": false, "v0.1.0, commit a, go1": true, "(devel), go1": false, "v0.2.0+dirty, go1": false} {
		if got := skewAdvice(client, "v0.2.0") != ""; got != want {
			t.Errorf("%s differs: %t", client, got)
		}
	}
}
