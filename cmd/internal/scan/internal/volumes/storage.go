package volumes

import (
	"context"
	"errors"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/volume"
)

// Storage implements volume.Storage for a scan. It takes an object from the State if that has it, because the State
// also has the objects that a predicted change creates. It lists a kind only if the State does not have all of it.
type Storage struct {
	State *state.State
	Cache *Cache
}

// Claim implements volume.Storage.
func (s Storage) Claim(ctx context.Context, namespace, name string) (*corev1.PersistentVolumeClaim, error) {
	if claim := s.State.Placement().Storage().Claim(types.NamespacedName{Namespace: namespace, Name: name}); claim != nil {
		return claim, nil
	}
	listed := s.Cache.claimsIn(ctx, namespace)
	return listed.claim(name), markNotInFiles(listed.err)
}

// Volume implements volume.Storage.
func (s Storage) Volume(ctx context.Context, _, name string) (*corev1.PersistentVolume, error) {
	if found := s.State.Placement().Volume(name); found != nil {
		return found, nil
	}
	found, err := s.Cache.volume(ctx, name)
	return found, markNotInFiles(err)
}

// FindVolumes implements volume.Storage.
func (s Storage) FindVolumes(ctx context.Context, wanted func(*corev1.PersistentVolume) bool) []*corev1.PersistentVolume {
	view := s.State.Placement().Storage()
	found := view.FindVolumes(wanted)
	if hasAll := s.State.Count(state.PersistentVolume) > 0 && view.Read(placement.PersistentVolumes); hasAll {
		return found
	}

	listed, _ := s.Cache.allVolumes(ctx) // the prediction of a restart reports volumes that were not read
	for _, volume := range listed {
		if wanted(volume) {
			found = append(found, volume)
		}
	}
	return found
}

// Class implements volume.Storage.
func (s Storage) Class(ctx context.Context, _, name string) (*storagev1.StorageClass, error) {
	classes, err := s.classes(ctx)
	if class := classes[name]; class != nil {
		return class, nil
	}
	return nil, err
}

// DefaultClass implements volume.Storage.
func (s Storage) DefaultClass(ctx context.Context, _ string) (*storagev1.StorageClass, error) {
	classes, err := s.classes(ctx)
	if class := volume.DefaultClass(slices.Collect(maps.Values(classes))); class != nil {
		return class, nil
	}
	return nil, err
}

// classes returns the StorageClasses by name. With an error, it returns those that the State has.
func (s Storage) classes(ctx context.Context) (map[string]*storagev1.StorageClass, error) {
	view := s.State.Placement().Storage()
	loaded := view.Classes()

	classes := map[string]*storagev1.StorageClass{}
	var err error
	if hasAll := len(loaded) > 0 && view.Read(placement.StorageClasses); !hasAll {
		var listed []*storagev1.StorageClass
		listed, err = s.Cache.storageClasses(ctx)
		loaded = slices.Concat(listed, loaded)
	}
	for _, class := range loaded {
		classes[class.Name] = class
	}
	return classes, markNotInFiles(err)
}

// storageClasses lists the StorageClasses on first use.
func (c *Cache) storageClasses(ctx context.Context) ([]*storagev1.StorageClass, error) {
	c.listClasses.Do(func() {
		c.classesErr = c.List(ctx, state.StorageClass, "", func(d *manifest.Document) error {
			class := &storagev1.StorageClass{}
			c.classes = append(c.classes, class)
			_, err := state.Decode(d.JSON, class)
			return err
		})
		c.classesErr = client.IgnoreNotFound(c.classesErr) // a kind that is not served has no objects
	})
	return c.classes, c.classesErr
}

// notInInputError adds volume.ErrNotInInput to an error, and keeps its message.
type notInInputError struct{ error }

func (e notInInputError) Unwrap() []error { return []error{e.error, volume.ErrNotInInput} }

func markNotInFiles(err error) error {
	if errors.Is(err, state.ErrNotInFiles) {
		return notInInputError{err}
	}
	return err
}
