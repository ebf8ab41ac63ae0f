package surge_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
)

// term builds a node selector term from requirements written as KEY=VALUE,VALUE.
func term(asked ...string) v1.NodeSelectorTerm {
	var t v1.NodeSelectorTerm
	for _, one := range asked {
		key, values, _ := strings.Cut(one, "=")
		t.MatchExpressions = append(t.MatchExpressions, v1.NodeSelectorRequirement{Key: key, Operator: v1.NodeSelectorOpIn, Values: strings.Split(values, ",")})
	}
	return t
}

func requires(terms ...v1.NodeSelectorTerm) func(*v1.Pod) {
	return func(p *v1.Pod) {
		affinity(p).NodeAffinity = &v1.NodeAffinity{RequiredDuringSchedulingIgnoredDuringExecution: &v1.NodeSelector{NodeSelectorTerms: terms}}
	}
}

// volume returns the volume of shop/data, accessible from the nodes that match the terms.
func volume(terms ...v1.NodeSelectorTerm) *v1.PersistentVolume {
	return &v1.PersistentVolume{ObjectMeta: metav1.ObjectMeta{Name: "disk"}, Spec: v1.PersistentVolumeSpec{
		ClaimRef:     &v1.ObjectReference{Namespace: "shop", Name: "data"},
		NodeAffinity: &v1.VolumeNodeAffinity{Required: &v1.NodeSelector{NodeSelectorTerms: terms}},
	}}
}

// data returns the bound claim shop/data, and claims mounts it.
func data() *v1.PersistentVolumeClaim {
	return &v1.PersistentVolumeClaim{
		ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "data", Annotations: map[string]string{"pv.kubernetes.io/bind-completed": "yes"}},
		Spec:       v1.PersistentVolumeClaimSpec{VolumeName: "disk"},
	}
}

func claims(p *v1.Pod) {
	p.Spec.Volumes = []v1.Volume{{Name: "data", VolumeSource: v1.VolumeSource{PersistentVolumeClaim: &v1.PersistentVolumeClaimVolumeSource{ClaimName: "data"}}}}
}

// The candidate n1 and node n2 are in zone a, n3 is in zone b, and n4 is in zone c.
func TestPlaceholder_FollowsPodConstraints(t *testing.T) {
	const driver = "linbit.com/hostname"
	in := func(name, zone string, change ...func(*v1.Node)) *v1.Node {
		return node(name, append(change, label(zoneKey, zone), label(regionKey, "eu"), label(driver, name))...)
	}
	one := func(change ...func(*v1.Pod)) []any { return []any{pod("p", append(change, on("n1"))...)} }
	with := func(v *v1.PersistentVolume) []any { return append(one(claims), v, data()) }
	all := []string{"n2", "n3", "n4"}
	for _, tt := range []struct {
		name  string
		there []any
		keys  []string
		want  []string // nodes that fit the placeholder
	}{
		{"a Pod without constraints", one(), nil, all},
		{"a nodeSelector for a zone", one(selects(zoneKey, "a")), []string{zoneKey}, []string{"n2"}},
		{"node affinity for a zone", one(requires(term(zoneKey + "=a"))), []string{zoneKey}, []string{"n2"}},
		{"node affinity for two zones", one(requires(term(zoneKey + "=a,b"))), []string{zoneKey}, []string{"n2", "n3"}},
		{"node affinity with two terms", one(requires(term(zoneKey+"=a"), term(zoneKey+"=c", regionKey+"=eu"))), []string{regionKey, zoneKey}, []string{"n2", "n4"}},
		{"the constraints of two Pods are intersected", append(one(requires(term(zoneKey+"=a,b"))), pod("q", on("n1"), requires(term(zoneKey+"=a,c")))), []string{zoneKey}, []string{"n2"}},
		{"a volume in one zone", with(volume(term(zoneKey + "=a"))), []string{zoneKey}, []string{"n2"}},
		{"a volume in two zones", with(volume(term(zoneKey + "=a,b"))), []string{zoneKey}, []string{"n2", "n3"}},
		{"a volume with a zone and a region", with(volume(term(zoneKey+"=a", regionKey+"=eu"))), []string{regionKey, zoneKey}, []string{"n2"}},
		{"a volume on two named nodes is ignored", with(volume(term(driver+"=n1"), term(driver+"=n3"))), nil, all},
		{"NotIn on the hostname is ignored", one(requires(v1.NodeSelectorTerm{MatchExpressions: []v1.NodeSelectorRequirement{{Key: host, Operator: v1.NodeSelectorOpNotIn, Values: []string{"n2"}}}})), nil, all},
		{"a local volume with a driver's label is ignored", with(volume(term(driver + "=n1"))), nil, all},
		{"a local volume with the hostname label is ignored", with(volume(term(host + "=n1"))), nil, all},
		{"a nodeSelector for the hostname is ignored", one(selects(host, "n1")), nil, all},
	} {
		t.Run(tt.name, func(t *testing.T) {
			q := question(append([]any{in("n1", "a"), in("n2", "a"), in("n3", "b"), in("n4", "c")}, tt.there...)...)
			r := runAudit(t, q)
			if diff := cmp.Diff(tt.want, r.DrainSized.Absorb); diff != "" {
				t.Errorf("nodes that fit the placeholder (-want +got):\n%s", diff)
			}
			if diff := cmp.Diff(tt.keys, slices.Sorted(maps.Keys(r.Bound))); diff != "" {
				t.Errorf("bound (-want +got):\n%s", diff)
			}
			q.Placeholder.Free = true
			if diff := cmp.Diff(all, runAudit(t, q).DrainSized.Absorb); diff != "" {
				t.Errorf("nodes that fit a placeholder without derived constraints (-want +got):\n%s", diff)
			}
		})
	}
}

