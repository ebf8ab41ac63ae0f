package check

import (
	"bytes"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/affinityclass/nodeset"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file finds Pods whose class has no node with the operating system in their spec.os.name.

// OSMismatch means that `check` found that the Pod's class excludes the operating system in `spec.os.name`.
//
// The server admits the Pod, and the kubelet rejects it.
//
// Code: 409. Fix: Name a class with such nodes.
//
//reference:table affinityctl
const OSMismatch review.Reason = "OSMismatch"

// findOSNames returns the operating systems that an object names, by the path of their Pod spec.
func findOSNames(object []byte) (names map[string]string) {
	var fields map[string]any
	if !bytes.Contains(object, []byte(`"os"`)) || json.Unmarshal(object, &fields) != nil {
		return nil
	}

	names = map[string]string{}
	walkFields(fields, "", func(path, _ string, value any) bool {
		if spec, isOS := strings.CutSuffix(path, ".os.name"); isOS {
			names[spec], _ = value.(string) // a value of another type counts as not set
		}
		return false // do not stop the walk
	})
	return names
}

// checkOS denies an admitted Pod whose constraints, after injection, exclude its operating system. If
// only the nodes in the input rule it out, it warns, because other nodes may be added.
// It changes the verdict in place.
func (c *checker) checkOS(item *Item, request *review.Request, verdict *review.Verdict) {
	path := podSpecPath(request.Template)
	osName := item.osNames[path]
	isPlacedByClass := verdict.Admits() && len(verdict.Facts.Classes) > 0 && verdict.Reason != review.Exempt
	if osName == "" || !isPlacedByClass {
		return
	}

	pod := (&corev1.Pod{Spec: request.Pod.Spec.PodSpec()}).DeepCopy()
	if verdict.Facts.Injection != nil {
		verdict.Facts.Injection.Apply(pod)
	}

	problem := fmt.Sprintf("%s.os.name is %s, but in class %q it can run only on nodes with another OS, whose kubelet rejects it",
		path, osName, verdict.Facts.Class())
	switch {
	case excludesOS(&pod.Spec, osName):
		change := review.Fix{Kind: fix.Correct, Actor: fix.User, Text: "name a class that has " + osName + " nodes"}
		subject := verdict.Facts.Subject
		verdict.Kind = review.Denied
		verdict.Reason = OSMismatch
		verdict.Code = http.StatusConflict
		verdict.Problem = problem
		verdict.Fixes = []review.Fix{change}
		verdict.Message = fmt.Sprintf("%s %s/%s: %s; %s", subject.Kind, subject.Namespace, subject.Name, problem, change.Text)
	case c.matchesOnlyOtherOS(pod, osName):
		verdict.Warnings = slices.Concat([]string{problem + ", unless a " + osName + " node is added"}, verdict.Warnings)
	}
}

// podSpecPath returns the path of the Pod spec within its object. The template is nil for a Pod.
func podSpecPath(template *review.Template) string {
	switch {
	case template == nil:
		return "spec"
	case template.Fields != nil: // a custom resource, whose Pod fields are directly at the path
		return template.Path
	}
	return template.Path + ".spec"
}

// matchesOnlyOtherOS reports whether the Pod matches some nodes in the input, and all of them are labelled
// with another operating system.
func (c *checker) matchesOnlyOtherOS(pod *corev1.Pod, osName string) bool {
	required := nodeaffinity.GetRequiredNodeAffinity(pod)
	matchesAny := false
	for _, node := range state.Objects[*corev1.Node](c.state, state.Node) {
		if matches, _ := required.Match(node); !matches { // an invalid term matches nothing
			continue
		}
		nodeOS, labelled := node.Labels[corev1.LabelOSStable]
		if !labelled || nodeOS == osName {
			return false
		}
		matchesAny = true
	}
	return matchesAny
}

// excludesOS reports whether no node with the operating system can satisfy the Pod's constraints.
func excludesOS(spec *corev1.PodSpec, name string) bool {
	// Add the operating system to a copy of the nodeSelector, under both the current and the deprecated label.
	selector := map[string]string{}
	maps.Copy(selector, spec.NodeSelector)
	for _, key := range []string{corev1.LabelOSStable, "beta." + corev1.LabelOSStable} {
		if value, set := selector[key]; set && value != name {
			return true
		}
		selector[key] = name
	}

	if spec.Affinity == nil || spec.Affinity.NodeAffinity == nil {
		return false
	}
	required := spec.Affinity.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution
	if required == nil {
		return false
	}

	// The operating system is the cause if it makes every term impossible, and some term is possible without it.
	// UnsatisfiableTerms returns the terms that match no node when combined with a nodeSelector.
	terms := len(required.NodeSelectorTerms)
	possibleWithOS := len(nodeset.UnsatisfiableTerms(selector, required)) != terms
	if possibleWithOS {
		return false
	}
	possibleWithoutOS := len(nodeset.UnsatisfiableTerms(spec.NodeSelector, required)) < terms
	return possibleWithoutOS
}
