package placement_test

import (
	"testing"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

func inAnyNamespace(terms func(*v1.Affinity) []v1.PodAffinityTerm) func(*v1.Pod) {
	return func(p *v1.Pod) { terms(p.Spec.Affinity)[0].NamespaceSelector = &metav1.LabelSelector{} }
}

// Assured skips most requests of other namespaces. It must not skip one that can take the only node.
func TestAssured_SeesRivalOfAnotherNamespace(t *testing.T) {
	everywhere := inAnyNamespace(func(a *v1.Affinity) []v1.PodAffinityTerm {
		return a.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution
	})
	disk := func(p *v1.Pod) {
		p.Spec.Volumes = []v1.Volume{{Name: "disk", VolumeSource: v1.VolumeSource{ISCSI: &v1.ISCSIVolumeSource{IQN: "shared"}}}}
	}
	otherClaim := claim("data", "", "local")
	otherClaim.Namespace = "other"
	s := cluster(node("a", zone("z1")), storageClass("local", "kubernetes.io/no-provisioner"), volume("last", "z1"), claim("data", "", "local"), otherClaim)

	type changes = []func(*v1.Pod)
	for name, test := range map[string]struct {
		own, rival changes
		want       bool
	}{
		"terms that stay in their namespaces": {changes{apart("db", host)}, changes{apart("web", host)}, true},
		"its own term":                        {changes{apart("db", host), everywhere}, nil, false},
		"the rival's term":                    {nil, changes{apart("web", host), everywhere}, false},
		"a host port":                         {changes{hostPort(80)}, changes{hostPort(80)}, false},
		"an inline disk":                      {changes{disk}, changes{disk}, false},
		"the last local volume":               {changes{mounts("data")}, changes{mounts("data")}, false},
		"resources":                           {changes{asks(v1.ResourceCPU, "3")}, changes{asks(v1.ResourceCPU, "3")}, false},
	} {
		own, rival := request(t, pod("web", test.own...)), request(t, pod("db", append(test.rival, in("other"))...))
		if !s.Overlay().Assured(own, nil) {
			t.Errorf("%s: the Pod does not fit even alone", name)
		}
		if got := s.Overlay().Assured(own, []*placement.Request{rival}); got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}

func TestPossible_SeesHelperOfAnotherNamespace(t *testing.T) {
	everywhere := inAnyNamespace(func(a *v1.Affinity) []v1.PodAffinityTerm {
		return a.PodAffinity.RequiredDuringSchedulingIgnoredDuringExecution
	})
	o := cluster(node("a")).Overlay()
	others := []*placement.Request{request(t, pod("db", in("other")))}

	if nodes := o.Possible(request(t, pod("web", near("db", host))), others); len(nodes) > 0 {
		t.Errorf("a term for the Pod's own namespace allows %v", nodes)
	}
	if nodes := o.Possible(request(t, pod("web", near("db", host), everywhere)), others); len(nodes) != 1 {
		t.Errorf("a term for all namespaces allows %v, want the only node", nodes)
	}
}
