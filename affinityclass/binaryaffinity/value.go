package binaryaffinity

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"
)

// This file defines the parsed value of the binary affinity annotation, with which a Pod requires
// or prefers a node with, or without, Pods that have certain tags.

// Annotation holds the Pod's binary affinity rules, as JSON. See docs/guides/binary-affinity.md.
//
// Type: annotation. On: Pod. Set by: user.
//
//reference:table pod-keys
const Annotation = "affinity.cozystack.io/binary"

// Word is one of the four keywords of a value.
type Word string

// The keywords, as they are spelled in the annotation.
const (
	RequireWith    Word = "require_with_tag"
	RequireWithout Word = "require_without_tag"
	PreferWith     Word = "prefer_with_tag"
	PreferWithout  Word = "prefer_without_tag"
)

// Words returns the four keywords in the order in which they are printed and evaluated.
func Words() []Word {
	return []Word{RequireWith, RequireWithout, PreferWith, PreferWithout}
}

// Value lists the tags that a Pod requires or prefers among its neighbours. Parse returns lists
// that are sorted, free of duplicates and nil when empty, so equal values are deeply equal. The
// zero Value has no effect.
type Value struct {
	RequireWith, RequireWithout, PreferWith, PreferWithout []string
}

// Tags returns the tags listed under a keyword.
func (v Value) Tags(word Word) []string {
	if list := v.list(word); list != nil {
		return *list
	}
	return nil
}

// list returns the field for a keyword, or nil if it is not one.
func (v *Value) list(word Word) *[]string {
	switch word {
	case RequireWith:
		return &v.RequireWith
	case RequireWithout:
		return &v.RequireWithout
	case PreferWith:
		return &v.PreferWith
	case PreferWithout:
		return &v.PreferWithout
	}
	return nil
}

// Requires reports whether the value can rule out a node.
func (v Value) Requires() bool { return len(v.RequireWith)+len(v.RequireWithout) > 0 }

// Prefers reports whether the value affects the ranking of nodes.
func (v Value) Prefers() bool { return len(v.PreferWith)+len(v.PreferWithout) > 0 }

// Empty reports whether the value lists no tags.
func (v Value) Empty() bool { return !v.Requires() && !v.Prefers() }

// String returns the canonical form: JSON without spaces, with keywords in order, tags sorted and
// empty lists omitted. Parse turns it back into the same value. Valid tags need no JSON escaping.
func (v Value) String() string {
	var members []string
	for _, word := range Words() {
		if tags := v.Tags(word); len(tags) > 0 {
			members = append(members, `"`+string(word)+`":["`+strings.Join(tags, `","`)+`"]`)
		}
	}
	return "{" + strings.Join(members, ",") + "}"
}

// normalize returns v with sorted lists that have no duplicates, and nil for an empty list. It reuses the lists of
// v, so the caller must use only the result.
func (v Value) normalize() Value {
	for _, word := range Words() {
		list := v.list(word)
		slices.Sort(*list)
		*list = slices.Compact(*list)
		if len(*list) == 0 {
			*list = nil
		}
	}
	return v
}

// TagPrefix gives the Pod a tag for binary affinity. The label's value is ignored.
//
// The tag follows this prefix in the key of a label.
//
// Type: label. On: Pod. Set by: user.
//
//reference:table pod-keys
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
