package cmdutil

import (
	"cmp"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/settings"
)

// This file makes the admission server's published settings the defaults of a command's flags.

// OverrideAnnotation marks the flags that override the server's settings, which the help and the
// reference list separately.
const OverrideAnnotation = "override"

// ruleFlags returns a new set of the flags that override the server's settings. They have the values of published,
// unless it is nil.
func ruleFlags(published *settings.Settings) *pflag.FlagSet {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	rules := &state.Options{}
	rules.AddRules(flags) // binds the flags to the fields of rules, which Apply sets below
	if published != nil {
		isSetByUser := func(string) bool { return false } // so that every published value applies
		published.Apply(rules, isSetByUser)
	}
	return flags
}

// useServerSettings makes cmd read the server's settings before it runs. It also marks the flags of cmd that
// override them with OverrideAnnotation.
func (f *Flags) useServerSettings(cmd *cobra.Command) {
	ruleFlags(nil).VisitAll(func(rule *pflag.Flag) {
		if flag := cmd.Flags().Lookup(rule.Name); flag != nil {
			flag.Annotations = map[string][]string{OverrideAnnotation: nil}
		}
	})
	runBefore(cmd, func([]string) error { return f.loadSettings(cmd) })
}

// loadSettings reads the server's settings if the command uses any, and warns about each flag that
// contradicts them.
func (f *Flags) loadSettings(cmd *cobra.Command) error {
	flags := cmd.Flags()
	// Record which flags the user has set, so that the server's settings do not replace them.
	f.Overrides = map[string]bool{}
	flags.Visit(func(flag *pflag.Flag) { f.Overrides[flag.Name] = true })

	// A command uses the settings if it has one of the flags whose default they supply.
	usesSettings := flags.Lookup("tenant-source") != nil || flags.Lookup("server-namespace") != nil || flags.Lookup("scheduler-config") != nil
	if !usesSettings {
		return nil
	}

	src := f.SourceFor(cmd)
	switch {
	case readsSnapshot(flags):
		if err := src.LoadSnapshotSettings(); err != nil {
			return err
		}
	case connectsAsUser(flags):
		if err := src.LoadSettings(cmd.Context()); err != nil {
			return err
		}
	}
	if f.Settings == nil { // the server publishes none, or they could not be read
		return nil
	}

	f.WarnOfOverrides(flags)

	// Unless the user has chosen a namespace, use the one that the server publishes.
	if flag := flags.Lookup("server-namespace"); flag != nil && !flag.Changed {
		return flag.Value.Set(cmp.Or(f.Settings.Namespace, flag.DefValue))
	}
	return nil
}

// WarnOfOverrides warns about each flag that contradicts the server's settings, if those were read.
func (f *Flags) WarnOfOverrides(flags *pflag.FlagSet) {
	if f.Settings == nil {
		return
	}
	ruleFlags(f.Settings).VisitAll(func(server *pflag.Flag) {
		flag := flags.Lookup(server.Name)
		if flag != nil && flag.Changed && flag.Value.String() != server.Value.String() {
			output.Message(f.Stderr, "warning: --%s overrides the server's value %q, so the server may decide differently", flag.Name, server.Value)
		}
	})
}

// connectsAsUser reports whether a command with these flags reads a cluster with the user's own
// credentials.
// It does not if it has --snapshot, --client or --behind-proxy set, or has a --live flag that is off.
func connectsAsUser(flags *pflag.FlagSet) bool {
	is := func(name, value string) bool {
		flag := flags.Lookup(name)
		return flag != nil && flag.Value.String() == value
	}
	return !readsSnapshot(flags) && !is("live", "false") && !is("client", "true") && !is("behind-proxy", "true")
}

func readsSnapshot(flags *pflag.FlagSet) bool {
	snapshot, _ := flags.GetStringArray("snapshot") // empty if the command lacks the flag
	return len(snapshot) > 0
}
