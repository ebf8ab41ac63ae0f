package e2e_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/test/framework/harness/draws"
)

// bogusOwners describes a Pod with owners that do not exist. owners is the number of missing
// ReplicaSets, groups is the number of unknown API groups, and from is the first number used in
// their names.
type bogusOwners struct{ owners, groups, from int }

func (h bogusOwners) pod(in string) *corev1.Pod {
	refs := make([]metav1.OwnerReference, 0, h.owners+h.groups)
	for i := range h.owners {
		refs = append(refs, owner("apps/v1", "ReplicaSet", fmt.Sprintf("gone-%d", h.from+i), uid(h.from+i)))
	}
	for i := range h.groups {
		refs = append(refs, owner(fmt.Sprintf("g%d.nobody.example.org/v1", h.from+i), "Ghost", "ghost", uid(h.from+i)))
	}
	return podOf(in, "heap", refs...)
}

func uid(number int) types.UID { return types.UID(fmt.Sprintf("gone-%d", number)) }

// noisyReviews returns review requests that never repeat an owner, so caching cannot help.
func noisyReviews(t testing.TB, in string) [][]byte {
	t.Helper()
	var bodies [][]byte
	for i := range 50 {
		bodies = append(bodies, reviewOf(t, bogusOwners{groups: 300, from: 300 * i}.pod(in)))
		if i%10 == 0 {
			bodies = append(bodies, reviewOf(t, bogusOwners{owners: 3000, from: 3000 * i}.pod(in)))
		}
	}
	return bodies
}

func TestNoisyPod_ThousandsOfOwnersCostFewReads(t *testing.T) {
	ns := governedWithClass(t, "heaps")
	for _, test := range []struct {
		name string
		heap bogusOwners
		code int32
	}{
		{"3,000 owners", bogusOwners{owners: 3000}, 409},
		{"300 unknown groups", bogusOwners{groups: 300, from: 1 << 20}, 403},
	} {
		t.Run(test.name, func(t *testing.T) {
			log := openAuditLog(t)
			if got, denied := tryCreate(t, test.heap.pod(ns)); !denied || got.Code != test.code {
				t.Errorf("answered %+v, want code %d", got, test.code)
			}
			reads := log.reads(t)
			t.Logf("%s, two reviews: %d calls, %d of them for %d objects", test.name, total(reads), total(readsInNamespace(reads, ns)), len(readsInNamespace(reads, ns)))
			if total(reads) > 32 {
				t.Errorf("%d calls, want at most 32", total(reads))
			}
		})
	}
	if strings.Contains(scrapeMetrics(t), "nobody.example.org") {
		t.Error("a group that a tenant made up became a series of the metrics")
	}
}

// A namespace is limited to a burst of 100 reads and then 50 per second, and to a burst of three
// discoveries (two calls each) and then one every ten seconds.
func TestNoisyNamespace_ReadsAreLimited(t *testing.T) {
	quiet, loud := governed(t, "quiet"), governedWithClass(t, "loud")
	reviews := newQuietTraffic(t, quiet)
	noise := noisyReviews(t, loud)

	log := openAuditLog(t)
	start := time.Now()
	stop := startNoise(t, noise)
	reviews.send(t)
	made := stop()
	took := time.Since(start).Seconds()

	reads := log.reads(t)
	discoveries := reads["/apis"]
	t.Logf("%d noisy reviews in %.1f s cost %d reads and %d discoveries", made, took, total(readsInNamespace(reads, loud)), discoveries)
	if got, most := total(readsInNamespace(reads, loud)), 100+50*int(took+1); got > most {
		t.Errorf("%d reads for the noise, want at most %d", got, most)
	}
	if most := 4 + int(took/10) + 1; discoveries > most {
		t.Errorf("%d discoveries, want at most %d", discoveries, most)
	}
}

// startNoise sends the requests from four goroutines in a loop. stop ends them and returns the
// number sent.
func startNoise(t testing.TB, bodies [][]byte) (stop func() int) {
	ctx, cancel := context.WithCancel(t.Context())
	var senders sync.WaitGroup
	var made [4]int
	for i := range made {
		senders.Go(func() {
			for ; ctx.Err() == nil; made[i]++ {
				answer, err := sendReview(env.URL+"/validate-pod", bodies[(made[i]*len(made)+i)%len(bodies)])
				if err != nil || answer.Allowed {
					t.Errorf("a noisy review was admitted or failed: %v", err)
					return
				}
			}
		})
	}
	return func() int {
		cancel()
		senders.Wait()
		return made[0] + made[1] + made[2] + made[3]
	}
}

// quietTraffic holds the review requests of a well-behaved namespace, by expected result.
type quietTraffic struct{ allowed, denied [][]byte }

// newQuietTraffic spreads the requests over several workloads, so that denials rarely wait for the
// per-object read rate limit.
func newQuietTraffic(t testing.TB, ns string) quietTraffic {
	t.Helper()
	var r quietTraffic
	for _, name := range []string{"a", "b", "c", "d", "e", "f", "g", "h"} {
		w := deploy(t, release{ns, name, "dc1"})
		set := w.replicaSet(0)
		create(t, set)
		pod := podOf(ns, name, replicaSetOwner(set))
		r.denied = append(r.denied, reviewOf(t, pod))
		pod.Spec.NodeSelector = map[string]string{zone: "dc1"}
		r.allowed = append(r.allowed, reviewOf(t, pod))
	}
	return r
}

// send sends the reviews sequentially, and checks each response.
func (r quietTraffic) send(t testing.TB) {
	t.Helper()
	rounds := draws.Size(8, 25) // each round has 8 allowed and 8 denied reviews
	for range rounds {
		for i := range r.allowed {
			answer := post(t, env.URL+"/validate-pod", r.allowed[i])
			if !answer.Allowed || answer.AuditAnnotations["reason"] != "ContractKept" {
				t.Errorf("a valid Pod: %+v", answer)
			}
			answer = post(t, env.URL+"/validate-pod", r.denied[i])
			if err := checkViolationDenial(answer, nil); err != nil {
				t.Error(err)
			}
		}
	}
}
