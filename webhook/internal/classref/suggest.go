package classref

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/suggest"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/lookup"
	"github.com/cozystack/affinityclass/webhook/internal/message"
	"github.com/cozystack/affinityclass/webhook/internal/sources"
	"github.com/cozystack/affinityclass/webhook/internal/verdict"
)

// Usable returns the classes that a workload with this tenancy can start to use, as far as their selectors show.
func Usable(tenancy *policy.Tenancy, policies *policy.Snapshot) []*affinityclass.Class {
	names := tenancy.Allowed
	if !tenancy.Restricted {
		names = policies.Names()
	}
	return slices.DeleteFunc(lookup.ExistingClasses(policies, names), func(class *affinityclass.Class) bool {
		return class.Terminating() || !Works(class, tenancy, policies, nil, nil)
	})
}

// Nearest returns the usable class that a misspelled name stands for, or nil. The name of another class
// is not misspelled, and neither is a name in the allow-list: its class is missing.
func Nearest(name string, tenancy *policy.Tenancy, policies *policy.Snapshot) *affinityclass.Class {
	inAllowList := tenancy.Restricted && tenancy.Allows(name)
	if name == "" || inAllowList || slices.Contains(policies.Names(), name) {
		return nil
	}

	var names []string
	for _, class := range Usable(tenancy, policies) {
		names = append(names, class.Name())
	}
	truncated := message.Quoted(name)                         // Quoted only limits the length of user input
	class, _ := policies.Class(NearestName(truncated, names)) // nil if no name is near
	return class
}

// NearestName returns the candidate that a misspelled name stands for. It returns "" unless there is
// exactly one, because a wrong guess would move Pods to other nodes.
func NearestName(name string, candidates []string) string {
	near := slices.DeleteFunc(slices.Clone(candidates), func(candidate string) bool { return !isMisspelling(name, candidate) })
	if len(near) != 1 {
		return ""
	}
	return near[0]
}

// isMisspelling reports whether name differs from a class's name by case, one edit or two swapped letters.
func isMisspelling(name, class string) bool {
	if name == class || len(name) < 2 {
		return false
	}
	name = strings.ToLower(name)

	// Names of a series, such as dc1 and dc2 or zone-a and zone-b, stand for different nodes.
	digits := func(text string) string {
		return strings.Join(strings.FieldsFunc(text, func(r rune) bool { return !unicode.IsDigit(r) }), "")
	}
	onlyLastDiffers := len(name) == len(class) && name != class && name[:len(name)-1] == class[:len(class)-1]
	if onlyLastDiffers || digits(name) != digits(class) {
		return false
	}

	for i := 1; i < len(name); i++ {
		swapped := name[:i-1] + name[i:i+1] + name[i-1:i] + name[i+1:]
		if swapped == class {
			return true
		}
	}
	const maxEdits = 1
	return suggest.Closest(name, []string{class}, maxEdits) != ""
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
	if nearest := Nearest(d.Missing, policies.Tenancy(namespace), policies); nearest != nil {
		createClass := d.Fixes[0] // a denial for a missing class always starts with this fix
		d.Fixes = []fix.Fix{useClass(nearest), createClass}
	}
	return d
}
