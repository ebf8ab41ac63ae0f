package admit_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
)

func TestRun_ReplicasShareAVerdictUnlessItMayDiffer(t *testing.T) {
	replica := func(ordinal int) string {
		return fmt.Sprintf(`{apiVersion: v1, kind: Pod, spec: {nodeName: a1, volumes: [{name: data, persistentVolumeClaim: {claimName: data-app-%d}}]},
  metadata: {name: app-%[1]d, generateName: app-, namespace: shop, uid: app-%[1]d,
  labels: {controller-revision-hash: "2", statefulset.kubernetes.io/pod-name: app-%[1]d, apps.kubernetes.io/pod-index: "%[1]d"},
  ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: app, uid: app, controller: true}]}}`, ordinal)
	}
	const exemption = `{apiVersion: cozystack.io/v1alpha1, kind: AffinityExemption, metadata: {name: e}, spec: {reason: test,
  usernames: ["system:serviceaccount:kube-system:statefulset-controller"], podSelector: {matchLabels: {%s: "1"}}}}`
	const spreading = `{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: spread}, spec: {nodeSelector: {pool: a},
  topologySpread: [{topologyKey: pool, maxSkew: 1, whenUnsatisfiable: DoNotSchedule}]}}`
	set := controller("StatefulSet", "", "replicas: 2")
	secondWith := func(old, changed string) []string {
		return []string{set, replica(0), strings.Replace(replica(1), old, changed, 1)}
	}

	for _, tt := range []struct {
		name    string
		objects []string
		shares  bool
	}{
		{"alike", []string{set, replica(0), replica(1)}, true},
		{"exemption by another label", []string{set, replica(0), replica(1), fmt.Sprintf(exemption, "tier")}, true},
		{"exemption of one replica", []string{set, replica(0), replica(1), fmt.Sprintf(exemption, "apps.kubernetes.io/pod-index")}, false},
		{"injection reads the volumes", []string{strings.Replace(set, "class: a", "class: spread", 1), replica(0), replica(1), spreading}, false},
		{"other constraints", secondWith("nodeName: a1", "nodeName: a1, "+inClass), false},
		{"other label", secondWith("labels: {", "labels: {tier: db, "), false},
		{"shared claim", secondWith("data-app-1", "shared"), false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			pods := slices.DeleteFunc(run(t, inject, tt.objects).Items, func(it *admit.Item) bool { return !it.IsPod() })
			if shares := pods[0].Review == pods[1].Review; shares != tt.shares {
				t.Errorf("the Pods share a review: %t, want %t", shares, tt.shares)
			}
			if claims := pods[1].ExistingPod().Spec.Volumes; claims[0].PersistentVolumeClaim.ClaimName == "data-app-0" {
				t.Error("the second Pod has the claim of the first")
			}
		})
	}
}
