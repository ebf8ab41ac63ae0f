package placement_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	v1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
)

// randomRivals returns a small cluster and enough requests for the label indexes. Each of their constraints is rare, so
// that the result for a request often depends on one other request.
func randomRivals(t *testing.T, rng *rand.Rand) (*placement.Snapshot, []*placement.Request) {
	t.Helper()
	d := &drainScenario{Rand: rng}
	objects := []any{storageClass("local", "kubernetes.io/no-provisioner"), volume("free", "z0"), volume("bound", "z0"),
		claim("local1", "", "local"), claim("local2", "", "local"), claim("bound", "bound", "local")}
	for i := range 1 + d.IntN(3) {
		objects = append(objects, node(nodeName(i), zone(fmt.Sprint("z", i%2)), allocatable(v1.ResourceCPU, d.pick("3", "8", "8"))))
	}

	rareApp := func() string { return fmt.Sprint("app", d.IntN(40)) }
	everywhere := inAnyNamespace(func(a *v1.Affinity) []v1.PodAffinityTerm {
		return a.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution
	})
	var requests []*placement.Request
	for i := range 40 {
		p := pod(fmt.Sprint("p", i), app(rareApp()), asks(v1.ResourceCPU, d.pick("10m", "100m")))
		for _, change := range []func(*v1.Pod){
			in("other"), apart(rareApp(), d.key()), near(rareApp(), host), spreads(rareApp(), v1.LabelTopologyZone, 1),
			func(p *v1.Pod) { apart(rareApp(), host)(p); everywhere(p) },
			hostPort(80), mounts(d.pick("local1", "local2", "bound")), withTags(d.pick("web", "batch")), binary(d.pick(withWeb, withoutBatch)),
		} {
			if d.IntN(12) == 0 {
				change(p)
			}
		}
		requests = append(requests, request(t, p))
	}
	for i := range d.IntN(3) {
		const machine = `{"apiVersion":"kairon.zyvor.dev/v1alpha1","kind":"Machine","metadata":{"namespace":"vms","name":"vm%d"},"spec":{"resources":{"cpu":"2"}}}`
		requests = append(requests, machineRequest(t, fmt.Sprintf(machine, i)))
	}
	return cluster(objects...), requests
}

func TestExpect_MatchesPassingTheOthers(t *testing.T) {
	rng := rand.New(rand.NewPCG(draws.Seed(t), 0))
	helped, endangered, assured := 0, 0, 0
	for round := range 200 {
		s, requests := randomRivals(t, rng)
		expected := requests[rng.IntN(5):] // the first ones are passed to each call
		plain, expecting := s.Overlay(), s.Overlay()
		set := placement.NewExpectedRequests(s)
		expecting.Expect(set)
		set.Add(requests...)
		set.Remove(requests[:10]...)
		set.Remove(requests[:10]...)
		set.Add(expected...)
		expecting = expecting.Clone()

		for _, r := range requests {
			isSelf := func(other *placement.Request) bool { return other == r }
			others := slices.DeleteFunc(slices.Clone(requests), isSelf)
			passed := slices.DeleteFunc(slices.Clone(requests[:len(requests)-len(expected)]), isSelf)

			hosts, isAssured := plain.Possible(r, others), plain.Assured(r, others)
			if got := expecting.Possible(r, passed); !slices.Equal(got, hosts) {
				t.Errorf("round %d: %s may go to %v, want %v", round, r.Object.Name, got, hosts)
			}
			if got := expecting.Assured(r, passed); got != isAssured {
				t.Errorf("round %d: %s is assured: %t, want %t", round, r.Object.Name, got, isAssured)
			}

			switch {
			case isAssured:
				assured++
			case len(hosts) > len(plain.Possible(r, nil)):
				helped++
			case plain.Assured(r, nil):
				endangered++
			}
		}
	}
	if min(helped, endangered, assured) < 100 {
		t.Errorf("%d requests are helped, %d endangered and %d assured: the generated cases are too simple", helped, endangered, assured)
	}
}

func TestExpect_LeavesOutTheRequestItself(t *testing.T) {
	s := cluster(node("a", allocatable(v1.ResourceCPU, "4")))
	large := func(name string) *placement.Request { return request(t, pod(name, asks(v1.ResourceCPU, "3"))) }
	web, db := large("web"), large("db")

	o, set := s.Overlay(), placement.NewExpectedRequests(s)
	set.Add(web)
	o.Expect(set)
	if !o.Assured(web, nil) || o.Assured(db, nil) {
		t.Errorf("with web expected, web is assured: %t, and db: %t; want only web", o.Assured(web, nil), o.Assured(db, nil))
	}
}

// The overlays share a cache, which must notice each change of the volumes on a node.
func TestAssured_CachedAttachmentsFollowChanges(t *testing.T) {
	csiNode := &storagev1.CSINode{}
	csiNode.Name = "n"
	csiNode.Spec.Drivers = []storagev1.CSINodeDriver{{Name: "disk", Allocatable: &storagev1.VolumeNodeResources{Count: new(int32(3))}}}
	objects := []any{node("n", zone("z1")), csiNode, pod("running", mounts("running"), on("n"))}
	requests := map[string]*placement.Request{}
	for _, name := range []string{"running", "own", "rival", "placed"} {
		isDisk := func(pv *v1.PersistentVolume) {
			pv.Spec.CSI = &v1.CSIPersistentVolumeSource{Driver: "disk", VolumeHandle: name}
		}
		objects = append(objects, volume(name, "z1", isDisk), claim(name, name, "disk"))
		requests[name] = request(t, pod(name, mounts(name)))
	}
	s, cache := cluster(objects...), &placement.Cache{}
	pick := func(names ...string) (picked []*placement.Request) {
		for _, name := range names {
			picked = append(picked, requests[name])
		}
		return picked
	}

	roomy, full := s.CachingOverlay(cache), s.CachingOverlay(cache)
	full.Place(requests["placed"], "n")
	for range 2 { // the second round starts with a filled cache
		if !roomy.Assured(requests["own"], pick("rival")) || roomy.Assured(requests["own"], pick("rival", "placed")) {
			t.Error("beside one volume, want room for exactly two more")
		}
		if !roomy.Assured(requests["running"], pick("own", "rival")) {
			t.Error("a Pod's own volume counts twice")
		}
		if full.Assured(requests["own"], pick("rival")) {
			t.Error("the volume of a placed Pod does not count")
		}
	}

	full.Place(requests["rival"], "n")
	if hosts := full.Possible(requests["own"], nil); len(hosts) > 0 {
		t.Errorf("a fourth volume fits on %v", hosts)
	}
}
