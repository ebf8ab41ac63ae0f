package v1alpha1

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"
)

// Root is the namespace of the root tenant, and RootName is the name of that tenant.
const (
	Root     = prefix + RootName
	RootName = "root"

	prefix = "tenant-"
)

// Namespace returns the namespace owned by the Tenant with the given name in namespace
// parent. Tenant web in tenant-acme owns tenant-acme-web. Tenant acme in tenant-root
// owns tenant-acme, and Tenant root in tenant-root owns tenant-root itself. It returns
// false if the name is invalid, the result is too long, or parent is not a tenant
// namespace.
func Namespace(parent, name string) (string, bool) {
	if !isValidName(name) || Path(parent) == nil {
		return "", false
	}

	owned := parent + "-" + name
	if parent == Root {
		owned = prefix + name
	}
	if len(owned) > validation.DNS1123LabelMaxLength {
		return "", false
	}
	return owned, true
}

// Path returns the tenant namespaces from Root down to namespace, inclusive. It
// returns nil for a namespace that no Tenant can own. One example is tenant-root-web,
// because the root's children do not include its name.
func Path(namespace string) []string {
	if namespace == Root {
		return []string{Root}
	}

	rest, ok := strings.CutPrefix(namespace, prefix)
	if !ok || len(namespace) > validation.DNS1123LabelMaxLength {
		return nil
	}
	names := strings.Split(rest, "-")
	if names[0] == RootName || slices.ContainsFunc(names, isInvalidName) {
		return nil
	}

	path := []string{Root}
	current := strings.TrimSuffix(prefix, "-")
	for _, name := range names {
		current += "-" + name
		path = append(path, current)
	}
	return path
}

// Top returns the namespace of the top-level tenant, a child of the root, that
// namespace belongs to. Per-tenant limits use it as their key, because a tenant can
// create any number of subtenants. Any other namespace is returned unchanged.
func Top(namespace string) string {
	if path := Path(namespace); len(path) > 1 {
		return path[1]
	}
	return namespace
}

func isInvalidName(name string) bool { return !isValidName(name) }

// isValidName reports whether name is a valid Tenant name. Dashes are not allowed,
// because two Tenants could then map to the same namespace.
func isValidName(name string) bool {
	return len(validation.IsDNS1123Label(name)) == 0 && !strings.Contains(name, "-")
}
