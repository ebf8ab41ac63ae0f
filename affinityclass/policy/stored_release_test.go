package policy_test

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// storedRelease returns a release that names a class and has the given derived label and
// annotations.
func storedRelease(named, label, source, previous string) *lineage.Object {
	return &lineage.Object{
		GroupKind: lineage.HelmRelease, Namespace: "shop", Name: "web",
		Labels:      map[string]string{policy.ClassLabel: label},
		Annotations: map[string]string{policy.SourceAnnotation: source, policy.PreviousAnnotation: previous},
		Release:     &lineage.Release{Class: named},
	}
}

func TestOfRelease_UsesNamedClassUntilDerived(t *testing.T) {
	for _, tt := range []struct {
		name      string
		release   *lineage.Object
		class     string
		previous  string
		underived bool
	}{
		{"derived", storedRelease("dc1", "dc1", "explicit", ""), "dc1", "", false},
		{"stored before its namespace was governed", storedRelease("dc1", "", "", ""), "dc1", "", true},
		{"changed its class without admission", storedRelease("dc2", "dc1", "explicit", ""), "dc2", "dc1", true},
		{"of a class that its values are taken from", storedRelease("", "dc1", "explicit", ""), "dc1", "", false},
		{"of its tenant's default", storedRelease("", "dc1", "default", ""), "dc1", "", false},
		{"a child that inherited its class", storedRelease("dc2", "dc1", "parent", ""), "dc1", "", false},
		{"a label without a source", storedRelease("", "dc1", "", ""), "dc1", "", false},
		{"names nothing that could be a class", storedRelease(lineage.NoClassName, "", "", ""), lineage.NoClassName, "", true},
		{"without a class", storedRelease("", "", "", ""), "", "", false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got := policy.OfRelease(tt.release)
			if got.Class != tt.class || strings.Join(got.Previous, ",") != tt.previous {
				t.Errorf("stands for %q after %v", got.Class, got.Previous)
			}
			if policy.Underived(tt.release) != tt.underived {
				t.Errorf("underived is %v", !tt.underived)
			}
		})
	}
}

func TestAwaits_OnlyIfAdmissionWouldSucceed(t *testing.T) {
	s := policy.New(class("dc1", "dc1"))
	governed := s.WithNamespace("shop", policy.Namespace{Mode: policy.Deny})
	remote := storedRelease("dc1", "", "", "")
	remote.Release.Remote = true
	for _, tt := range []struct {
		name    string
		policy  *policy.Snapshot
		release *lineage.Object
		want    bool
	}{
		{"in a governed namespace", governed, storedRelease("dc1", "", "", ""), true},
		{"elsewhere", s, storedRelease("dc1", "", "", ""), false},
		{"a class that does not exist", governed, storedRelease("dc9", "", "", ""), false},
		{"an invalid name", governed, storedRelease(lineage.NoClassName, "", "", ""), false},
		{"on another cluster", governed, remote, false},
	} {
		if got := tt.policy.Awaits(tt.release); got != tt.want {
			t.Errorf("%s: awaited %v", tt.name, got)
		}
	}
}

func TestMayTake(t *testing.T) {
	governed := policy.New().WithNamespace("shop", policy.Namespace{Mode: policy.Deny})
	release := func(class string, source policy.Source, takes ...string) *lineage.Object {
		object := &lineage.Object{Namespace: "shop", Release: &lineage.Release{TakesFrom: takes}, Labels: map[string]string{}, Annotations: map[string]string{}}
		if class != "" {
			object.Labels[policy.ClassLabel] = class
		}
		if source != "" {
			object.Annotations[policy.SourceAnnotation] = string(source)
		}
		return object
	}
	for _, tt := range []struct {
		name    string
		policy  *policy.Snapshot
		release *lineage.Object
		want    bool
	}{
		{"one without a class", governed, release("", "", "ConfigMap"), true},
		{"valuesFrom of a kind that is not read", governed, release("", "", "Secret"), false},
		{"one whose class is named there", governed, release("dc1", policy.Taken, "ConfigMap"), true},
		{"an unresolved class", governed, release("", policy.Taken), true},
		{"one with a class of its own", governed, release("dc1", policy.Explicit, "ConfigMap"), false},
		{"an empty class annotation", governed, withEmptyClassAnnotation(release("", "", "ConfigMap")), false},
		{"an ungoverned namespace", policy.New(), release("", "", "ConfigMap"), false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if got := tt.policy.MayTake(tt.release, []string{"ConfigMap"}); got != tt.want {
				t.Errorf("got %t", got)
			}
		})
	}
}

// withEmptyClassAnnotation opts a release out of any class.
func withEmptyClassAnnotation(release *lineage.Object) *lineage.Object {
	release.Annotations[policy.ClassAnnotation] = ""
	return release
}
