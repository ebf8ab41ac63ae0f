package e2e_test

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

func TestDenial_ClassWithSelector(t *testing.T) {
	t.Parallel()
	ns := governed(t, "codes-class")
	east, west := deploy(t, release{ns, "east", "dc1"}), deploy(t, release{ns, "west", "dc2"})
	expectDenied(t, deploy(t, release{ns, "shout", "DC1"}).pod(), denial{400, metav1.StatusReasonBadRequest, []metav1.CauseType{verdict.CauseClass},
		`Pod codes-class/shout (Bucket shout): its class "DC1" is not a valid name; name another class in its release`})
	expectViolations(t, east.pod(), 403, zoneField)
	expectViolations(t, east.inZone("dc2").pod(), 403, zoneField)
	expectViolations(t, podOfTwoReleases(t, east, west), 409, zoneField)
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
	t.Parallel()
	ns := governed(t, "codes-late")
	pod := deploy(t, release{ns, "web", "dc9"}).inZone("dc9").pod()
	expectDenied(t, pod, denial{409, metav1.StatusReasonConflict, []metav1.CauseType{verdict.CauseNotFound},
		`Pod codes-late/web (Bucket web): AffinityClass "dc9" not found; as an admin, create it`})

	createClasses(t, zoneClass("dc9"))
	// No wait is needed: a class that is missing from the cache is read live.
	if got, denied := tryCreate(t, pod); denied {
		t.Errorf("after its class was created: %+v", got)
	}
}

func TestDenial_ShownByKubectl(t *testing.T) {
	t.Parallel()
	ns := governed(t, "codes-shell")
	pod := deploy(t, release{ns, "web", "dc1"}).pod()
	_, got, err := kubectl(t, toManifest(t, pod), "create", "-f", "-")
	want := `Error from server (Forbidden): error when creating "STDIN": ` + deniedBy +
		`Pod codes-shell/web (Bucket web): ` + lacksZone("dc1") + "; " + deliverToPods("web") + "\n"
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
