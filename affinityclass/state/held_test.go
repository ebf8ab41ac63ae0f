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
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
)

// heldOf is how many bytes stay of each of some objects, which differ by the word that they are given.
func heldOf(t *testing.T, object func(word string) client.Object) int64 {
	t.Helper()
	const objects = 8
	heap := func() int64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc) //nolint:gosec // far less
	}
	s, before := New(Options{Extent: Previews}), heap()
	for i := range objects {
		o := object(fmt.Sprint("w", i))
		o.SetName(fmt.Sprint(i))
		for _, kind := range Kinds(s.Options()) {
			if kind.Is(o) {
				kind.Cut(s.Options(), o)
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

func labelled(keys []string) client.Object {
	pod := &corev1.Pod{Spec: corev1.PodSpec{NodeName: "a"}}
	for _, key := range keys {
		metav1.SetMetaDataLabel(&pod.ObjectMeta, key, "")
	}
	return pod
}

func apart(terms ...corev1.PodAffinityTerm) client.Object {
	return &corev1.Pod{Spec: corev1.PodSpec{NodeName: "a", Affinity: &corev1.Affinity{
		PodAntiAffinity: &corev1.PodAntiAffinity{RequiredDuringSchedulingIgnoredDuringExecution: terms}}}}
}

// A quota of a hundred Pods is to be no way to take the memory of a replica.
func TestLittleIsHeldOfAPodOrAClaimOfAnySize(t *testing.T) {
	long := func(word string) string { return strings.Repeat(word, 500_000) }
	owners := func(word string) []metav1.OwnerReference {
		return []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "DaemonSet", Name: long(word), Controller: new(true)}}
	}
	for what, object := range map[string]func(word string) client.Object{
		"tags":   func(w string) client.Object { return labelled(numbered(35_000, binaryaffinity.TagPrefix+"%s%d", w)) },
		"labels": func(w string) client.Object { return labelled(numbered(2000, strings.Repeat("a", 250)+"/%s%060d", w)) },
		"namespaces": func(w string) client.Object {
			return apart(corev1.PodAffinityTerm{TopologyKey: "k", LabelSelector: &metav1.LabelSelector{}, Namespaces: numbered(2000, "%s%d", w)})
		},
		"terms": func(w string) client.Object {
			var terms []corev1.PodAffinityTerm
			for _, key := range numbered(2000, "%s%d", w) {
				terms = append(terms, corev1.PodAffinityTerm{TopologyKey: key, LabelSelector: &metav1.LabelSelector{}})
			}
			return apart(terms...)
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
		if what == "namespaces" || what == "terms" { // their number bounds them
			most *= 4
		}
		if held := heldOf(t, object); held > most {
			t.Errorf("%s: %d KiB are held", what, held>>10)
		}
	}
}

func TestTheSameThousandTagsAreHeldAndListed(t *testing.T) {
	for _, many := range []int{1001, 5000} {
		held, listed := labelled(numbered(many, "%s%d", binaryaffinity.TagPrefix)), &corev1.Pod{}
		text, err := json.Marshal(held)
		if err == nil {
			err = json.NewDecoder(TagsShape().Of(io.NopCloser(bytes.NewReader(text)))).Decode(listed)
		}
		cutPod(Options{Extent: Previews}, held)
		if tags := binaryaffinity.TagsOf(held.GetLabels()); err != nil || len(tags) != 1000 || !slices.Equal(tags, binaryaffinity.TagsOf(listed.Labels)) {
			t.Errorf("of %d tags %d are held and %d listed, %v", many, len(tags), len(listed.Labels), err)
		}
	}
}
