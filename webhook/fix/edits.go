package fix

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	jsonpatch "github.com/evanphx/json-patch/v5"
)

// shellWord matches text that a shell and kubectl take literally.
var shellWord = regexp.MustCompile(`^[A-Za-z0-9][-A-Za-z0-9_.,=/:]*$`)

// Argument returns a name for use in a printed command, or the placeholder if the name would need quoting. The API
// server rejects such names, but an object from a file can have one.
func Argument(name, placeholder string) string {
	if !shellWord.MatchString(name) {
		return placeholder
	}
	return name
}

// Kubectl returns the command "kubectl <verb> <object> <args>". The verb may include flags. It returns
// "" if the object or an argument would need quoting, because a tenant chooses those and an admin may
// paste the command.
func (o Object) Kubectl(verb string, args ...string) string {
	resource := strings.ToLower(o.Kind)
	isWellKnown := slices.Contains([]string{"", "apps", "batch"}, o.Group) || o.Kind == "HelmRelease"
	if !isWellKnown { // another group may have a kind with the same name
		resource += "." + o.Group
	}

	words := append([]string{resource, o.Name}, args...)
	if o.Namespace != "" {
		verb += " -n" // not in words, because shellWord rejects a leading "-"
		words = append([]string{o.Namespace}, words...)
	}

	if slices.ContainsFunc(words, func(word string) bool { return !shellWord.MatchString(word) }) {
		return ""
	}
	return "kubectl " + verb + " " + strings.Join(words, " ")
}

// MergePatch returns a JSON merge patch that sets the fields at the given dotted paths. A nil value
// removes its field. It returns "" if a path is empty or leads through a list, which such a patch
// cannot address.
func MergePatch(fields map[string]any) string {
	patch := map[string]any{}
	for path, value := range fields {
		if path == "" || strings.Contains(path, "[") {
			return ""
		}

		// Descend to the field's parent, and create the maps on the way.
		names := strings.Split(path, ".")
		parent := patch
		for _, name := range names[:len(names)-1] {
			child, ok := parent[name].(map[string]any)
			if !ok {
				child = map[string]any{}
				parent[name] = child
			}
			parent = child
		}
		parent[names[len(names)-1]] = value
	}

	text, _ := json.Marshal(patch) // plain data
	return string(text)
}

// And returns one fix that makes both changes. It has a Patch if both patch the same object.
func (f Fix) And(next Fix) Fix {
	if f.Object == next.Object {
		f.Source = "" // next names it for both
	}
	both := Fix{
		Kind: f.Kind, Actor: f.Actor, Text: f.Text, Wording: f.Wording,
		Object: f.Object, Field: f.Field, ClassPlace: f.ClassPlace, SelectsNodes: f.SelectsNodes,
	}
	both.Also, both.Then = next.edit(), next.Then
	patch, err := jsonpatch.MergeMergePatches([]byte(f.Patch), []byte(next.Patch)) // fails if either has no patch
	if err == nil && f.Object == next.Object {
		both.Patch = string(patch)
	}
	return both
}
