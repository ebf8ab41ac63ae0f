package main

import (
	"regexp"
	"slices"
	"strings"
)

// intendedFile lists the exported names that no release has yet, and that are meant as API.
const intendedFile = "test/quick/compat/intended-api.txt"

// declaredName matches a line of the go-api surface that declares a name in a public package, or a
// method of such a type.
var declaredName = regexp.MustCompile(`^(?:const|var|type|func) (?:\(\*?([A-Z]\w*)[^)]*\) )?([A-Z]\w*)`)

// exportedNames returns the sorted names that the lines declare, with methods as Type.Method.
func exportedNames(goAPI []string) (names []string) {
	for _, line := range goAPI {
		switch match := declaredName.FindStringSubmatch(line); {
		case match == nil:
		case match[1] != "":
			names = append(names, match[1]+"."+match[2])
		default:
			names = append(names, match[2])
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

var typeAlias = regexp.MustCompile(`^type (\w+) = (\w+)$`)

// releasedNames returns the sorted released names. If a released type is now an alias, its methods
// count as released on the aliased type too, because they cannot be removed from it.
func releasedNames(released, current []string) []string {
	aliases, names := map[string]string{}, exportedNames(released)
	for _, line := range current {
		if match := typeAlias.FindStringSubmatch(line); match != nil {
			aliases[match[1]] = match[2]
		}
	}
	for _, name := range names {
		if receiver, method, ok := strings.Cut(name, "."); ok && aliases[receiver] != "" {
			names = append(names, aliases[receiver]+"."+method)
		}
	}
	slices.Sort(names)
	return names
}

// findUnintendedNames returns the current names that are neither released nor intended, and the
// intended ones that need no entry. An entry left in place would let the name come back unnoticed.
func findUnintendedNames(released, current, intended []string) (problems []string) {
	old := releasedNames(released, current)
	added := slices.DeleteFunc(exportedNames(current), func(name string) bool {
		_, found := slices.BinarySearch(old, name)
		return found
	})
	for _, name := range added {
		if !slices.Contains(intended, name) {
			problems = append(problems, name+"\tis new; unexport it, move it under internal/, or add it to "+intendedFile)
		}
	}
	for _, name := range intended {
		if !slices.Contains(added, name) {
			problems = append(problems, name+"\tis released or gone; remove it from "+intendedFile)
		}
	}
	return problems
}
