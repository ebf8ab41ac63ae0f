package ui

import (
	"slices"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/workloads"
)

// This file decides which objects get a link. Each function returns "" if the link would lead to an error.

// classPath returns the page of a class. A workload or a namespace can name one that does not exist.
func (req *viewRequest) classPath(name string) string {
	switch {
	case req.access.Classes != nil && !slices.Contains(req.access.Classes, name):
		return ""
	case req.access.Limited:
		return withNamespace(path("classes", name), req.namespace())
	}
	return path("classes", name)
}

// namespacePath returns the overview of a namespace. A Tenant can exist without its namespace, and a snapshot can lack one.
func (req *viewRequest) namespacePath(name string) string {
	if len(req.access.Namespaces) > 0 && !slices.Contains(req.access.Namespaces, name) {
		return ""
	}
	return withNamespace("/", name)
}

// nodePath returns the page of a Pod's node, which needs cluster-wide permissions.
func (req *viewRequest) nodePath(pod workloads.Part) string {
	if req.access.Limited || !pod.HasNode {
		return ""
	}
	return path("nodes", pod.Node)
}
