package root

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
)

// addCompletionCommand adds cobra's completion command, with a shorter help that covers the plugin.
func addCompletionCommand(root *cobra.Command) {
	root.InitDefaultCompletionCmd()
	for _, cmd := range root.Commands() {
		if cmd.Name() != "completion" {
			continue
		}
		cmd.Long = `Print the script that completes commands, flags and object names in a shell.

To complete "kubectl affinity", turn on the completion of kubectl, and run this in the
directory of kubectl-affinity:

  ln -s kubectl-affinity kubectl_complete-affinity`
		for _, shell := range cmd.Commands() {
			shell.Long = fmt.Sprintf("Print the completion script for %s. To load it, add this to the shell's startup file:\n\n  %s",
				shell.Name(), fmt.Sprintf(loadCompletion[shell.Name()], shell.CommandPath()))
		}
	}
}

// loadCompletion has, for each shell, the line that runs the output of a command.
var loadCompletion = map[string]string{
	"bash":       "source <(%s)",
	"zsh":        "source <(%s)",
	"fish":       "%s | source",
	"powershell": "%s | Out-String | Invoke-Expression",
}

// registerCompletions registers shell completion for the flag values of cmd and its subcommands.
// Commands take files only through flags, so file names are not offered as arguments.
//
// Cobra stores completion functions in a global map, which keeps the command and all that it has
// loaded alive until the process exits. So call this only for a completion request.
func registerCompletions(cmd *cobra.Command) error {
	var errs []error
	flags := cmdutil.FlagsOf(cmd)
	if flags != nil {
		errs = append(errs, flags.RegisterCompletions(cmd))
	}

	switch {
	case cmd.ValidArgsFunction != nil: // the command completes its own arguments
	case flags != nil && cmd.Name() == "workloads": // its argument is KIND/NAME, or the name of a HelmRelease
		cmd.ValidArgsFunction = func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
			if strings.Contains(prefix, "/") {
				return flags.CompleteObjects()(cmd, args, prefix)
			}
			return flags.CompleteNames(state.HelmRelease)(cmd, args, prefix)
		}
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
