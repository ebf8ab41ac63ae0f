package fixed

import (
	"context"
	"maps"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass/volume"
)

// Storage is a volume.Storage with the same claims in every namespace.
type Storage struct {
	// Errors has the error of every read of a kind, by the name of the kind.
	Errors map[string]error

	claims  map[string]*corev1.PersistentVolumeClaim
	volumes map[string]*corev1.PersistentVolume
	classes map[string]*storagev1.StorageClass
}

// NewStorage returns a Storage with the objects in YAML.
func NewStorage(t testing.TB, objects ...string) *Storage {
	t.Helper()
	s := &Storage{
		Errors: map[string]error{}, claims: map[string]*corev1.PersistentVolumeClaim{},
		volumes: map[string]*corev1.PersistentVolume{}, classes: map[string]*storagev1.StorageClass{},
	}
	for _, text := range objects {
		switch head := decode[metav1.PartialObjectMetadata](t, text); head.Kind {
		case "PersistentVolumeClaim":
			s.claims[head.Name] = decode[corev1.PersistentVolumeClaim](t, text)
		case "PersistentVolume":
			s.volumes[head.Name] = decode[corev1.PersistentVolume](t, text)
		case "StorageClass":
			s.classes[head.Name] = decode[storagev1.StorageClass](t, text)
		default:
			t.Fatalf("%s is no storage object", text)
		}
	}
	return s
}

// BoundClaim returns a claim and its volume in YAML. Only the nodes with the label can mount the volume.
func BoundClaim(name, key, value string) []string {
	return []string{
		"{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: " + name + "}, spec: {volumeName: " + name + "}}",
		"{apiVersion: v1, kind: PersistentVolume, metadata: {name: " + name + "}, spec: {nodeAffinity: {required: {nodeSelectorTerms: " +
			"[{matchExpressions: [{key: " + key + ", operator: In, values: [" + value + "]}]}]}}}}",
	}
}

func decode[T any](t testing.TB, text string) *T {
	t.Helper()
	object := new(T)
	if err := yaml.Unmarshal([]byte(text), object); err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return object
}

// Claim implements volume.Storage.
func (s *Storage) Claim(_ context.Context, _, name string) (*corev1.PersistentVolumeClaim, error) {
	return s.claims[name], s.Errors["PersistentVolumeClaim"]
}

// Volume implements volume.Storage.
func (s *Storage) Volume(_ context.Context, _, name string) (*corev1.PersistentVolume, error) {
	return s.volumes[name], s.Errors["PersistentVolume"]
}

// FindVolumes implements volume.Storage.
func (s *Storage) FindVolumes(_ context.Context, wanted func(*corev1.PersistentVolume) bool) []*corev1.PersistentVolume {
	return slices.DeleteFunc(slices.Collect(maps.Values(s.volumes)), func(volume *corev1.PersistentVolume) bool { return !wanted(volume) })
}

// Class implements volume.Storage.
func (s *Storage) Class(_ context.Context, _, name string) (*storagev1.StorageClass, error) {
	return s.classes[name], s.Errors["StorageClass"]
}

// DefaultClass implements volume.Storage.
func (s *Storage) DefaultClass(context.Context, string) (*storagev1.StorageClass, error) {
	return volume.DefaultClass(slices.Collect(maps.Values(s.classes))), s.Errors["StorageClass"]
}
