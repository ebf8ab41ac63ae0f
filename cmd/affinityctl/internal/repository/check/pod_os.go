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

// OSMismatch is the reason for such a Pod. The server admits it, and the kubelet rejects it.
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
			names[spec], _ = value.(string)
		}
		return false
	})
	return names
}

// checkOS denies an admitted Pod whose constraints, after injection, exclude its operating system. If
// only the nodes in the input rule it out, it warns, because other nodes may be added.
func (c *checker) checkOS(item *Item, request *review.Request, v *review.Verdict) {
	path := "spec"
	if t := request.Template; t != nil && t.Fields != nil {
		path = t.Path
	} else if t != nil {
		path = t.Path + ".spec"
	}
	name := item.osNames[path]
	if name == "" || !v.Admits() || len(v.Facts.Classes) == 0 || v.Reason == review.Exempt {
		return
	}
	pod := (&corev1.Pod{Spec: request.Pod.Spec.PodSpec()}).DeepCopy()
	if v.Facts.Injection != nil {
		v.Facts.Injection.Apply(pod)
	}
	problem := fmt.Sprintf("%s.os.name is %s, but in class %q it can run only on nodes with another OS, whose kubelet rejects it", path, name, v.Facts.Class())
	if excludesOS(&pod.Spec, name) {
		change, subject := review.Fix{Kind: fix.Correct, Actor: fix.User, Text: "name a class that has " + name + " nodes"}, v.Facts.Subject
		v.Kind, v.Reason, v.Code, v.Problem, v.Fixes = review.Denied, OSMismatch, http.StatusConflict, problem, []review.Fix{change}
		v.Message = fmt.Sprintf("%s %s/%s: %s; %s", subject.Kind, subject.Namespace, subject.Name, problem, change.Text)
		return
	}
	required := nodeaffinity.GetRequiredNodeAffinity(pod)
	nodes := slices.DeleteFunc(state.Objects[*corev1.Node](c.state, state.Node), func(node *corev1.Node) bool {
		matches, _ := required.Match(node) // an invalid term matches nothing
		return !matches
	})
	if len(nodes) > 0 && !slices.ContainsFunc(nodes, func(node *corev1.Node) bool {
		os, labelled := node.Labels[corev1.LabelOSStable]
		return !labelled || os == name
	}) {
		v.Warnings = slices.Concat([]string{problem + ", unless a " + name + " node is added"}, v.Warnings)
	}
}

// excludesOS reports whether no node with the operating system can satisfy the Pod's constraints.
func excludesOS(spec *corev1.PodSpec, name string) bool {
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
	terms := len(required.NodeSelectorTerms)
	return len(nodeset.Nevers(selector, required)) == terms && len(nodeset.Nevers(spec.NodeSelector, required)) < terms
}
