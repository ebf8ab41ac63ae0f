package cmdutil

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// RequireArgs refuses to go on without the arguments that a verb is about, and says what they are.
func RequireArgs(what string, rest cobra.PositionalArgs) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return fmt.Errorf("specify %s: %s", what, strings.TrimSuffix(cmd.UseLine(), " [flags]"))
		}
		return rest(cmd, args)
	}
}

// RejectArgs refuses arguments of a verb that takes by a flag what it is about. ARG in the advice
// stands for the argument.
func RejectArgs(advice string) cobra.PositionalArgs {
	return func(_ *cobra.Command, args []string) error {
		if len(args) > 0 {
			return fmt.Errorf("unexpected argument %q: %s", args[0], strings.ReplaceAll(advice, "ARG", args[0]))
		}
		return nil
	}
}

// Advice for RejectArgs.
const (
	UseFileFlag      = "specify files with -f"
	UseNamespaceFlag = "to select a namespace, use -n ARG"
)

// ObjectArg is the object that arguments name, as KIND/NAME or KIND NAME; "" for none.
func ObjectArg(args []string) (string, error) {
	switch {
	case len(args) == 0:
		return "", nil
	case len(args) == 1:
		return args[0], nil
	case len(args) == 2 && !strings.Contains(args[0]+args[1], "/"):
		return args[0] + "/" + args[1], nil
	default:
		return "", fmt.Errorf("%q: specify one object, as KIND/NAME or KIND NAME", strings.Join(args, " "))
	}
}

// NameArg returns the first argument without its optional "KIND/" prefix, or "" if there is none.
func NameArg(args []string, kinds ...string) string {
	if len(args) == 0 {
		return ""
	}
	return source.TrimKind(args[0], kinds...)
}

// RunWithObject runs a verb that is about one object.
func RunWithObject(run func(*cobra.Command, source.ObjectRef) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		object, err := ObjectArg(args)
		if err == nil && object == "" {
			err = errors.New("specify an object as KIND/NAME, such as pod/web-0 or deployment.apps/web")
		}
		if err != nil {
			return err
		}
		asked, err := source.ParseObjectRef(object)
		if err != nil {
			return err
		}
		return run(cmd, asked)
	}
}
