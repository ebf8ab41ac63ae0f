package binaryaffinity

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"
)

// TagPrefix is the prefix of the label keys that give a Pod its tags. The label's value is ignored.
const TagPrefix = "tag.affinity.cozystack.io/"

// TagsOf returns the sorted tags in a Pod's labels. It returns nil without allocating if there are
// none.
func TagsOf(labels map[string]string) []string {
	var tags []string
	for key := range labels {
		if tag, found := strings.CutPrefix(key, TagPrefix); found {
			tags = append(tags, tag)
		}
	}
	slices.Sort(tags)
	return tags
}

// validateTag returns the reasons why tag cannot be the name part of a label key.
func validateTag(tag string) []string {
	if tag == "" {
		return []string{"it is empty"}
	}
	if strings.Contains(tag, "/") {
		return []string{"it has a slash"}
	}
	return validation.IsQualifiedName(TagPrefix + tag)
}
