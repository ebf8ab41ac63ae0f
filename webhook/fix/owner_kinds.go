package fix

import (
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"
)

// WithOtherOwnerKinds follows AddOwnerKinds in the rejection of a class on an unreadable kind.
const WithOtherOwnerKinds = "with any other kinds through which its operator creates Pods"

// RemoveUnreadableClass is the alternative to AddOwnerKinds in that rejection.
var RemoveUnreadableClass = Fix{Kind: Correct, Actor: User, Text: "remove the annotation affinity.cozystack.io/class"}.If("if this kind owns no Pods")

// AddOwnerKinds returns the fix that lets the server read the resources as owners. The message of the chart's
// readable-owner.yaml has the same words. The endings follow after commas.
func AddOwnerKinds(resources []schema.GroupResource, endings ...string) Fix {
	entries := make([]string, len(resources))
	for i, r := range resources {
		entries[i] = fmt.Sprintf("{group: %s, resources: [%s]}", r.Group, r.Resource)
	}
	edit := "add " + strings.Join(entries, " and ") + " to the chart value extraOwnerKinds"
	return Fix{Kind: Correct, Actor: Admin, Text: join(", ", edit, join(", ", endings...))}
}
