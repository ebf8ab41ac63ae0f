package state

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/placement"
)

var hugeRequest = corev1.ResourceList{corev1.ResourceEphemeralStorage: resource.MustParse("1e999999")}

func TestStripPod_OversizedPodMakesPreviewUncertain(t *testing.T) {
	disk := corev1.Volume{VolumeSource: corev1.VolumeSource{GCEPersistentDisk: &corev1.GCEPersistentDiskVolumeSource{}}}
	inits := make([]corev1.Container, 500) // the sidecar's requests are summed again for each one
	inits[0].RestartPolicy, inits[0].Resources.Requests = new(corev1.ContainerRestartPolicyAlways), corev1.ResourceList{}
	for i := range 10 {
		inits[0].Resources.Requests[corev1.ResourceName(fmt.Sprint("example.com/", i))] = resource.MustParse("1")
	}
	for what, spec := range map[string]corev1.PodSpec{
		"sidecars":   {InitContainers: inits},
		"a quantity": {InitContainers: []corev1.Container{{Resources: corev1.ResourceRequirements{Requests: hugeRequest}}}},
		"disks":      {Volumes: slices.Repeat([]corev1.Volume{disk}, 3000)},
		"namespaces": {Affinity: &corev1.Affinity{PodAffinity: &corev1.PodAffinity{
			RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{{Namespaces: make([]string, 3000)}}}}},
	} {
		s, pod, node := New(Options{Extent: Previews}), &corev1.Pod{Spec: spec}, &corev1.Node{}
		pod.Name, pod.Spec.NodeName, node.Name, node.Status.Allocatable = "large", "a", "a", corev1.ResourceList{corev1.ResourcePods: resource.MustParse("9")}
		stripPod(s.Options(), pod)
		stripPod(s.Options(), pod)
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

func TestCut_BoundsEveryNamespacedKind(t *testing.T) {
	labelled := metav1.ObjectMeta{Labels: map[string]string{}}
	for i := range 3000 {
		labelled.Labels[fmt.Sprint(i)] = ""
	}
	hostile := []client.Object{
		&corev1.PersistentVolumeClaim{Spec: corev1.PersistentVolumeClaimSpec{Resources: corev1.VolumeResourceRequirements{Requests: hugeRequest}}},
		&storagev1.CSIStorageCapacity{NodeTopology: &metav1.LabelSelector{MatchLabels: labelled.Labels}},
		&storagev1.CSIStorageCapacity{Capacity: hugeRequest.StorageEphemeral()},
		&storagev1.CSIStorageCapacity{MaximumVolumeSize: hugeRequest.StorageEphemeral()},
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
			if kind.Strip(options, object); placement.ExceedsLimits(object) || len(object.GetLabels()) == len(labelled.Labels) {
				t.Errorf("%s %d was not stripped", kind.Kind, i)
			}
		}
	}
}

// retainedBytes returns the average memory that a State retains per object. Each object is built
// from a different word, so that they share no strings.
func retainedBytes(t *testing.T, object func(word string) client.Object) int64 {
	t.Helper()
	const objects = 8
	heap := func() int64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc) //nolint:gosec // the heap is far below the int64 limit
	}
	s, before := New(Options{Extent: Previews}), heap()
	for i := range objects {
		o := object(fmt.Sprint("w", i))
		o.SetName(fmt.Sprint(i))
		for _, kind := range Kinds(s.Options()) {
			if kind.Is(o) {
				kind.Strip(s.Options(), o)
				if err := s.Set(kind.GroupKind(), o); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
	defer runtime.KeepAlive(s)
	return (heap() - before) / objects
}

func numbered(n int, format, word string) (all []string) {
	for i := range n {
		all = append(all, fmt.Sprintf(format, word, i))
	}
	return all
}

func podWithLabels(keys []string) client.Object {
	pod := &corev1.Pod{Spec: corev1.PodSpec{NodeName: "a"}}
	for _, key := range keys {
		metav1.SetMetaDataLabel(&pod.ObjectMeta, key, "")
	}
	return pod
}

func podWithAntiAffinity(terms ...corev1.PodAffinityTerm) client.Object {
	return &corev1.Pod{Spec: corev1.PodSpec{NodeName: "a", Affinity: &corev1.Affinity{
		PodAntiAffinity: &corev1.PodAntiAffinity{RequiredDuringSchedulingIgnoredDuringExecution: terms}}}}
}

// A tenant with a quota of 100 Pods must not be able to exhaust a replica's memory.
func TestCut_BoundsMemoryOfPodsAndClaims(t *testing.T) {
	long := func(word string) string { return strings.Repeat(word, 500_000) }
	owners := func(word string) []metav1.OwnerReference {
		return []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "DaemonSet", Name: long(word), Controller: new(true)}}
	}
	for what, object := range map[string]func(word string) client.Object{
		"tags": func(w string) client.Object {
			return podWithLabels(numbered(35_000, binaryaffinity.TagPrefix+"%s%d", w))
		},
		"labels": func(w string) client.Object {
			return podWithLabels(numbered(2000, strings.Repeat("a", 250)+"/%s%060d", w))
		},
		"namespaces": func(w string) client.Object {
			return podWithAntiAffinity(corev1.PodAffinityTerm{TopologyKey: "k", LabelSelector: &metav1.LabelSelector{}, Namespaces: numbered(2000, "%s%d", w)})
		},
		"terms": func(w string) client.Object {
			var terms []corev1.PodAffinityTerm
			for _, key := range numbered(2000, "%s%d", w) {
				terms = append(terms, corev1.PodAffinityTerm{TopologyKey: key, LabelSelector: &metav1.LabelSelector{}})
			}
			return podWithAntiAffinity(terms...)
		},
		"an owner": func(w string) client.Object {
			return &corev1.Pod{ObjectMeta: metav1.ObjectMeta{OwnerReferences: owners(w)}, Spec: corev1.PodSpec{NodeName: "a"}}
		},
		"a volume": func(w string) client.Object {
			return &corev1.Pod{Spec: corev1.PodSpec{NodeName: "a", Volumes: []corev1.Volume{{VolumeSource: corev1.VolumeSource{
				PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: long(w)}}}}}}
		},
		"a claim's owner": func(w string) client.Object {
			return &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{OwnerReferences: owners(w)}}
		},
		"a claim's volume": func(w string) client.Object {
			return &corev1.PersistentVolumeClaim{Spec: corev1.PersistentVolumeClaimSpec{VolumeName: long(w)}}
		},
	} {
		most := int64(256 << 10)
		if what == "namespaces" || what == "terms" { // limited by count, not by size
			most *= 4
		}
		if held := retainedBytes(t, object); held > most {
			t.Errorf("%s: %d KiB retained", what, held>>10)
		}
	}
}

func TestStripPod_KeepsSameTagsAsTagsShape(t *testing.T) {
	for _, many := range []int{1001, 5000} {
		held, listed := podWithLabels(numbered(many, "%s%d", binaryaffinity.TagPrefix)), &corev1.Pod{}
		text, err := json.Marshal(held)
		if err == nil {
			err = json.NewDecoder(TagsShape().Of(io.NopCloser(bytes.NewReader(text)))).Decode(listed)
		}
		stripPod(Options{Extent: Previews}, held)
		if tags := binaryaffinity.TagsOf(held.GetLabels()); err != nil || len(tags) != 1000 || !slices.Equal(tags, binaryaffinity.TagsOf(listed.Labels)) {
			t.Errorf("%d tags: %d kept by stripPod, %d by TagsShape, error %v", many, len(tags), len(listed.Labels), err)
		}
	}
}
