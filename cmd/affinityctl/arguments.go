package main

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cozystack/affinityclass/affinityclass/suggest"
	"github.com/cozystack/affinityclass/lineage"
)

// groups makes every command that only has others below it refuse a word that is none
// of them. Left to itself the library shows help and ends well, and a slip of the pen
// in a pipeline would pass.
func groups(cmd *cobra.Command) {
	if !cmd.HasSubCommands() {
		return
	}
	cmd.SuggestionsMinimumDistance = 2
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return nil
		}
		return unknownVerb(cmd, args[0])
	}
	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return cmd.Help() }
	for _, verb := range cmd.Commands() {
		groups(verb)
		if verb.Name() == "help" {
			verb.Args = helpTopic
		}
	}
}

// helpTopic refuses help on a verb that there is not.
func helpTopic(cmd *cobra.Command, args []string) error {
	verb, rest, err := cmd.Root().Find(args)
	if err == nil && len(rest) > 0 {
		return unknownVerb(verb, rest[0])
	}
	return err
}

func unknownVerb(cmd *cobra.Command, word string) error {
	text := fmt.Sprintf("unknown command %q for %q", word, cmd.CommandPath())
	if near := cmd.SuggestionsFor(word); len(near) > 0 {
		return fmt.Errorf("%s; did you mean %q?", text, near[0])
	}
	return fmt.Errorf("%s; %s --help lists them", text, cmd.CommandPath())
}

// badFlag names the verb that there is not, rather than a flag that it was given.
func badFlag(cmd *cobra.Command, err error) error {
	if words := cmd.Flags().Args(); cmd.HasSubCommands() && len(words) > 0 {
		return unknownVerb(cmd, words[0])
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

// needing refuses to go on without the arguments that a verb is about, and says what they are.
func needing(what string, rest cobra.PositionalArgs) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return fmt.Errorf("name %s: %s", what, strings.TrimSuffix(cmd.UseLine(), " [flags]"))
		}
		return rest(cmd, args)
	}
}

// byFlag refuses arguments of a verb that takes by a flag what it is about. ARG in the advice
// stands for the argument.
func byFlag(advice string) cobra.PositionalArgs {
	return func(_ *cobra.Command, args []string) error {
		if len(args) > 0 {
			return fmt.Errorf("unexpected argument %q: %s", args[0], strings.ReplaceAll(advice, "ARG", args[0]))
		}
		return nil
	}
}

const (
	filesByFlag     = "name files with -f"
	namespaceByFlag = "for a namespace use -n ARG"
)

// objectOf is the object that arguments name, as KIND/NAME or KIND NAME; "" for none.
func objectOf(args []string) (string, error) {
	switch {
	case len(args) == 0:
		return "", nil
	case len(args) == 1:
		return args[0], nil
	case len(args) == 2 && !strings.Contains(args[0]+args[1], "/"):
		return args[0] + "/" + args[1], nil
	default:
		return "", fmt.Errorf("%q: name one object, as KIND/NAME or KIND NAME", strings.Join(args, " "))
	}
}

// oneName returns the first argument without its optional "KIND/" prefix, or "" if there is none.
func oneName(args []string, kinds ...string) string {
	if len(args) == 0 {
		return ""
	}
	return trimKind(args[0], kinds...)
}

// trimKind removes a leading "KIND/" from name if KIND is one of kinds.
func trimKind(name string, kinds ...string) string {
	for _, kind := range kinds {
		if trimmed, ok := strings.CutPrefix(name, kind+"/"); ok {
			return trimmed
		}
	}
	return name
}

// about runs a verb that is about one object.
func about(run func(*cobra.Command, named) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		object, err := objectOf(args)
		if err == nil && object == "" {
			err = errors.New("name an object as KIND/NAME, such as pod/web-0 or deployment.apps/web")
		}
		if err != nil {
			return err
		}
		asked, err := parseNamed(object)
		if err != nil {
			return err
		}
		return run(cmd, asked)
	}
}

// named is an object as a user names it: KIND/NAME.
type named struct{ kind, name string }

func parseNamed(arg string) (named, error) {
	kind, name, ok := strings.Cut(arg, "/")
	if !ok || kind == "" || name == "" || strings.Contains(name, "/") {
		return named{}, fmt.Errorf("%q is not KIND/NAME, such as pod/web-0 or deployment.apps/web", arg)
	}
	return named{kind, name}, nil
}

// is says whether an object of a file is meant. Files do not tell what kubectl would
// call a kind in short.
func (n named) is(object *lineage.Object) bool {
	kind, group, grouped := strings.Cut(strings.ToLower(n.kind), ".")
	own := strings.ToLower(object.Kind)
	plural := kind == own+"s" || kind == own+"es" || strings.HasSuffix(own, "y") && kind == strings.TrimSuffix(own, "y")+"ies"
	return object.Name == n.name && (kind == own || plural) && (!grouped || group == object.Group)
}

func (n named) String() string { return n.kind + "/" + n.name }
