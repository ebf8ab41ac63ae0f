package cmdutil

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// This file groups the flags in the help text of a command.

// SplitFlags separates a command's own flags from kubectl's connection flags.
func SplitFlags(cmd *cobra.Command) (own, kubectl *pflag.FlagSet) {
	own, kubectl = pflag.NewFlagSet("", pflag.ContinueOnError), pflag.NewFlagSet("", pflag.ContinueOnError)
	cmd.NonInheritedFlags().VisitAll(func(flag *pflag.Flag) {
		if _, isConnection := flag.Annotations[ConnectionAnnotation]; isConnection {
			kubectl.AddFlag(flag)
		} else {
			own.AddFlag(flag)
		}
	})
	return own, kubectl
}

// printUsage prints cobra's usage text, with the connection flags in a section of their own.
func printUsage(cmd *cobra.Command) error {
	own, kubectl := SplitFlags(cmd)
	width := output.Width(cmd.OutOrStderr())
	var b strings.Builder
	fmt.Fprintf(&b, "Usage:\n  %s\n", cmd.UseLine())
	if cmd.HasExample() {
		fmt.Fprintf(&b, "\nExamples:\n%s\n", cmd.Example)
	}
	fmt.Fprintf(&b, "\nFlags:\n%s", own.FlagUsagesWrapped(width))
	if kubectl.HasFlags() {
		fmt.Fprintf(&b, "\nConnection flags (the same as in kubectl):\n%s", kubectl.FlagUsagesWrapped(width))
	}
	_, err := fmt.Fprint(cmd.OutOrStderr(), b.String())
	return err
}
