// Package app defines the affinity-webhook command: it parses the flags, connects the server's
// components and runs them.
package app

import (
	"runtime/debug"

	"github.com/spf13/cobra"
)

// NewCommand returns the affinity-webhook command.
func NewCommand() *cobra.Command {
	o := &options{}
	cmd := &cobra.Command{
		Use:           "affinity-webhook",
		Short:         "Check that every Pod of an application keeps the application's AffinityClass",
		Version:       version(),
		Args:          cobra.NoArgs,
		SilenceUsage:  true,
		SilenceErrors: true,
		RunE:          func(cmd *cobra.Command, _ []string) error { return run(cmd.Context(), o) },
	}
	o.addFlags(cmd.Flags())
	return cmd
}

// version returns the module version that the Go toolchain recorded in the binary.
func version() string {
	if info, ok := debug.ReadBuildInfo(); ok {
		return info.Main.Version
	}
	return "unknown"
}
