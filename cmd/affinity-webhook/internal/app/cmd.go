// Package app defines the affinity-webhook command: it parses the flags, connects the server's
// components and runs them.
package app

import (
	"runtime/debug"

	"github.com/spf13/cobra"
)

const longHelp = `affinity-webhook is the server of affinityclass. It adds the node constraints
of each new Pod's AffinityClass, and checks that the Pod can run only on nodes
that it may use. The Helm chart sets most of these flags.

Environment variables:
  KUBECONFIG    kubeconfig file. If unset, the server uses its in-cluster
                configuration, or else ~/.kube/config.
  MEMORY_LIMIT  the container's memory limit in bytes. The server sets the Go
                runtime's soft limit to 90% of it, and GOGC to 300 unless GOGC is
                set. Ignored if GOMEMLIMIT is set.`

// NewCommand returns the affinity-webhook command.
func NewCommand() *cobra.Command {
	o := &options{}
	cmd := &cobra.Command{
		Use:           "affinity-webhook",
		Short:         "Admission server that keeps Pods on the nodes of their AffinityClass",
		Long:          longHelp,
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
