package e2e_test

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

func TestDenial_ClassWithSelector(t *testing.T) {
	ns := governed(t, "codes-class")
	east, west := deploy(t, release{ns, "east", "dc1"}), deploy(t, release{ns, "west", "dc2"})
	for _, test := range []struct {
		name string
		pod  *corev1.Pod
		want denial
	}{
		{
			name: "invalid class name", pod: deploy(t, release{ns, "shout", "DC1"}).pod(),
			want: denial{400, metav1.StatusReasonBadRequest, []metav1.CauseType{review.CauseClass},
				`Pod codes-class/shout (Bucket shout): its release names "DC1", which is not the name of an AffinityClass: ` +
					`a lowercase RFC 1123 label must consist of lower case alphanumeric characters or '-', and must start and end with an alphanumeric character ` +
					`(e.g. 'my-name',  or '123-abc', regex used for validation is '[a-z0-9]([-a-z0-9]*[a-z0-9])?'); name another class on the application`},
		}, {
			name: "missing node selector", pod: east.pod(),
			want: denial{403, metav1.StatusReasonForbidden, []metav1.CauseType{review.CauseViolation},
				`Pod codes-class/east (Bucket east): AffinityClass "dc1" requires nodeSelector topology.kubernetes.io/zone=dc1 (found none); annotate its HelmRelease with affinity.cozystack.io/delivery: pod, or set it in spec.nodeSelector`},
		}, {
			name: "node selector with another value", pod: east.inZone("dc2").pod(),
			want: denial{403, metav1.StatusReasonForbidden, []metav1.CauseType{review.CauseViolation},
				`Pod codes-class/east (Bucket east): AffinityClass "dc1" requires nodeSelector topology.kubernetes.io/zone=dc1 (found "dc2"); set it in spec.nodeSelector`},
		}, {
			name: "two releases that contradict each other", pod: podOfTwoReleases(t, east, west),
			want: denial{409, metav1.StatusReasonConflict, []metav1.CauseType{review.CauseViolation},
				`Pod codes-class/torn (Bucket east, Bucket west): it belongs to releases with contradicting classes: AffinityClass "dc1" and "dc2"; ` +
					`give the releases the same class, or keep only one owner reference`},
		},
	} {
		t.Run(test.name, func(t *testing.T) { expectDenied(t, test.pod, test.want) })
	}
}

// podOfTwoReleases returns a Pod with an owner in each release. It satisfies the class of the first.
func podOfTwoReleases(t *testing.T, a, b workload) *corev1.Pod {
	t.Helper()
	one, other := a.replicaSet(0), b.replicaSet(0)
	create(t, one, other)
	pod := podOf(a.release.namespace, "torn", replicaSetOwner(one), replicaSetOwner(other))
	pod.Spec.NodeSelector = map[string]string{zone: a.release.class}
	return pod
}

func TestDenial_ClassNotFoundUntilCreated(t *testing.T) {
	ns := governed(t, "codes-late")
	pod := deploy(t, release{ns, "web", "dc9"}).inZone("dc9").pod()
	expectDenied(t, pod, denial{409, metav1.StatusReasonConflict, []metav1.CauseType{review.CauseNotFound},
		`Pod codes-late/web (Bucket web): AffinityClass "dc9" not found; have an admin create it`})

	createClasses(t, zoneClass("dc9"))
	// No wait is needed: a class that is missing from the cache is read live.
	if got, denied := tryCreate(t, pod); denied {
		t.Errorf("after its class was created: %+v", got)
	}
}

func TestDenial_ShownByKubectl(t *testing.T) {
	ns := governed(t, "codes-shell")
	pod := deploy(t, release{ns, "web", "dc1"}).pod()
	_, got, err := kubectl(t, toManifest(t, pod), "create", "-f", "-")
	want := `Error from server (Forbidden): error when creating "STDIN": ` + deniedBy +
		`Pod codes-shell/web (Bucket web): AffinityClass "dc1" requires nodeSelector topology.kubernetes.io/zone=dc1 (found none); annotate its HelmRelease with affinity.cozystack.io/delivery: pod, or set it in spec.nodeSelector` + "\n"
	if err == nil || got != want {
		t.Errorf("kubectl says\n%s\nwant\n%s(%v)", got, want, err)
	}
	t.Logf("$ kubectl create -f pod.yaml\n%s", got)

	loose := podOf(ns, "loose")
	loose.Labels = map[string]string{lineage.LabelFluxName: "absent"}
	if out, errOut, err := kubectl(t, toManifest(t, loose), "create", "-f", "-"); err != nil {
		t.Errorf("a Pod whose label names no release: %v\n%s%s", err, out, errOut)
	}
}
