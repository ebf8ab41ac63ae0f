package app

import (
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
)

// An invalid value is rejected before the server starts, and the error lists the valid values.
func TestFlags_RejectUnknownValues(t *testing.T) {
	for _, tt := range []struct {
		flag    string
		valid   []string
		invalid []string
		wantErr string
	}{
		{"--unsatisfiable-require", []string{"Deny", "Warn"}, []string{"", "deny", "Audit"}, "must be Deny or Warn"},
		{"--tenant-source", []string{"tenants", "helmreleases"}, []string{"", "tenant", "HelmReleases"}, "must be tenants or helmreleases"},
		{"--platform-mode", []string{"deny", "warn", "audit"}, []string{"", "Deny", "deni"}, "must be one of deny, warn, audit"},
		{"--platform-label", []string{"", "a", "a=b", "a=b,c"}, []string{"=b"}, "has no key"},
	} {
		for _, value := range append(tt.valid, tt.invalid...) {
			cmd := NewCommand()
			started := false
			cmd.RunE = func(*cobra.Command, []string) error { started = true; return nil }
			cmd.SetArgs([]string{tt.flag + "=" + value})
			cmd.SetErr(io.Discard)
			err := cmd.Execute()
			wanted := slices.Contains(tt.valid, value)
			if started != wanted || !wanted && (err == nil || !strings.Contains(err.Error(), tt.wantErr)) {
				t.Errorf("%s=%s: started %v: %v", tt.flag, value, started, err)
			}
		}
	}
}

func TestOptions_Validate(t *testing.T) {
	complete := options{previews: true, leaderElect: true, recordsRetention: time.Hour, recordsNamespace: "affinity-system", reportsInterval: time.Hour}
	for name, tt := range map[string]struct {
		change func(*options)
		valid  bool
	}{
		"everything is set":         {func(*options) {}, true},
		"nothing is set":            {func(o *options) { *o = options{} }, true},
		"negative retention":        {func(o *options) { o.recordsRetention = -1 }, false},
		"no namespace":              {func(o *options) { o.recordsNamespace = "" }, false},
		"no previews":               {func(o *options) { o.previews = false }, false},
		"records without a leader":  {func(o *options) { o.leaderElect, o.reportsInterval = false, 0 }, false},
		"reports without a leader":  {func(o *options) { o.leaderElect, o.recordsRetention = false, 0 }, false},
		"negative report interval":  {func(o *options) { o.reportsInterval = -1 }, false},
		"injection without a label": {func(o *options) { o.rules.Scope.PlatformInject = true }, false},
		"client names without a CA": {func(o *options) { o.https.ClientAuth.AllowedNames = []string{"a"} }, false},
	} {
		o := complete
		tt.change(&o)
		if err := o.validate(); (err == nil) != tt.valid {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestFlags_Defaults(t *testing.T) {
	flags := NewCommand().Flags()
	for name, want := range map[string]string{
		"webhook-port": "9443", "metrics-bind-address": ":8080", "health-probe-bind-address": ":8081",
		"kube-api-qps": "200", "kube-api-burst": "400", "review-deadline": "3s",
		"max-review-bytes": "19922944", "max-concurrent-reviews": "512", "lineage-labels": "true",
	} {
		if flag := flags.Lookup(name); flag == nil || flag.DefValue != want {
			t.Errorf("--%s: got %v, want %s", name, flag, want)
		}
	}
}
