package outage

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	appsfake "k8s.io/client-go/kubernetes/typed/apps/v1/fake"
	clienttesting "k8s.io/client-go/testing"
)

func TestRetrier_PatchesOnlyCoveredWorkloadsThatLackPods(t *testing.T) {
	meta := func(namespace, name string) metav1.ObjectMeta {
		return metav1.ObjectMeta{Namespace: namespace, Name: name}
	}
	lists := map[string]runtime.Object{
		"replicasets": &appsv1.ReplicaSetList{Items: []appsv1.ReplicaSet{
			{ObjectMeta: meta("shop", "web")},
			{ObjectMeta: meta("shop", "complete"), Status: appsv1.ReplicaSetStatus{Replicas: 1}},
			{ObjectMeta: meta("shop", "old"), Spec: appsv1.ReplicaSetSpec{Replicas: new(int32(0))}},
			{ObjectMeta: meta("kube-system", "dns")},
			{ObjectMeta: meta("shop", "cart")},
		}},
		"statefulsets": &appsv1.StatefulSetList{Items: []appsv1.StatefulSet{
			{ObjectMeta: meta("shop", "db"), Status: appsv1.StatefulSetStatus{Replicas: 1}},
			{ObjectMeta: meta("shop", "ready"), Status: appsv1.StatefulSetStatus{Replicas: 1, ReadyReplicas: 1}},
		}},
	}

	var patched []string
	cluster := &clienttesting.Fake{}
	cluster.AddReactor("list", "*", func(action clienttesting.Action) (bool, runtime.Object, error) {
		return true, lists[action.GetResource().Resource], nil
	})
	cluster.AddReactor("patch", "*", func(action clienttesting.Action) (bool, runtime.Object, error) {
		patched = append(patched, action.(clienttesting.PatchAction).GetName()+"/"+action.GetSubresource())
		return true, nil, errors.New("a failure must not end the round")
	})

	retrier := &Retrier{Apps: &appsfake.FakeAppsV1{Fake: cluster}, Covers: func(namespace string) bool { return namespace == "shop" }}
	synctest.Test(t, func(t *testing.T) { retrier.Run(t.Context()) })

	want := slices.Repeat([]string{"web/status", "cart/status", "db/status"}, len(retryDelays))
	if diff := cmp.Diff(want, patched); diff != "" {
		t.Errorf("patches (-want +got):\n%s", diff)
	}
}

func TestRetrier_RetriesForAsLongAsPodsCanWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		elected := time.Now()
		var lastRound time.Duration
		cluster := &clienttesting.Fake{}
		cluster.AddReactor("list", "*", func(clienttesting.Action) (bool, runtime.Object, error) {
			lastRound = time.Since(elected)
			return true, nil, errors.New("a failure must not end the retries")
		})

		retrier := &Retrier{Apps: &appsfake.FakeAppsV1{Fake: cluster}}
		retrier.Run(t.Context())

		if lastRound < 15*time.Minute {
			t.Errorf("the last round ran %v after the election, when an unreachable server still makes Pods wait", lastRound)
		}
	})
}
