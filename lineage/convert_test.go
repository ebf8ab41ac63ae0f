package lineage_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/lineage"
)

func TestReadRelease(t *testing.T) {
	for _, test := range []struct {
		name    string
		content string
		want    lineage.Release
	}{
		{
			name:    "an empty release deploys to its own namespace of this cluster",
			content: `{}`,
		},
		{
			name: "a settled release is ready and observed",
			content: `{"metadata":{"generation":3},"spec":{"targetNamespace":"shop"},
				"status":{"observedGeneration":3,"conditions":[{"type":"Released","status":"False"},{"type":"Ready","status":"True"}]}}`,
			want: lineage.Release{TargetNamespace: "shop", Generation: 3, ObservedGeneration: 3, Ready: true},
		},
		{
			name:    "any kubeConfig makes a release remote, even one we do not understand",
			content: `{"spec":{"kubeConfig":{}}}`,
			want:    lineage.Release{Remote: true},
		},
		{
			name:    "a null kubeConfig does not",
			content: `{"spec":{"kubeConfig":null}}`,
		},
		{
			name: "only valuesFrom entries that can set the class are listed",
			content: `{"spec":{"valuesFrom":[{"kind":"Secret","targetPath":"image.tag"},{"kind":"ConfigMap","name":"a"},{"kind":"ConfigMap","name":"b"},
				{"kind":"Secret","targetPath":"affinityClass"},7]}}`,
			want: lineage.Release{TakesFrom: []string{"ConfigMap", "Secret"}},
		},
		{
			name:    "a release being deleted says so",
			content: `{"metadata":{"deletionTimestamp":"2026-01-01T00:00:00Z"}}`,
			want:    lineage.Release{Terminating: true},
		},
		{
			name:    "fields of the wrong type count as absent",
			content: `{"metadata":7,"spec":{"targetNamespace":7},"status":{"conditions":{"type":"Ready"},"observedGeneration":"x"}}`,
		},
		{
			name:    "a schema rejects several values",
			content: `{"status":{"conditions":[{"type":"Ready","status":"False","message":"- at '': additional properties '_namespace', 'typo', 'affinityClass' not allowed"}]}}`,
			want:    lineage.Release{RejectedValues: []string{"affinityClass", "_namespace"}},
		},
		{
			name:    "a schema rejects a value in an older Helm 3",
			content: `{"status":{"conditions":[{"type":"Ready","status":"False","message":"- (root): Additional property affinityClass is not allowed"}]}}`,
			want:    lineage.Release{RejectedValues: []string{"affinityClass"}},
		},
		{
			name:    "a schema rejects a key below _scheduling",
			content: `{"status":{"conditions":[{"type":"Ready","status":"False","message":"- at '/_scheduling': additional properties 'affinityClass' not allowed"}]}}`,
			want:    lineage.Release{Closed: true, RejectedValues: []string{"_scheduling"}},
		},
		{
			name:    "a schema rejects only other values",
			content: `{"status":{"conditions":[{"type":"Ready","status":"False","message":"- at '': additional properties 'watch_namespace' not allowed"}]}}`,
		},
		{
			name:    "a Ready condition that is not True is not ready",
			content: `{"status":{"conditions":[{"type":"Ready","status":"Unknown"}]}}`,
		},
		{
			name:    "a class that is not a string is no class name",
			content: `{"spec":{"values":{"affinityClass":7}}}`,
			want:    lineage.Release{Class: lineage.NoClassName},
		},
		{
			name:    "spec.chart comes before spec.chartRef",
			content: `{"spec":{"chart":{"spec":{"chart":"redis"}},"chartRef":{"name":"other"}}}`,
			want:    lineage.Release{Chart: "redis"},
		},
		{
			name:    "the URL of an OCIRepository ends in the name of its chart",
			content: `{"spec":{"chart":{"kind":"OCIRepository","spec":{"url":"oci://example.com:5000/charts/redis/"}}}}`,
			want:    lineage.Release{Chart: "redis"},
		},
		{
			name:    "an empty targetPath can set the class, and another path cannot",
			content: `{"spec":{"valuesFrom":[{"kind":"Secret","targetPath":""},{"kind":"ConfigMap","targetPath":"image.tag"}]}}`,
			want:    lineage.Release{TakesFrom: []string{"Secret"}},
		},
		{
			name:    "a template error about _scheduling is no rejection by a schema",
			content: `{"status":{"conditions":[{"type":"Ready","status":"False","message":"nil pointer evaluating .Values._scheduling.x"}]}}`,
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			var content map[string]any
			if err := json.Unmarshal([]byte(test.content), &content); err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(test.want, *lineage.ReadRelease(content)); diff != "" {
				t.Fatalf("wanted (-), got (+):\n%s", diff)
			}
		})
	}
}

func TestChainString(t *testing.T) {
	pod := &lineage.Object{Namespace: "shop"}
	pod.Kind = "Pod"
	node := lineage.Ref{Name: "a"}
	node.Kind = "Node"
	release := lineage.Ref{GroupKind: lineage.HelmRelease, Namespace: "flux", Name: "web"}
	for _, test := range []struct {
		name  string
		chain []lineage.Hop
		want  string
	}{
		{name: "an empty chain is empty", want: ""},
		{name: "a Pod may have no name yet", chain: []lineage.Hop{{Object: pod}}, want: "new Pod in shop"},
		{
			name:  "an unread hop is shown by its reference",
			chain: []lineage.Hop{{Object: pod}, {Ref: node}, {Ref: release}},
			want:  "new Pod in shop < Node a < HelmRelease flux/web",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := lineage.ChainString(test.chain); got != test.want {
				t.Errorf("got %q, wanted %q", got, test.want)
			}
		})
	}
}

func TestRelease_IsSettledOnlyAtItsCurrentGeneration(t *testing.T) {
	for observed, want := range map[int64]bool{1: false, 2: true} {
		release := lineage.Release{Ready: true, Generation: 2, ObservedGeneration: observed}
		if got := release.Settled(); got != want {
			t.Errorf("observed generation %d: got %t, want %t", observed, got, want)
		}
	}
}

// Flux does not upgrade a suspended release, so its Pods may still have the previous class.
func TestRelease_IsNotSettledWhileSuspended(t *testing.T) {
	if release := (lineage.Release{Ready: true, Suspended: true}); release.Settled() {
		t.Error("a suspended release is settled")
	}
}

func TestFromMeta_KeepsOnlyReachableOwners(t *testing.T) {
	type owners = []metav1.OwnerReference
	var many owners
	for i := range 20 {
		many = append(many, reference("v1", "ConfigMap", fmt.Sprint("c", i)))
	}
	controller := owners{{APIVersion: "apps/v1", Kind: "ReplicaSet", Name: "r", Controller: new(true)}}
	similar := owners{many[0], reference("v1", "Secret", "c0"), {APIVersion: "v1", Kind: "ConfigMap", Name: "c0", UID: "other"}}

	for name, tt := range map[string]struct{ all, want owners }{
		"one more than a walk follows":     {many, many[:9]},
		"the first controller after those": {slices.Concat(many, controller, controller), slices.Concat(many[:9], controller)},
		"no duplicates":                    {owners{many[0], many[0], many[1]}, many[:2]},
		"owners of one name":               {similar, similar},
		"no overlong name":                 {owners{{Name: strings.Repeat("x", 1000)}}, owners{{Name: "(too long)"}}},
	} {
		got := lineage.FromMeta(schema.GroupKind{Kind: "Pod"}, &metav1.ObjectMeta{OwnerReferences: tt.all}).Owners
		if diff := cmp.Diff(tt.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}
