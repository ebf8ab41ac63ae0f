package classref

import (
	"context"
	"fmt"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage/typo"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/message"
	"github.com/cozystack/affinityclass/webhook/internal/sources"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// Usable returns the classes that a workload with this namespace policy can start to use, as far as their selectors show.
// The default comes first.
func Usable(nsPolicy *policy.NamespacePolicy, policies *policy.Snapshot) []*affinityclass.Class {
	names := nsPolicy.Allowed
	if !nsPolicy.Restricted {
		names = policies.Names()
	}

	return slices.DeleteFunc(policies.ExistingClasses(DefaultFirst(names, nsPolicy)), func(class *affinityclass.Class) bool {
		return class.Terminating() || !Works(class, nsPolicy, policies, nil, nil)
	})
}

// DefaultFirst returns the names of classes with the default at the front, because that is the admin's choice.
func DefaultFirst(names []string, nsPolicy *policy.NamespacePolicy) []string {
	if at := slices.Index(names, nsPolicy.Default); at > 0 {
		return slices.Concat(names[at:at+1], names[:at], names[at+1:])
	}
	return names
}

// Nearest returns the usable class that a misspelled name stands for, or nil. The name of another class
// is not misspelled, and neither is a name in the list of allowed classes: its class is missing.
func Nearest(name string, nsPolicy *policy.NamespacePolicy, policies *policy.Snapshot) *affinityclass.Class {
	inAllowList := nsPolicy.Restricted && nsPolicy.Allows(name)
	if name == "" || inAllowList || slices.Contains(policies.Names(), name) {
		return nil
	}

	var names []string
	for _, class := range Usable(nsPolicy, policies) {
		names = append(names, class.Name())
	}
	truncated := message.Quoted(name)                               // Quoted only limits the length of user input
	class, _ := policies.Class(typo.NearestClass(truncated, names)) // nil if no name is near
	return class
}

// useClass returns the fix for a misspelled class in the field that the problem names.
func useClass(class *affinityclass.Class) fix.Fix {
	return fix.Fix{Kind: fix.Correct, Actor: fix.User, Text: fmt.Sprintf("use class %q", class.Name())}
}

// Suggest puts the nearest usable class first among the fixes of a denial for a missing class. It
// uses the cached policy, because a live one has only the named classes. It edits d in place, and keeps only the
// first of its earlier fixes. d may be nil.
func Suggest(ctx context.Context, from sources.Policies, namespace string, d *verdict.Denial) *verdict.Denial {
	if d == nil || d.Missing == "" {
		return d
	}

	policies, err := from.Current(ctx, namespace)
	if err != nil {
		return d // the suggestion is optional
	}
	if nearest := Nearest(d.Missing, policies.NamespacePolicy(namespace), policies); nearest != nil {
		createClass := d.Fixes[0] // a denial for a missing class always starts with this fix
		d.Fixes = []fix.Fix{useClass(nearest), createClass}
	}
	return d
}
