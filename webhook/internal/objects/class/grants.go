package class

import (
	"context"
	"fmt"
	"slices"

	"github.com/cozystack/affinityclass/webhook/internal/message"
)

// warnIfNamespaceIsMissing warns about the namespaces that an exclusive class lists and that do not exist. The
// grant goes by name, so anyone who creates such a namespace gets the nodes.
func (r *Reviewer) warnIfNamespaceIsMissing(ctx context.Context, class *AffinityClass) []string {
	exclusive := class.Spec.Exclusive
	if exclusive == nil || len(exclusive.Namespaces) == 0 || r.Namespaces == nil {
		return nil
	}
	existing, err := r.Namespaces(ctx)
	if err != nil {
		return []string{fmt.Sprintf("AffinityClass %s: could not check that the namespaces in spec.exclusive.namespaces exist; run: affinityctl status", class.Name)}
	}

	exists := func(name string) bool { return slices.Contains(existing, name) }
	missing := slices.DeleteFunc(slices.Clone(exclusive.Namespaces), exists)
	if len(missing) == 0 {
		return nil
	}
	return []string{message.Clip(fmt.Sprintf(
		"AffinityClass %s: spec.exclusive.namespaces lists a namespace that does not exist, and anyone who creates it can use the reserved nodes; create or remove: %s",
		class.Name, joinNames(missing)))}
}
