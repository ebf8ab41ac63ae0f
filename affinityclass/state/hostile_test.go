package state

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/test/harness"
)

// A namespace waited for the preview, and all of the policy for the namespace.
func TestASlowPreviewHoldsNoTenantBack(t *testing.T) {
	s := New(Options{Extent: Previews})
	s.Placed(func(*placement.Snapshot) {
		go s.SetUnread(StorageClass, "", nil)
		go func() {
			_ = s.Set(Namespace, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "new", Labels: map[string]string{"affinity.cozystack.io/enforce": "deny"}}})
		}()
		harness.Holds(t, "the namespace is governed", func() bool { return s.Changes() == 1 })
		go func() {
			_ = s.Set(Tenant, &tenantv1.Tenant{ObjectMeta: metav1.ObjectMeta{Namespace: tenantv1.Root, Name: "a"}})
		}()
		harness.Holds(t, "the Tenant is known", func() bool { return s.Changes() == 2 })
	})
}

var vast = corev1.ResourceList{corev1.ResourceEphemeralStorage: resource.MustParse("1e999999")}

func TestAnOutsizedPodIsNotHeldAndNothingFitsBesideIt(t *testing.T) {
	disk := corev1.Volume{VolumeSource: corev1.VolumeSource{GCEPersistentDisk: &corev1.GCEPersistentDiskVolumeSource{}}}
	inits := make([]corev1.Container, 500) // what the sidecar asks is summed anew for each: 1,000 and 500 took seconds
	inits[0].RestartPolicy, inits[0].Resources.Requests = new(corev1.ContainerRestartPolicyAlways), corev1.ResourceList{}
	for i := range 10 {
		inits[0].Resources.Requests[corev1.ResourceName(fmt.Sprint("example.com/", i))] = resource.MustParse("1")
	}
	for what, spec := range map[string]corev1.PodSpec{
		"sidecars":   {InitContainers: inits},
		"a quantity": {InitContainers: []corev1.Container{{Resources: corev1.ResourceRequirements{Requests: vast}}}},
		"disks":      {Volumes: slices.Repeat([]corev1.Volume{disk}, 3000)},
		"namespaces": {Affinity: &corev1.Affinity{PodAffinity: &corev1.PodAffinity{
			RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{{Namespaces: make([]string, 3000)}}}}},
	} {
		s, pod, node := New(Options{Extent: Previews}), &corev1.Pod{Spec: spec}, &corev1.Node{}
		pod.Name, pod.Spec.NodeName, node.Name, node.Status.Allocatable = "large", "a", "a", corev1.ResourceList{corev1.ResourcePods: resource.MustParse("9")}
		cutPod(s.Options(), pod)
		cutPod(s.Options(), pod)
		next, err := placement.FromPod(&corev1.Pod{})
		if err != nil || placement.ExceedsLimits(pod) || s.Set(Node, node) != nil || s.Set(Pod, pod) != nil {
			t.Fatalf("%s: %d bytes are kept, %v", what, pod.Size(), err)
		}
		beside := s.Placement().Preview(next, placement.Options{}).Verdict
		s.Gone(Pod, client.ObjectKeyFromObject(pod))
		if after := s.Placement().Preview(next, placement.Options{}).Verdict; beside != placement.MayFit || after != placement.Fits {
			t.Errorf("%s: %s beside it, %s after it", what, beside, after)
		}
	}
}

func TestNothingOutsizedIsHeldOfWhatStandsInANamespace(t *testing.T) {
	labelled := metav1.ObjectMeta{Labels: map[string]string{}}
	for i := range 3000 {
		labelled.Labels[fmt.Sprint(i)] = ""
	}
	hostile := []client.Object{
		&corev1.PersistentVolumeClaim{Spec: corev1.PersistentVolumeClaimSpec{Resources: corev1.VolumeResourceRequirements{Requests: vast}}},
		&storagev1.CSIStorageCapacity{NodeTopology: &metav1.LabelSelector{MatchLabels: labelled.Labels}},
		&storagev1.CSIStorageCapacity{Capacity: vast.StorageEphemeral()},
		&storagev1.CSIStorageCapacity{MaximumVolumeSize: vast.StorageEphemeral()},
	}
	options := Options{Extent: Previews}
	for _, kind := range Kinds(options) {
		if kind.Cluster {
			continue
		}
		plain := kind.New()
		plain.SetLabels(labelled.Labels)
		for i, object := range append(hostile, plain) {
			if !kind.Is(object) {
				continue
			}
			if kind.Cut(options, object); placement.ExceedsLimits(object) || len(object.GetLabels()) == len(labelled.Labels) {
				t.Errorf("%s %d is held as it is", kind.Kind, i)
			}
		}
	}
}

func TestAReleaseIsCutAlikeWholeAndByItsShape(t *testing.T) {
	const release = `{"apiVersion":"helm.toolkit.fluxcd.io/v2","kind":"HelmRelease","metadata":{"name":"tenant-a","namespace":"tenant-root","uid":"u",
		"resourceVersion":"7","generation":3,"deletionTimestamp":"2026-01-01T00:00:00Z","managedFields":[{"fieldsV1":{"unread":{}}}],
		"labels":{"unread":"","apps.cozystack.io/application.kind":"Tenant","apps.cozystack.io/application.name":"a"},
		"annotations":{"affinity.cozystack.io/class":"dc1"},"ownerReferences":[{"apiVersion":"v1","kind":"K","name":"n","uid":"o","controller":true}]},
		"status":{"observedGeneration":2,"conditions":[{"type":"Ready","status":"False","message":"additional properties '_scheduling' not allowed"}]},"spec":{%s}}`
	cut := func(text []byte) map[string]any {
		object := &unstructured.Unstructured{}
		if err := object.UnmarshalJSON(text); err != nil {
			t.Fatal(err)
		}
		cutRelease(Options{Tenants: FromReleases}, object)
		return object.Object
	}
	for _, spec := range []string{
		`"targetNamespace":"x","kubeConfig":{"unread":1},"chart":{"spec":{"chart":"c"}},"values":["unread"]`,
		`"chartRef":{"name":"r"},"valuesFrom":[{"kind":"Secret","targetPath":"x"},{"kind":"ConfigMap","name":"unread"}],"values":null`,
		`"values":{"unread":[{}],"affinityClass":"dc1","_scheduling":{"unread":1},"allowedAffinityClasses":["dc1",7],"defaultAffinityClass":"dc1"}`,
		`"values":{"affinityClass":["unread"],"allowedAffinityClasses":[` + strings.Repeat(`"a",`, 1000) + `"unread"]}`,
	} {
		whole := fmt.Sprintf(release, spec)
		shaped, err := io.ReadAll(ReleaseShape().Of(io.NopCloser(strings.NewReader(whole))))
		if diff := cmp.Diff(cut([]byte(whole)), cut(shaped)); diff != "" || err != nil || strings.Contains(string(shaped), "unread") {
			t.Errorf("%.2000s, %v; whole (-), by its shape (+):\n%s", shaped, err, diff)
		}
	}
}
