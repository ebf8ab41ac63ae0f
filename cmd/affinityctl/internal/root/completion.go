package root

import (
	"errors"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
)

// registerCompletions registers shell completion for the flag values of cmd and its subcommands.
// Commands take files only through flags, so file names are not offered as arguments.
//
// Cobra stores completion functions in a global map, which keeps the command alive until the process
// exits.
func registerCompletions(cmd *cobra.Command) error {
	var errs []error
	flags := cmdutil.FlagsOf(cmd)
	if flags != nil {
		errs = append(errs, flags.RegisterCompletions(cmd))
	}
	switch {
	case cmd.ValidArgsFunction != nil:
	case flags != nil && strings.HasSuffix(cmd.Use, " NAMESPACE"):
		cmd.ValidArgsFunction = flags.CompleteNames(state.Namespace)
	case flags != nil && cmd.Name() == "releases":
		cmd.ValidArgsFunction = flags.CompleteNames(state.HelmRelease)
	default:
		cmd.ValidArgsFunction = cobra.NoFileCompletions
	}
	cmd.LocalNonPersistentFlags().VisitAll(func(flag *pflag.Flag) {
		enum, isEnum := flag.Value.(interface{ Values() []string })
		if _, known := cmd.GetFlagCompletionFunc(flag.Name); isEnum && !known {
			errs = append(errs, cmd.RegisterFlagCompletionFunc(flag.Name, cobra.FixedCompletions(enum.Values(), cobra.ShellCompDirectiveNoFileComp)))
		}
	})
	for _, sub := range cmd.Commands() {
		if sub.Name() != "completion" {
			errs = append(errs, registerCompletions(sub))
		}
	}
	return errors.Join(errs...)
}
