package root

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
)

// registerCompletions gives a shell the values that flags take. No verb takes a file but by a
// flag, so none is offered as an argument. Cobra keeps what it is told here, and with it the verb,
// until the program ends.
func registerCompletions(cmd *cobra.Command) error {
	if cmd.ValidArgsFunction == nil {
		cmd.ValidArgsFunction = cobra.NoFileCompletions
	}
	var failed error
	cmd.LocalNonPersistentFlags().VisitAll(func(flag *pflag.Flag) {
		if namespace, ok := flag.Value.(cmdutil.NamespaceFlag); ok && failed == nil {
			failed = namespace.Flags.RegisterCompletions(cmd)
		}
		values := flagValues(flag)
		if len(values) == 0 || failed != nil {
			return
		}
		if _, known := cmd.GetFlagCompletionFunc(flag.Name); !known {
			failed = cmd.RegisterFlagCompletionFunc(flag.Name, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp))
		}
	})
	for _, verb := range cmd.Commands() {
		if failed == nil && verb.Name() != "completion" {
			failed = registerCompletions(verb)
		}
	}
	return failed
}

// flagValues are the values of a flag that takes a few known ones.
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

func toStrings[T ~string](all []T) []string {
	var found []string
	for _, word := range all {
		found = append(found, string(word))
	}
	return found
}
