package fix

import (
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"
)

// The phrases that follow AddOwnerKinds in the rejection of a class on an unreadable kind.
const (
	WithOtherOwnerKinds   = "with any other kinds through which its operator creates Pods"
	RemoveUnreadableClass = "if this kind owns no Pods, remove the annotation affinity.cozystack.io/class"
)

// AddOwnerKinds returns the fix that lets the server read the resources as owners. The message of the chart's
// readable-owner.yaml has the same words.
func AddOwnerKinds(resources ...schema.GroupResource) Fix {
	entries := make([]string, len(resources))
	for i, r := range resources {
		entries[i] = fmt.Sprintf("{group: %s, resources: [%s]}", r.Group, r.Resource)
	}
	return Fix{Kind: Correct, Actor: Admin, Text: "add " + strings.Join(entries, " and ") + " to the chart value extraOwnerKinds"}
}
