package root

import (
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cozystack/affinityclass/lineage/typo"
)

// rejectUnknownCommands makes every command group fail on an unknown subcommand. By default cobra
// prints the help and exits with status 0, so a typo in a pipeline would go unnoticed.
func rejectUnknownCommands(cmd *cobra.Command) {
	if !cmd.HasAvailableSubCommands() {
		return
	}
	cmd.SuggestionsMinimumDistance = 2
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return nil
		}
		return unknownCommandError(cmd, args[0])
	}
	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return cmd.Help() }

	for _, sub := range cmd.Commands() {
		rejectUnknownCommands(sub)
		if sub.Name() == "help" {
			sub.Args = validateHelpTopic
		}
	}
}

// validateHelpTopic rejects "help" for a command that does not exist.
func validateHelpTopic(cmd *cobra.Command, args []string) error {
	sub, rest, err := cmd.Root().Find(args)
	if err == nil && len(rest) > 0 {
		return unknownCommandError(sub, rest[0])
	}
	return err
}

func unknownCommandError(cmd *cobra.Command, name string) error {
	text := fmt.Sprintf("unknown command %q for %q", name, cmd.CommandPath())
	if closest := cmd.SuggestionsFor(name); len(closest) > 0 {
		return fmt.Errorf("%s; did you mean %q?", text, closest[0])
	}
	isTopic := slices.ContainsFunc(topics, func(t topic) bool { return t.name == name })
	if isTopic && !cmd.HasParent() {
		return fmt.Errorf("%s; to read that help topic, run '%s help %s'", text, cmd.CommandPath(), name)
	}
	return fmt.Errorf("%s; run '%s --help' for a list of commands", text, cmd.CommandPath())
}

// flagError improves a flag parsing error. It reports an unknown command instead of that command's
// flags, and suggests the closest name for a misspelled flag.
func flagError(cmd *cobra.Command, err error) error {
	if args := cmd.Flags().Args(); cmd.HasAvailableSubCommands() && len(args) > 0 {
		return unknownCommandError(cmd, args[0])
	}

	var unknown *pflag.NotExistError
	if !errors.As(err, &unknown) {
		return err
	}
	if unknown.GetSpecifiedShortnames() != "" {
		return err // a one-letter flag such as -x is too short for a suggestion
	}

	var names []string
	cmd.Flags().VisitAll(func(flag *pflag.Flag) { names = append(names, flag.Name) })
	name := unknown.GetSpecifiedName()
	maxEdits := len(name) / 2
	if closest := typo.Closest(name, names, maxEdits); closest != "" {
		return fmt.Errorf("%w; did you mean --%s?", err, closest)
	}
	return err
}
