package source

import (
	"os"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/pflag"
)

// connectionFlags binds the flags of s, which then report its current values.
func connectionFlags(s *Source) *pflag.FlagSet {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	s.AddFlags(flags)
	return flags
}

// changedFlags returns the connection flags of s that differ from their defaults.
func changedFlags(s *Source) map[string]string {
	defaults, changed := connectionFlags(New()), map[string]string{}
	connectionFlags(s).VisitAll(func(flag *pflag.Flag) {
		if value := flag.Value.String(); value != defaults.Lookup(flag.Name).Value.String() {
			changed[flag.Name] = value
		}
	})
	return changed
}

// withEveryFlag returns a source with every connection flag set to "true".
func withEveryFlag(t *testing.T) *Source {
	t.Helper()
	s := New()
	connectionFlags(s).VisitAll(func(flag *pflag.Flag) {
		if err := flag.Value.Set("true"); err != nil {
			t.Fatal(err)
		}
	})
	return s
}

func TestFork_CopiesEveryFlagButNamespace(t *testing.T) {
	s := withEveryFlag(t)
	want := changedFlags(s)
	delete(want, "namespace")
	if diff := cmp.Diff(want, changedFlags(s.Fork())); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestForkWithToken_DropsOtherCredentials(t *testing.T) {
	want := map[string]string{
		"kubeconfig": os.DevNull, "token": "jane",
		"server": "true", "certificate-authority": "true", "tls-server-name": "true", "insecure-skip-tls-verify": "true",
		"request-timeout": "true", "cache-dir": "true", "disable-compression": "true",
	}
	if diff := cmp.Diff(want, changedFlags(withEveryFlag(t).ForkWithToken("jane"))); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
