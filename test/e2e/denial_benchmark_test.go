package e2e_test

import (
	"context"
	"fmt"
	"strconv"
	"sync"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/harness"
)

// Controllers obey retryAfterSeconds inside their workers. If a denial had one, a denied ReplicaSet
// would stall those of every namespace. The benchmark reports how much longer 20 Pods take beside
// denied ReplicaSets; parseDenial checks that no denial has the field.
func BenchmarkPodCreation_BesideDeniedReplicaSets(b *testing.B) {
	fair := governed(b, "fair")
	breakAPI(b)
	for _, code := range []int{403, 409, 503} {
		denied := deniedWorkload(b, code)
		alone := timeToPods(b, release{fair, "alone-" + strconv.Itoa(code), "dc1"})
		stop := floodReplicaSets(b, denied)
		beside := timeToPods(b, release{fair, "beside-" + strconv.Itoa(code), "dc1"})
		stop()
		b.ReportMetric(float64(beside)/float64(alone), fmt.Sprintf("ratio-%d", code))
	}
}

// deniedWorkload returns a workload whose Pods are denied with the given status code.
func deniedWorkload(t testing.TB, code int) workload {
	t.Helper()
	r := release{governed(t, fmt.Sprintf("spoilt-%d", code)), "spoilt", "dc1"}
	if code == 409 {
		r.class = "dc404" // does not exist
	}
	w := deploy(t, r).unscheduled()
	if code == 503 {
		w.owner = new(downOwner())
	}
	return w
}

// floodReplicaSets creates ReplicaSets whose Pods are denied. It returns after five have failed, one
// per controller worker, and keeps creating more. stop deletes them and returns their number.
func floodReplicaSets(t testing.TB, w workload) (stop func() int) {
	t.Helper()
	const workers = 5
	ctx, cancel := context.WithCancel(t.Context())
	made := 0
	another := func() error {
		made++
		return env.Client.Create(t.Context(), numberedReplicaSet(w, made))
	}
	for range workers {
		if err := another(); err != nil {
			t.Fatal(err)
		}
	}
	for i := range workers {
		awaitReplicaFailure(t, numberedReplicaSet(w, i+1))
	}
	var more sync.WaitGroup
	more.Go(func() {
		for pause := time.NewTicker(50 * time.Millisecond); ctx.Err() == nil && made < 100; <-pause.C {
			if err := another(); err != nil {
				t.Error(err)
				return
			}
		}
	})
	return func() int {
		cancel()
		more.Wait()
		for i := range made {
			remove(t, numberedReplicaSet(w, i+1))
		}
		return made
	}
}

// numberedReplicaSet returns a ReplicaSet of the workload with a number appended to its name.
func numberedReplicaSet(w workload, number int) *appsv1.ReplicaSet {
	w.name = fmt.Sprintf("%s-%d", w.name, number)
	return w.replicaSet(10)
}

// awaitReplicaFailure waits until the ReplicaSet has the ReplicaFailure condition.
func awaitReplicaFailure(t testing.TB, set *appsv1.ReplicaSet) {
	t.Helper()
	harness.Eventually(t, func() error {
		var now appsv1.ReplicaSet
		if err := env.Client.Get(t.Context(), client.ObjectKeyFromObject(set), &now); err != nil {
			return err
		}
		for _, condition := range now.Status.Conditions {
			if condition.Type == appsv1.ReplicaSetReplicaFailure {
				return nil
			}
		}
		return fmt.Errorf("ReplicaSet %s was not denied yet", set.Name)
	})
}

// timeToPods measures the time from creating a Deployment until its twenty Pods exist.
func timeToPods(t testing.TB, r release) time.Duration {
	t.Helper()
	w := deploy(t, r).inZone(r.class).unscheduled()
	deployment := w.deployment(20)
	start := time.Now()
	create(t, deployment)
	awaitPods(t, r.namespace, w.name, 20)
	took := time.Since(start)
	remove(t, deployment)
	return took.Round(time.Millisecond)
}
