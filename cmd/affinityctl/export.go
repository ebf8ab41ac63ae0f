package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

func newExport() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "export",
		Short: "Write policies by which others can hold Pods to their classes",
		Long: `Write the part of what the admission server decides that something simpler can hold,
for where the server does not run or is away.`,
	}
	cmd.AddCommand(newExportVAP())
	return cmd
}

type vapOptions struct {
	source
	everywhere bool
	server     string
}

func newExportVAP() *cobra.Command {
	o := &vapOptions{source: newSource()}
	cmd := &cobra.Command{
		Use:   "vap",
		Short: "Write a ValidatingAdmissionPolicy that lets in only what keeps every class in use",
		Long: `Write a ValidatingAdmissionPolicy, with its parameter and bindings, that holds Pods to
their AffinityClasses without a webhook. It cannot tell which application a Pod is of. So it
lets in a Pod whose nodeSelector keeps the classes of all releases that deploy into its
namespace, and what a tenant may use; the admission server would let that Pod in, too, as far
as its owners can be read. Other Pods are refused, as the mode of the namespace says,
although the server might let them in.

A namespace whose applications have no such nodeSelector in common, as one with releases in
two datacenters, is named in a comment and not bound. That of a restricted tenant is bound all the
same, to any of the tenant's classes; where no nodeSelector keeps one, every Pod is refused.

It is written of what there is now, and holds as long as releases, Tenants and modes stay. The
chart's value failStatic installs the same policy, kept current, for the time in which no
server answers.

It reads with your own rights, and needs those to list HelmReleases of all namespaces.
Nothing is written to the cluster. Once applied it takes the place of the one before, also
for the namespaces that it does not name.

Exit codes: 0 the policy was written, 1 it was, and a release may name a class in what could
not be read, or the server holds a namespace to more, 2 the question was bad, 4 the cluster
could not be read.`,
		Example: `  # the namespace of the kubeconfig's context
  affinityctl export vap

  # every governed namespace
  affinityctl export vap -A | kubectl apply --server-side -f -`,
		Args: byFlag(namespaceByFlag),
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	f := cmd.Flags()
	f.BoolVarP(&o.everywhere, "all-namespaces", "A", false, "all governed namespaces")
	f.StringVar(&o.server, "server-namespace", "affinity-system", "namespace of the parameter: one that tenants cannot write in")
	o.rules.AddFlags(f)
	o.kubeFlags.bind(cmd, "namespace of the Pods; the context's when left out")
	return cmd
}

func (o *vapOptions) run(cmd *cobra.Command) error {
	cluster, err := o.connect()
	if err != nil {
		return err
	}
	only, err := cluster.in(cmd.Context(), o.everywhere)
	if err != nil {
		return err
	}
	read, err := o.policies(cmd.Context(), cluster, "", state.HelmRelease)
	if err != nil {
		return err
	}
	reads, err := cluster.lineage(read.Releases())
	if err != nil {
		return err
	}
	mode := func(namespace string) policy.Mode {
		governed, _ := read.Policy().Namespace(namespace)
		return governed.Mode
	}
	var governed []string
	for name, labels := range read.Policy().Governed() {
		if labels.Mode != "" && (only == "" || name == only) {
			governed = append(governed, name)
		}
	}
	reviewer := review.New(func(namespace string) review.Reads { return reads.Begin(namespace) }, state.Fixed{State: read}, review.Options{})
	err = writeVAP(cmd.OutOrStdout(), o.server, reviewer.Static(cmd.Context(), governed, read.Releases().All()), mode)
	if missing := read.Unread("", audit.ConfigMap); err == nil && missing != nil { // one release must not keep all from having a policy
		return exit{code: exitNo, err: fmt.Errorf("the policy lacks the class that a release may name in what could not be read: %w", missing)}
	}
	if differs := stricterIn(read, only); err == nil && differs != nil {
		return exit{code: exitNo, err: differs}
	}
	return err
}
