package cmdutil

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// The admission server publishes its settings in a ConfigMap, so that a command can decide as the server would. This
// file adds the flags whose defaults come from those settings. A command that adds any of them reads the settings before
// it runs, and a flag that the user sets overrides the server's value.

// OverrideAnnotation marks the flags that override the server's rules, which the help and the
// reference list separately.
const OverrideAnnotation = "override"

const serverNamespaceFlag = "server-namespace"

// AddRuleFlags adds a flag for each setting of the server that affects verdicts.
func (f *Flags) AddRuleFlags(cmd *cobra.Command) { f.addOverrideFlags(cmd, f.Rules.AddRules) }

// AddScopeFlags adds only those of the rule flags that select the governed namespaces and the source of Tenants.
func (f *Flags) AddScopeFlags(cmd *cobra.Command) { f.addOverrideFlags(cmd, f.Rules.AddFlags) }

func (f *Flags) addOverrideFlags(cmd *cobra.Command, register func(*pflag.FlagSet)) {
	f.usesSettings = true

	own := pflag.NewFlagSet("", pflag.ContinueOnError)
	register(own)
	own.VisitAll(func(flag *pflag.Flag) {
		flag.Annotations = map[string][]string{OverrideAnnotation: nil}
		cmd.Flags().AddFlag(flag)
		f.ruleFlags = append(f.ruleFlags, flag)
	})
}

// AddSchedulerFlag adds --scheduler-config, for commands that score nodes.
func (f *Flags) AddSchedulerFlag(cmd *cobra.Command, file *string) {
	f.usesSettings = true
	cmd.Flags().StringVar(file, "scheduler-config", "", "KubeSchedulerConfiguration file, - for standard input (default: the server's, or else kube-scheduler's)")
}

// AddServerNamespaceFlag adds --server-namespace. Its default is the namespace that the server publishes.
func (f *Flags) AddServerNamespaceFlag(cmd *cobra.Command, namespace *string, usage string) {
	f.usesSettings = true
	f.serverNamespace = namespace
	cmd.Flags().StringVar(namespace, serverNamespaceFlag, source.DefaultServerNamespace, usage)
}

// loadSettings reads the server's settings if the command uses them, and applies them to the flags that are not set.
func (f *Flags) loadSettings(cmd *cobra.Command) error {
	// Record which flags the user has set, so that the server's settings do not replace them.
	f.Overrides = map[string]bool{}
	cmd.Flags().Visit(func(flag *pflag.Flag) { f.Overrides[flag.Name] = true })
	if !f.usesSettings {
		return nil
	}

	// Both loaders set f.Settings and f.Rules.
	var err error
	switch src := f.SourceFor(cmd); {
	case f.readsSnapshot():
		err = src.LoadSnapshotSettings()
	case f.connectsAsUser():
		err = src.LoadSettings(cmd.Context())
	}
	if err != nil {
		return err
	}
	if f.Settings == nil { // the server publishes none, or they could not be read
		return nil
	}

	f.WarnOfOverrides()
	if f.serverNamespace != nil && !f.Overrides[serverNamespaceFlag] && f.Settings.Namespace != "" {
		*f.serverNamespace = f.Settings.Namespace
	}
	return nil
}

// WarnOfOverrides warns about each rule flag that contradicts the server's settings, if those were read.
func (f *Flags) WarnOfOverrides() {
	if f.Settings == nil {
		return
	}

	// Bind a second set of flags to the server's rules, so that both values are formatted alike.
	var serverRules state.Options
	serverFlags := pflag.NewFlagSet("", pflag.ContinueOnError)
	serverRules.AddRules(serverFlags)
	noFlagIsSet := func(string) bool { return false }
	f.Settings.Apply(&serverRules, noFlagIsSet)

	for _, flag := range f.ruleFlags {
		serverValue := serverFlags.Lookup(flag.Name).Value.String()
		if flag.Changed && flag.Value.String() != serverValue {
			output.Message(f.Stderr, "warning: --%s overrides the server's value %q, so the server may decide differently", flag.Name, serverValue)
		}
	}
}
