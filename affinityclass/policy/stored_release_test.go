package policy_test

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// stored draws a release: the class that it names, and what it bears of ours.
func storedRelease(named, label, source, previous string) *lineage.Object {
	return &lineage.Object{
		GroupKind: lineage.HelmRelease, Namespace: "shop", Name: "web",
		Labels:      map[string]string{policy.ClassLabel: label},
		Annotations: map[string]string{policy.SourceAnnotation: source, policy.PreviousAnnotation: previous},
		Release:     &lineage.Release{Class: named},
	}
}

func TestAReleaseStandsForWhatItNamesUntilItIsDerived(t *testing.T) {
	for _, tt := range []struct {
		name      string
		release   *lineage.Object
		class     string
		previous  string
		underived bool
	}{
		{"derived", storedRelease("dc1", "dc1", "explicit", ""), "dc1", "", false},
		{"stored before its namespace was governed", storedRelease("dc1", "", "", ""), "dc1", "", true},
		{"named another class while nobody was asked", storedRelease("dc2", "dc1", "explicit", ""), "dc2", "dc1", true},
		{"of a class that its values are taken from", storedRelease("", "dc1", "explicit", ""), "dc1", "", false},
		{"of its tenant's default", storedRelease("", "dc1", "default", ""), "dc1", "", false},
		{"a part that names what its parent had", storedRelease("dc2", "dc1", "parent", ""), "dc1", "", false},
		{"a label that nobody derived", storedRelease("", "dc1", "", ""), "dc1", "", false},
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

func TestOnlyWhatAdmissionWouldDeriveIsAwaited(t *testing.T) {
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
		{"what is no name", governed, storedRelease(lineage.NoClassName, "", "", ""), false},
		{"on another cluster", governed, remote, false},
	} {
		if got := tt.policy.Awaits(tt.release); got != tt.want {
			t.Errorf("%s: awaited %v", tt.name, got)
		}
	}
}

func TestWhoMayNameAnotherClassElsewhere(t *testing.T) {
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
		{"one that takes its values from what is not read", governed, release("", "", "Secret"), false},
		{"one whose class is named there", governed, release("dc1", policy.Taken, "ConfigMap"), true},
		{"one that awaits it, whatever is read by now", governed, release("", policy.Taken), true},
		{"one with a class of its own", governed, release("dc1", policy.Explicit, "ConfigMap"), false},
		{"one that says that it has none", governed, withEmptyClassAnnotation(release("", "", "ConfigMap")), false},
		{"one that nobody governs", policy.New(), release("", "", "ConfigMap"), false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if got := tt.policy.MayTake(tt.release, []string{"ConfigMap"}); got != tt.want {
				t.Errorf("got %t", got)
			}
		})
	}
}

// refusing is a release that wants no class, whatever names one elsewhere.
func withEmptyClassAnnotation(release *lineage.Object) *lineage.Object {
	release.Annotations[policy.ClassAnnotation] = ""
	return release
}
