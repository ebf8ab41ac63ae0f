package cmdutil

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// RequireArgs returns a validator that fails without arguments and otherwise calls next. expected
// describes the arguments in the error.
func RequireArgs(expected string, next cobra.PositionalArgs) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return fmt.Errorf("specify %s: %s", expected, strings.TrimSuffix(cmd.UseLine(), " [flags]"))
		}
		return next(cmd, args)
	}
}

// RejectArgs returns a validator for a command that takes no arguments. The error includes advice,
// with ARG replaced by the first argument.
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

// ObjectArg converts the arguments KIND/NAME or KIND NAME to "KIND/NAME". It returns "" if there are
// no arguments.
func ObjectArg(args []string) (string, error) {
	switch {
	case len(args) == 0:
		return "", nil
	case len(args) == 1:
		return args[0], nil
	case len(args) == 2 && !strings.Contains(args[0], "/") && !strings.Contains(args[1], "/"):
		return args[0] + "/" + args[1], nil
	default:
		return "", fmt.Errorf("%q: specify one object, as KIND/NAME or KIND NAME", strings.Join(args, " "))
	}
}

// RunWithObject returns a cobra RunE function that parses one object argument and passes it to run.
func RunWithObject(run func(*cobra.Command, source.ObjectRef) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		object, err := ObjectArg(args)
		if err != nil {
			return err
		}
		if object == "" {
			return errors.New("specify an object as KIND/NAME, such as pod/web-0 or deployment.apps/web")
		}

		ref, err := source.ParseObjectRef(object)
		if err != nil {
			return err
		}
		return run(cmd, ref)
	}
}
