package class

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/webhook/internal/message"
)

// warnIfNamespaceIsMissing warns about the namespaces that an exclusive class lists and that do not exist. The
// grant goes by name, so anyone who creates such a namespace gets the nodes. A prefix is meant for namespaces that
// do not exist yet.
func (r *Reviewer) warnIfNamespaceIsMissing(ctx context.Context, class *AffinityClass) []string {
	exclusive := class.Spec.Exclusive
	if exclusive == nil || len(exclusive.Namespaces) == 0 || r.Namespaces == nil {
		return nil
	}
	existing, err := r.Namespaces(ctx)
	if err != nil {
		return []string{fmt.Sprintf("AffinityClass %s: could not check that the namespaces in spec.exclusive.namespaces exist; run: affinityctl status", class.Name)}
	}

	isPrefixOrExists := func(entry string) bool { return strings.HasSuffix(entry, "*") || slices.Contains(existing, entry) }
	missing := slices.DeleteFunc(slices.Clone(exclusive.Namespaces), isPrefixOrExists)
	if len(missing) == 0 {
		return nil
	}
	return []string{message.Clip(fmt.Sprintf(
		"AffinityClass %s: spec.exclusive.namespaces lists a namespace that does not exist, and anyone who creates it can use the reserved nodes; create or remove: %s",
		class.Name, joinNames(missing)))}
}
