package ui

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/denials"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/workloads"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// This file builds the links to other pages. A function for an object returns "" if the link would lead to an error.

// selectedNamespace returns the namespace that every link keeps. It ignores a namespace in the path, because opening a
// workload would otherwise narrow all other views to its namespace. The exception is a user who always needs one.
func (req *viewRequest) selectedNamespace() string {
	if req.access.Limited {
		return req.namespace()
	}
	return req.field("namespace")
}

// linkTo returns the URL of a page, with the selected namespace.
func (req *viewRequest) linkTo(parts ...string) string {
	return withNamespace(path(parts...), req.selectedNamespace())
}

// hasNamespace reports whether a namespace may exist. A Tenant can exist without its namespace, and a snapshot can lack one.
func (req *viewRequest) hasNamespace(name string) bool {
	return name != "" && (len(req.access.Namespaces) == 0 || slices.Contains(req.access.Namespaces, name))
}

// namespacePath returns the overview of a namespace.
func (req *viewRequest) namespacePath(name string) string {
	if !req.hasNamespace(name) {
		return ""
	}
	return withNamespace("/", name)
}

// workloadPath returns the page of a workload. The path has only what identifies the object, so it is the same for
// every user, and stays valid if a HelmRelease adopts the workload.
func (req *viewRequest) workloadPath(o inventory.Object) string {
	if !req.hasNamespace(o.Namespace) || strings.Contains(o.Kind+o.Name, "/") { // only an edited snapshot has such a name
		return ""
	}
	kind := strings.TrimSuffix(strings.ToLower(o.Kind)+"."+inventory.KeyOf(o).Group, ".")
	return withNamespace(path("applications", o.Namespace, kind, o.Name), req.field("namespace"))
}

// recordPath returns the page of a scanned workload.
func (req *viewRequest) recordPath(record *scan.WorkloadRecord) string {
	if len(record.Results) == 0 { // it has neither Pods nor a template
		return ""
	}
	return req.workloadPath(record.Readable())
}

// releasePath returns the page of a HelmRelease. An empty name selects the workloads of the namespace that have none.
func (req *viewRequest) releasePath(namespace, name string) string {
	if !req.hasNamespace(namespace) {
		return ""
	}
	return withNamespace(path("applications", namespace, cmp.Or(name, workloads.NoRelease)), req.field("namespace"))
}

// denialPath returns the page of the workload or the release of a denial.
func (req *viewRequest) denialPath(d *denials.Denial) string {
	switch {
	case d.ReleaseExists:
		return req.releasePath(d.Namespace, d.Release)
	case d.Workload != nil:
		return req.recordPath(d.Workload)
	}
	return ""
}

// classPath returns the page of a class. A workload or a namespace can name one that does not exist.
func (req *viewRequest) classPath(name string) string {
	if req.access.Classes != nil && !slices.Contains(req.access.Classes, name) {
		return ""
	}
	return req.linkTo("classes", name)
}

// nodePath returns the page of a Pod's node, which needs cluster-wide permissions.
func (req *viewRequest) nodePath(pod workloads.Part) string {
	if req.access.Limited || !pod.HasNode {
		return ""
	}
	return req.linkTo("nodes", pod.Node)
}