// The zone must come from the volume itself, because nodes dropped by an earlier stage never reach
// the volume filter.
func TestPlaceholder_FollowsVolumeZoneWithoutCandidates(t *testing.T) {
	in := func(name, zone string, change ...func(*v1.Node)) *v1.Node {
		return node(name, append(change, label(zoneKey, zone))...)
	}
	r := runAudit(t, question(in("n1", "a"), in("n2", "b", has(cpu, "1")), pod("p", on("n1"), asks(cpu, "2"), claims), volume(term(zoneKey+"=a")), data()))
	want := requires(term(zoneKey + "=a"))
	p := &v1.Pod{}
	want(p)
	if diff := cmp.Diff(p.Spec.Affinity, r.Placeholder.Spec.Affinity); diff != "" {
		t.Errorf("a new node could be provisioned in another zone (-want +got):\n%s", diff)
	}
}

func TestPlaceholder_StaysInClass(t *testing.T) {
	q := question(node("n1", label("pool", "db")), node("n2", label("pool", "db")), node("n3"), pod("p", on("n1")))
	q.ClassOf = func(*v1.Pod) *v1.NodeSelector {
		return &v1.NodeSelector{NodeSelectorTerms: []v1.NodeSelectorTerm{term("pool=db")}}
	}
	r := runAudit(t, q)
	if diff := cmp.Diff([]string{"n2"}, r.DrainSized.Absorb); diff != "" {
		t.Errorf("nodes that fit the placeholder (-want +got):\n%s", diff)
	}
	if n := r.Narrowings[0]; n.Label != "pool" || n.Value != "db" || n.Hosts != 1 || len(n.Excluded) != 1 {
		t.Errorf("its price is %+v", n)
	}
}

// The Pod "job" moves to a tainted pool. A placeholder that selected this pool without its toleration could never run.
func TestPlaceholder_FollowsPodToTaintedPoolOnlyWithToleration(t *testing.T) {
	toleratesBatch := func(p *v1.Pod) { p.Spec.Tolerations = []v1.Toleration{{Key: "batch", Operator: v1.TolerationOpExists}} }
	job := pod("job", on("n1"), selects("pool", "batch"), toleratesBatch)
	for _, tt := range []struct {
		name    string
		other   *v1.Pod
		refused map[string]string // for each node that fits the placeholder, the Pod that cannot use it
	}{
		{"the other Pod tolerates the pool", pod("web", on("n1"), toleratesBatch), map[string]string{"n3": ""}},
		{"the other Pod does not tolerate the pool", pod("web", on("n1")), map[string]string{"n2": "job"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := runAudit(t, question(node("n1"), node("n2"), node("n3", label("pool", "batch"), taint("batch", "")), job, tt.other))

			got := map[string]string{}
			for _, host := range r.Hosts {
				got[host.Node] = ""
				for _, refused := range host.Refused {
					got[host.Node] += refused.Pod.Name
				}
			}
			if diff := cmp.Diff(tt.refused, got); diff != "" {
				t.Errorf("nodes that fit the placeholder (-want +got):\n%s", diff)
			}
		})
	}
}

func TestPlaceholder_DoesNotTolerateMaintenance(t *testing.T) {
	anything := func(p *v1.Pod) { p.Spec.Tolerations = []v1.Toleration{{Operator: v1.TolerationOpExists}} }
	byName := func(p *v1.Pod) { p.Spec.Tolerations = []v1.Toleration{{Key: "pool", Operator: v1.TolerationOpExists}} }
	for _, tt := range []struct {
		name  string
		pod   func(*v1.Pod)
		there []any
		keys  []string // configured maintenance taints
		want  []string // taints that the placeholder tolerates
	}{
		{"a taint that the user lists", anything, []any{node("n1", taint("pool", "db"), taint("rack", "moves")), node("n2", taint("pool", "db"), taint("rack", "moves"))}, []string{"rack"}, []string{"pool"}},
		{"a taint that only the drained node has", anything, []any{node("n1", taint("pool", "db"), taint("rack", "moves")), node("n2", taint("pool", "db"))}, nil, []string{"pool"}},
		{"a taint that a Pod tolerates by key marks a pool", byName, []any{node("n1", taint("pool", "db")), node("n2")}, nil, []string{"pool"}},
		{"a taint that no Pod tolerates", byName, []any{node("n1", taint("pool", "db"), taint("old", "")), node("n2", taint("pool", "db"), taint("old", ""))}, nil, []string{"pool"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			q := question(append(tt.there, pod("p", on("n1"), tt.pod))...)
			q.Placeholder.Maintenance = tt.keys
			var got []string
			for _, toleration := range runAudit(t, q).Placeholder.Spec.Tolerations {
				got = append(got, toleration.Key)
			}
			if diff := cmp.Diff(tt.want, got); diff != "" {
				t.Errorf("tolerated (-want +got):\n%s", diff)
			}
		})
	}
}

func TestMarks_OnAllMaintainedNodesOnly(t *testing.T) {
	maintained := []*v1.Node{node("n1", taint("rack", "moves"), taint("pool", "db"), taint("one", "")), node("n2", taint("rack", "moves"), taint("pool", "db"))}
	if diff := cmp.Diff([]string{"rack"}, surge.Marks(maintained, []*v1.Node{node("n3", taint("pool", "db"))}, nil)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
