package cmdutil

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// This file groups the flags in the help text of a command.

// SplitFlags separates a command's own flags from those that override the server's settings, and from
// kubectl's connection flags.
func SplitFlags(cmd *cobra.Command) (own, overrides, kubectl *pflag.FlagSet) {
	newSet := func() *pflag.FlagSet { return pflag.NewFlagSet("", pflag.ContinueOnError) }
	own, overrides, kubectl = newSet(), newSet(), newSet()
	cmd.NonInheritedFlags().VisitAll(func(flag *pflag.Flag) {
		_, isConnection := flag.Annotations[ConnectionAnnotation]
		_, isOverride := flag.Annotations[OverrideAnnotation]
		switch {
		case isConnection:
			kubectl.AddFlag(flag)
		case isOverride:
			overrides.AddFlag(flag)
		default:
			own.AddFlag(flag)
		}
	})
	return own, overrides, kubectl
}

// printUsage prints cobra's usage text, with the shared flags in sections of their own.
func printUsage(cmd *cobra.Command) error {
	own, overrides, kubectl := SplitFlags(cmd)
	width := output.Width(cmd.OutOrStderr())
	var b strings.Builder
	fmt.Fprintf(&b, "Usage:\n  %s\n", cmd.UseLine())
	if cmd.HasExample() {
		fmt.Fprintf(&b, "\nExamples:\n%s\n", cmd.Example)
	}
	fmt.Fprintf(&b, "\nFlags:\n%s", own.FlagUsagesWrapped(width))
	if overrides.HasFlags() {
		fmt.Fprintf(&b, "\nServer settings (read from the cluster; set them for files, or to override):\n%s", overrides.FlagUsagesWrapped(width))
	}
	if kubectl.HasFlags() {
		fmt.Fprintf(&b, "\nConnection flags (the same as in kubectl):\n%s", kubectl.FlagUsagesWrapped(width))
	}
	_, err := fmt.Fprint(cmd.OutOrStderr(), b.String())
	return err
}
