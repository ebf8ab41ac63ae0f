package cmdutil

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// This file applies the conventions that all commands share, so that a command need not repeat them.

// ApplyConventions adds the shared behaviour to cmd and its subcommands. It adds -A where there is -n,
// and makes the values of enum flags case-insensitive. Before a command runs, it then checks that the product is
// installed, takes defaults from the server's settings, and applies -A, in that order.
func ApplyConventions(cmd *cobra.Command) {
	for _, sub := range cmd.Commands() {
		ApplyConventions(sub)
	}

	cmd.Flags().VisitAll(func(flag *pflag.Flag) {
		if values := enumValues(flag); len(values) > 0 {
			flag.Value = caseInsensitive{flag.Value, values}
		}
	})

	f := FlagsOf(cmd)
	if f == nil {
		return
	}

	// These steps run in reverse order; see runBefore.
	f.addNamespaceConventions(cmd)
	runBefore(cmd, func([]string) error { return f.loadSettings(cmd) })
	runBefore(cmd, func([]string) error { return f.checkInstalled(cmd) })
}

// checkInstalled warns if cmd reads a cluster that lacks the CRDs. The command still runs, because
// previews and drains work without them.
func (f *Flags) checkInstalled(cmd *cobra.Command) error {
	if !f.connectsAsUser() {
		return nil
	}

	missing, err := f.SourceFor(cmd).LacksCRDs(cmd.Context())
	if missing && cmd.Name() != "status" { // status has this fact in its own report
		output.Message(f.Stderr, "warning: affinityclass is not installed: the cluster has no AffinityClass CRD, so nothing is enforced; to check the prerequisites, run: affinityctl status")
	}
	// LacksCRDs fails only on a timeout, so check separately whether the command was interrupted.
	return cmp.Or(err, cmd.Context().Err())
}

// addNamespaceConventions adds -A to a command that has -n and has not added -A itself.
func (f *Flags) addNamespaceConventions(cmd *cobra.Command) {
	// A command hides -n if it has no use for a namespace, as version does.
	if cmd.Flags().Lookup("namespace").Hidden || cmd.Flags().Lookup(allNamespacesFlag) != nil {
		return
	}
	// The usage line shows whether the command takes an object. If it does not, -A is accepted but has no effect.
	if !strings.Contains(cmd.Use, "KIND/NAME") {
		cmd.Flags().BoolP(allNamespacesFlag, "A", false, "no effect: the command always covers all namespaces")
		return
	}
	f.AddObjectSearchFlag(cmd, func(args []string) (source.ObjectRef, bool) {
		object, _ := ObjectArg(args) // the command reports invalid arguments
		ref, err := source.ParseObjectRef(object)
		return ref, err == nil
	})
}

const allNamespacesFlag = "all-namespaces"

// FlagsOf returns the shared flags of cmd, or nil if it has no connection flags.
// It finds them through the value of --namespace, which points back to its Flags.
func FlagsOf(cmd *cobra.Command) *Flags {
	if flag := cmd.Flags().Lookup("namespace"); flag != nil {
		if value, ok := flag.Value.(NamespaceFlag); ok {
			return value.Flags
		}
	}
	return nil
}

// AddAllNamespacesFlag adds -A to a command that reads all namespaces unless -n is set. As in
// kubectl, -A overrides -n.
func (f *Flags) AddAllNamespacesFlag(cmd *cobra.Command) {
	all := cmd.Flags().BoolP(allNamespacesFlag, "A", false, "read all namespaces, even if -n is set")
	runBefore(cmd, func([]string) error {
		if *all {
			*f.Namespace = ""
		}
		return nil
	})
}

// runBefore makes cmd call prepare with its arguments before it runs. It wraps cmd.RunE, so the function that is
// added last runs first.
func runBefore(cmd *cobra.Command, prepare func(args []string) error) {
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := prepare(args); err != nil {
			return err
		}
		return run(cmd, args)
	}
}

// AddObjectSearchFlag adds -A to a command whose arguments may name an object. If objectOf finds one
// in the arguments, -A selects the namespace that has it. Otherwise -A overrides -n.
func (f *Flags) AddObjectSearchFlag(cmd *cobra.Command, objectOf func(args []string) (source.ObjectRef, bool)) {
	all := cmd.Flags().BoolP(allNamespacesFlag, "A", false, "look in all namespaces; a named object must exist in only one")
	runBefore(cmd, func(args []string) error {
		if !*all {
			return nil
		}

		if ref, named := objectOf(args); named {
			namespace, err := f.SourceFor(cmd).FindNamespace(cmd.Context(), ref)
			*f.Namespace = namespace
			return err
		}
		if !cmd.Flags().Changed("filename") { // for the objects in files, -n is a default and not a filter
			*f.Namespace = ""
		}
		return nil
	})
}
