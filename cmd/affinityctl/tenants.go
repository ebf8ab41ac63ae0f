package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// tenantsOptions is empty: all Tenants are listed.
type tenantsOptions struct{}

// tenantsCommand holds the parsed flags.
type tenantsCommand struct {
	commonFlags
	tenantsOptions
}

func (o *tenantsCommand) run(cmd *cobra.Command) error {
	report, err := runTenants(cmd.Context(), o.sourceFor(cmd), o.tenantsOptions)
	if err != nil {
		return err
	}
	return o.tell(cmd, report, len(report.Notes) > 0)
}

func newTenants() *cobra.Command {
	o := &tenantsCommand{commonFlags: newFlags()}
	cmd := &cobra.Command{
		Use:   "tenants",
		Short: "Show Tenants with the AffinityClasses that each may use, and who decided so",
		Long: `Show the namespace of each Tenant with the AffinityClasses that are left to it by its own
list and those above it, the class that its applications get by default, and whose Tenants
these come from. Nothing is written.

Exit codes: 0 good, 1 the files lack part of the answer, 2 the question was bad, 4 the cluster
could not be read.`,
		Example: `  # the tree of a cluster
  affinityctl tenants

  # of a dump
  affinityctl tenants -f dump.yaml`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	o.bindFiles(cmd, "filename", "f", "file or directory to read instead of a cluster, - for standard input; may be repeated")
	o.rules.AddFlags(cmd.Flags())
	o.bind(cmd, "ignored: all Tenants are shown")
	return cmd
}

// runTenants lists the Tenants with the classes that each may use.
func runTenants(ctx context.Context, src *source, _ tenantsOptions) (*tenantList, error) {
	if err := feed.Once(src.files...); err != nil {
		return nil, err
	}
	tenantKind := cmp.Or(src.rules.Tenants, state.FromTenants).Kind().GroupKind()
	read, err := src.state(ctx, state.Options{Extent: state.PoliciesOnly, Tentative: true}, tenantKind, state.AffinityClass)
	if err != nil {
		return nil, err
	}
	found := &tenantList{Tenants: tenantItems(read.Policy())}
	for _, kind := range []schema.GroupKind{tenantKind, state.AffinityClass} {
		if missing := reasonOf(read, kind); errors.Is(missing, state.ErrNotInFiles) {
			found.Notes = append(found.Notes, "not known: "+missing.Error())
		}
	}
	if differs := stricterIn(read, ""); differs != nil {
		found.Notes = append(found.Notes, differs.Error())
	}
	return found, nil
}

// tenantList is the answer about all Tenants.
type tenantList struct {
	Tenants []tenantItem `json:"tenants"` // by namespace, so that each stands below the one above it
	Notes   []string     `json:"notes,omitempty"`
}

// tenantItem is one of the Tenants.
type tenantItem struct {
	Namespace   string   `json:"namespace"` // that it governs
	Name        string   `json:"name"`      // namespace/name of the object
	Depth       int      `json:"depth"`     // how many are above it
	Restricted  bool     `json:"restricted"`
	Allowed     []string `json:"allowed"`               // the effective list, of meaning where restricted
	AllowedFrom []string `json:"allowedFrom"`           // namespaces of the Tenants whose lists made it
	Default     string   `json:"default"`               // the effective one; empty for none
	DefaultFrom string   `json:"defaultFrom,omitempty"` // namespace of the Tenant that it comes from
	Missing     bool     `json:"missing"`               // a Tenant above it does not exist: nothing is allowed
	Fence       string   `json:"fence"`                 // what holds Pods there, in words
}

// tenantItems answers for every Tenant of a policy.
func tenantItems(policies *policy.Snapshot) []tenantItem {
	found := []tenantItem{}
	for _, namespace := range policies.TenantNamespaces() {
		tenancy := policies.Tenancy(namespace)
		own, _ := policies.TenantOf(namespace)
		t := tenantItem{Namespace: namespace, Name: own.Namespace + "/" + own.Name, Restricted: tenancy.Restricted,
			Allowed: append([]string{}, tenancy.Allowed...), AllowedFrom: []string{}, Default: tenancy.Default, Missing: tenancy.Missing}
		path := tenantv1.Path(namespace)
		t.Depth = max(0, len(path)-1)
		for _, above := range path {
			tenant, ok := policies.TenantOf(above)
			if ok && tenant.Allowed != nil {
				t.AllowedFrom = append(t.AllowedFrom, above)
			}
			if ok && tenant.Default != "" && tenant.Default == tenancy.Default {
				t.DefaultFrom = above // the nearest one counts, and comes last
			}
		}
		t.Fence = fenceText(tenancy)
		found = append(found, t)
	}
	slices.SortFunc(found, func(a, b tenantItem) int {
		return slices.Compare(tenantv1.Path(a.Namespace), tenantv1.Path(b.Namespace))
	})
	return found
}

// fenceText says where Pods may run that have no class.
func fenceText(t *policy.Tenancy) string {
	switch {
	case t.Missing:
		return "a Tenant on its path is lost, so no Pod may be created"
	case !t.Restricted:
		return "Pods without a class may run on any node"
	case len(t.Allowed) == 0:
		return "no class is left, so no Pod may be created"
	}
	return "every Pod has to stay on nodes of " + strings.Join(t.Allowed, " or ")
}

// Text is the tree for people.
func (l *tenantList) Text(width int) string {
	if len(l.Tenants) == 0 {
		return "No Tenants found.\n" + output.Notes(l.Notes, width)
	}
	rows := make([]output.Row, 0, len(l.Tenants))
	for _, t := range l.Tenants {
		allowed := "any"
		if t.Restricted {
			allowed = cmp.Or(strings.Join(t.Allowed, ","), "none")
		}
		byDefault := cmp.Or(t.Default, "-")
		if t.DefaultFrom != "" && t.DefaultFrom != t.Namespace {
			byDefault += fmt.Sprintf(" (of %s)", t.DefaultFrom)
		}
		rows = append(rows, output.Row{Cells: []string{strings.Repeat("  ", t.Depth) + t.Namespace, allowed, cmp.Or(strings.Join(t.AllowedFrom, ","), "-"), byDefault}})
	}
	return output.Table(width, []string{"NAMESPACE", "CLASSES", "DECIDED BY", "DEFAULT"}, rows) + output.Notes(l.Notes, width)
}
