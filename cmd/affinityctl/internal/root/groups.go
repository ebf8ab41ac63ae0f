package root

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cozystack/affinityclass/affinityclass/suggest"
)

// rejectUnknownCommands makes every command that only has others below it refuse a word that is none
// of them. Left to itself the library shows help and ends well, and a slip of the pen
// in a pipeline would pass.
func rejectUnknownCommands(cmd *cobra.Command) {
	if !cmd.HasSubCommands() {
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
	for _, verb := range cmd.Commands() {
		rejectUnknownCommands(verb)
		if verb.Name() == "help" {
			verb.Args = validateHelpTopic
		}
	}
}

// validateHelpTopic refuses help on a verb that there is not.
func validateHelpTopic(cmd *cobra.Command, args []string) error {
	verb, rest, err := cmd.Root().Find(args)
	if err == nil && len(rest) > 0 {
		return unknownCommandError(verb, rest[0])
	}
	return err
}

func unknownCommandError(cmd *cobra.Command, word string) error {
	text := fmt.Sprintf("unknown command %q for %q", word, cmd.CommandPath())
	if near := cmd.SuggestionsFor(word); len(near) > 0 {
		return fmt.Errorf("%s; did you mean %q?", text, near[0])
	}
	return fmt.Errorf("%s; run '%s --help' for a list of commands", text, cmd.CommandPath())
}

// flagError names the verb that there is not, rather than a flag that it was given.
func flagError(cmd *cobra.Command, err error) error {
	if words := cmd.Flags().Args(); cmd.HasSubCommands() && len(words) > 0 {
		return unknownCommandError(cmd, words[0])
	}
	var unknown *pflag.NotExistError
	if !errors.As(err, &unknown) || unknown.GetSpecifiedShortnames() != "" {
		return err
	}
	var names []string
	cmd.Flags().VisitAll(func(flag *pflag.Flag) { names = append(names, flag.Name) })
	name := unknown.GetSpecifiedName()
	if near := suggest.Closest(name, names, len(name)/2); near != "" {
		return fmt.Errorf("%w; did you mean --%s?", err, near)
	}
	return err
}
