package policy_test

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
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
		{"a label without a source is no previous class", storedRelease("dc2", "dc1", "", ""), "dc2", "", true},
		{"a matching label without a source", storedRelease("dc1", "dc1", "", ""), "dc1", "", true},
		{"a previous class is listed once", storedRelease("dc2", "dc1", "explicit", "dc1"), "dc2", "dc1", true},
		{"being deleted", &lineage.Object{Release: &lineage.Release{Class: "dc1", Terminating: true}}, "dc1", "", false},
		{"only its metadata was read", &lineage.Object{Labels: map[string]string{policy.ClassLabel: "dc1"}}, "dc1", "", false},
		{"a parent source without a label", storedRelease("dc1", "", "parent", ""), "dc1", "", true},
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
	terminating := class("dc1", "dc1")
	terminating.DeletionTimestamp = new(metav1.Unix(1, 0))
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
		{"a class that is being deleted", governed.With(terminating), storedRelease("dc1", "", "", ""), false},
		{"a class that is not allowed", s.WithNamespace("shop", policy.Namespace{Mode: policy.Deny, Restricted: true}), storedRelease("dc1", "", "", ""), false},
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
		{"one whose class is named there", governed, release("dc1", policy.FromValuesFrom, "ConfigMap"), true},
		{"an unresolved class", governed, release("", policy.FromValuesFrom), true},
		{"one with a class of its own", governed, release("dc1", policy.Explicit, "ConfigMap"), false},
		{"an empty class annotation", governed, withEmptyClassAnnotation(release("", "", "ConfigMap")), false},
		{"an ungoverned namespace", policy.New(), release("", "", "ConfigMap"), false},
		{"a remote release", governed, &lineage.Object{Namespace: "shop", Release: &lineage.Release{Remote: true, TakesFrom: []string{"ConfigMap"}}}, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if got := tt.policy.MayUseValuesFrom(tt.release, []string{"ConfigMap"}); got != tt.want {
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

func TestRefers_ListsTheLabelAndAnUnderivedName(t *testing.T) {
	for name, tt := range map[string]struct {
		release *lineage.Object
		want    string
	}{
		"changed without admission": {storedRelease("dc2", "dc1", "explicit", ""), "dc1,dc2"},
		"inherited":                 {storedRelease("dc2", "dc1", "parent", ""), "dc1"},
		"a label without a source":  {storedRelease("dc1", "dc1", "", ""), "dc1"},
	} {
		if got := strings.Join(policy.Refers(tt.release), ","); got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}

func TestDeliveredClass_NeedsACopyInTheRelease(t *testing.T) {
	for name, tt := range map[string]struct {
		release      *lineage.Release
		record, want string
	}{
		"no copy":     {release: &lineage.Release{}},
		"_scheduling": {release: &lineage.Release{Given: true}, want: "dc1"},
		"a record":    {record: `{"class":{"affinityClass":"dc1"}}`, want: "dc1"},
	} {
		stored := storedRelease("", "dc1", "default", "")
		stored.Release, stored.Annotations[delivery.RecordAnnotation] = tt.release, tt.record
		if got := policy.DeliveredClass(stored); got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}
