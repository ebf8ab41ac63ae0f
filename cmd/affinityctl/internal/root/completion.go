package root

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
)

// registerCompletions registers shell completion for the flag values of cmd and its subcommands.
// Commands take files only through flags, so file names are not offered as arguments.
//
// Cobra stores completion functions in a global map, which keeps the command alive until the process
// exits.
func registerCompletions(cmd *cobra.Command) error {
	if cmd.ValidArgsFunction == nil {
		cmd.ValidArgsFunction = cobra.NoFileCompletions
	}
	var err error
	cmd.LocalNonPersistentFlags().VisitAll(func(flag *pflag.Flag) {
		if namespace, ok := flag.Value.(cmdutil.NamespaceFlag); ok && err == nil {
			err = namespace.Flags.RegisterCompletions(cmd)
		}
		values := flagValues(flag)
		if len(values) == 0 || err != nil {
			return
		}
		if _, known := cmd.GetFlagCompletionFunc(flag.Name); !known {
			err = cmd.RegisterFlagCompletionFunc(flag.Name, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp))
		}
	})
	for _, sub := range cmd.Commands() {
		if err == nil && sub.Name() != "completion" {
			err = registerCompletions(sub)
		}
	}
	return err
}

// flagValues returns the allowed values of an enum flag, or nil for any other flag.
func flagValues(flag *pflag.Flag) []string {
	switch value := flag.Value.(type) {
	case interface{ Values() []string }:
		return value.Values()
	case *policy.Mode:
		return toStrings(policy.Modes())
	case *state.TenantSource:
		return toStrings([]state.TenantSource{state.FromTenants, state.FromReleases})
	}
	if flag.Name == "profile" {
		return toStrings(placement.Profiles())
	}
	return nil
}

func toStrings[T ~string](values []T) []string {
	var names []string
	for _, value := range values {
		names = append(names, string(value))
	}
	return names
}
