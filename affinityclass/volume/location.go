package volume

import (
	"context"
	"errors"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	storagehelpers "k8s.io/component-helpers/storage/volume"

	"github.com/cozystack/affinityclass/affinityclass"
)

// This file finds where the volume of a claim is, or may be created. The server and the CLI both use it, each with its
// own Storage, to decide whether a Pod can require a default class or a DoNotSchedule spread constraint.

// Storage reads the objects that decide where a volume is. Each method returns nil if the object does not exist. The
// namespace is that of the Pod, to whose rate limit a read may be charged. The results must not be modified.
type Storage interface {
	Claim(ctx context.Context, namespace, name string) (*corev1.PersistentVolumeClaim, error)
	Volume(ctx context.Context, namespace, name string) (*corev1.PersistentVolume, error)
	Class(ctx context.Context, namespace, name string) (*storagev1.StorageClass, error)
	DefaultClass(ctx context.Context, namespace string) (*storagev1.StorageClass, error)
	// FindVolumes returns the wanted volumes, in any order. It returns none if the volumes cannot be listed.
	FindVolumes(ctx context.Context, wanted func(*corev1.PersistentVolume) bool) []*corev1.PersistentVolume
}

// ErrNotInInput is wrapped by a Storage that reads files, if those have no object of the kind at all.
var ErrNotInInput = errors.New("not in the input")

// Binding says how the place of a volume is chosen.
type Binding int

// The bindings.
const (
	// Unknown means that the claim does not exist yet, or that the input lacks the objects.
	Unknown Binding = iota
	// Placed means that the claim has its volume, or that the scheduler has chosen the node for it.
	Placed
	// FollowsPod means that the volume is created or chosen for the node on which its first Pod is scheduled.
	FollowsPod
	// Independent means that the place of the volume does not depend on its Pod, and is not known.
	Independent
)

// Location is where the volume of one claim is, or may be created.
type Location struct {
	Binding Binding
	// Volume is the bound volume, or nil.
	Volume *corev1.PersistentVolume
	// InputErr wraps ErrNotInInput if that is why Binding is Unknown.
	InputErr error

	reach reach // the nodes that can mount a placed volume, or for which any other can be created
	// supply has the nodes with volumes of a StorageClass that creates none. Unlike reach, it ties no Pod to a domain.
	supply reach
}

// IsLimited reports whether the volume, or its StorageClass, is known to be available to some nodes only.
func (l Location) IsLimited() bool { return l.reach.isLimited() }

// LacksClaim reports whether the claim is known not to exist yet.
func (l Location) LacksClaim() bool { return l.Binding == Unknown && l.InputErr == nil }

// Locate returns the location of a claim's volume. template is the claim that is created with the Pod if none exists,
// or nil. name is empty for the claim of an ephemeral volume, which is always new.
func Locate(ctx context.Context, storage Storage, namespace, name string, template *corev1.PersistentVolumeClaim) (Location, error) {
	location, err := locate(ctx, storage, namespace, name, template)
	if errors.Is(err, ErrNotInInput) {
		return Location{InputErr: err}, nil
	}
	return location, err
}

func locate(ctx context.Context, storage Storage, namespace, name string, template *corev1.PersistentVolumeClaim) (Location, error) {
	// 1. Find the claim that the Pod will use. The scheduler waits for the successor of one that is being deleted.
	claim := template
	if name != "" {
		stored, err := storage.Claim(ctx, namespace, name)
		assumesNewClaim := template != nil && errors.Is(err, ErrNotInInput)
		if err != nil && !assumesNewClaim {
			return Location{}, err
		}
		if stored != nil && stored.DeletionTimestamp == nil {
			claim = stored
		}
	}

	// 2. It may have a volume or a node already. An admin can reserve a volume for a claim that does not exist yet.
	if claim != nil && claim.Spec.VolumeName != "" {
		return locateVolume(ctx, storage, namespace, name, claim.Spec.VolumeName)
	}
	if reserved := findReservedVolume(ctx, storage, namespace, name, claim); reserved != nil {
		return Location{Binding: Placed, Volume: reserved, reach: reachOf(reserved)}, nil
	}
	if claim == nil {
		return Location{}, nil
	}
	if node := claim.Annotations[storagehelpers.AnnSelectedNode]; node != "" {
		isNode := corev1.NodeSelectorRequirement{Key: metav1.ObjectNameField, Operator: corev1.NodeSelectorOpIn, Values: []string{node}}
		terms := []corev1.NodeSelectorTerm{{MatchFields: []corev1.NodeSelectorRequirement{isNode}}}
		return Location{Binding: Placed, reach: reach{affinity: &corev1.NodeSelector{NodeSelectorTerms: terms}}}, nil
	}

	// 3. Otherwise its StorageClass decides. A claim without one, or with a selector, takes an existing volume.
	class, err := classOf(ctx, storage, namespace, claim)
	if err != nil {
		return Location{}, err
	}
	if class == nil || claim.Spec.Selector != nil {
		return Location{Binding: Independent}, nil
	}

	location := Location{Binding: Independent, reach: reach{affinity: AllowedNodes(class)}}
	waitsForPod := class.VolumeBindingMode != nil && *class.VolumeBindingMode == storagev1.VolumeBindingWaitForFirstConsumer
	isCopy := claim.Spec.DataSource != nil || claim.Spec.DataSourceRef != nil // a driver may create it only beside its source
	if waitsForPod && !isCopy {
		location.Binding = FollowsPod
	}
	if class.Provisioner == storagehelpers.NotSupportedProvisioner {
		location.supply = supplyOf(ctx, storage, class.Name)
	}
	return location, nil
}

// findReservedVolume returns the volume whose claimRef names a claim that is not bound yet, or nil. claim may be nil. A
// released volume has the UID of an earlier claim, and is not bound again.
func findReservedVolume(ctx context.Context, storage Storage, namespace, name string, claim *corev1.PersistentVolumeClaim) *corev1.PersistentVolume {
	reserved := storage.FindVolumes(ctx, func(volume *corev1.PersistentVolume) bool {
		ref := volume.Spec.ClaimRef
		if ref == nil || ref.Name != name || ref.Namespace != namespace {
			return false
		}
		return ref.UID == "" || claim != nil && ref.UID == claim.UID
	})
	if len(reserved) == 0 {
		return nil
	}
	return slices.MinFunc(reserved, func(a, b *corev1.PersistentVolume) int { return strings.Compare(a.Name, b.Name) })
}

// supplyOf returns the nodes that can mount a volume of a StorageClass. It is not limited if no volume is known. Volumes
// that are in use count, so a Pod waits for a free one in its default, as it does for a full node.
func supplyOf(ctx context.Context, storage Storage, class string) reach {
	volumes := storage.FindVolumes(ctx, func(volume *corev1.PersistentVolume) bool {
		return storagehelpers.GetPersistentVolumeClass(volume) == class
	})
	if len(volumes) == 0 {
		return reach{}
	}

	all, seen := &corev1.NodeSelector{}, map[string]bool{}
	for _, volume := range volumes {
		r := reachOf(volume)
		if !r.isLimited() {
			return reach{}
		}
		for _, term := range r.terms() {
			if text := term.String(); !seen[text] { // a node often has many disks
				seen[text] = true
				all.NodeSelectorTerms = append(all.NodeSelectorTerms, term)
			}
		}
	}
	return reach{affinity: all}
}

func locateVolume(ctx context.Context, storage Storage, namespace, claim, name string) (Location, error) {
	volume, err := storage.Volume(ctx, namespace, name)
	if err != nil || volume == nil {
		return Location{Binding: Independent}, err
	}

	// Anyone can set volumeName, so it must not reveal the volume of another claim.
	if ref := volume.Spec.ClaimRef; ref != nil && (ref.Namespace != namespace || ref.Name != claim) {
		return Location{Binding: Independent}, nil
	}
	return Location{Binding: Placed, Volume: volume, reach: reachOf(volume)}, nil
}

func classOf(ctx context.Context, storage Storage, namespace string, claim *corev1.PersistentVolumeClaim) (*storagev1.StorageClass, error) {
	if !storagehelpers.PersistentVolumeClaimHasClass(claim) {
		return storage.DefaultClass(ctx, namespace)
	}
	if name := storagehelpers.GetPersistentVolumeClaimClass(claim); name != "" {
		return storage.Class(ctx, namespace, name)
	}
	return nil, nil
}

// DefaultClass returns the newest of the StorageClasses that are marked as the default, or nil.
func DefaultClass(classes []*storagev1.StorageClass) (newest *storagev1.StorageClass) {
	for _, class := range classes {
		isDefault := class.Annotations["storageclass.kubernetes.io/is-default-class"] == "true" ||
			class.Annotations["storageclass.beta.kubernetes.io/is-default-class"] == "true"
		if !isDefault {
			continue
		}

		// Kubernetes takes the first by name among those of the same age.
		if newest == nil || newest.CreationTimestamp.Before(&class.CreationTimestamp) ||
			newest.CreationTimestamp.Equal(&class.CreationTimestamp) && class.Name < newest.Name {
			newest = class
		}
	}
	return newest
}

// AllowedNodes converts the allowedTopologies of a StorageClass to a node selector. Nil means all nodes.
func AllowedNodes(class *storagev1.StorageClass) *corev1.NodeSelector {
	if len(class.AllowedTopologies) == 0 {
		return nil
	}

	all := &corev1.NodeSelector{}
	for _, term := range class.AllowedTopologies {
		var next corev1.NodeSelectorTerm
		for _, r := range term.MatchLabelExpressions {
			next.MatchExpressions = append(next.MatchExpressions, corev1.NodeSelectorRequirement{Key: r.Key, Operator: corev1.NodeSelectorOpIn, Values: r.Values})
		}
		all.NodeSelectorTerms = append(all.NodeSelectorTerms, next)
	}
	return all
}

// MayBeOutside reports whether one of a Pod's volumes is, or may be created, where no node of the class can mount it
// together with the others. An Unknown location does not count. nodes returns the known nodes, and is called only if
// the labels alone prove nothing.
func MayBeOutside(class *affinityclass.Class, locations []Location, nodes func() []*corev1.Node) bool {
	var limited []Location
	for _, location := range locations {
		switch {
		case location.IsLimited() && location.reach.isInside(class):
		case location.Binding == Independent:
			return true
		case location.IsLimited():
			limited = append(limited, location)
		}
		if location.supply.isLimited() {
			limited = append(limited, Location{Binding: location.Binding, reach: location.supply})
		}
	}
	if len(limited) == 0 {
		return false
	}

	// A node counts even if it is cordoned, tainted or full. The Pod then waits for it, as a Pod without volumes does.
	matchers := make([]func(*corev1.Node) bool, len(limited))
	for i := range limited {
		matchers[i] = limited[i].reach.matcher()
	}
	classHasNodes := false
	for _, node := range nodes() {
		if !class.Has(node) {
			continue
		}
		classHasNodes = true
		if !slices.ContainsFunc(matchers, func(canMount func(*corev1.Node) bool) bool { return !canMount(node) }) {
			return false
		}
	}

	// A class without nodes may get some. A new volume waits for them, because it would stay outside for good.
	return classHasNodes || slices.ContainsFunc(limited, func(l Location) bool { return l.Binding == Placed || l.reach.contradicts(class) })
}

// isInside reports whether it is proven that every node in reach is in the class.
func (r reach) isInside(class *affinityclass.Class) bool {
	required := &corev1.NodeSelector{NodeSelectorTerms: r.terms()}
	constraints := affinityclass.Constraints{Affinity: &affinityclass.Affinity{NodeAffinity: &affinityclass.NodeAffinity{Required: required}}}
	return len(class.Check(constraints)) == 0
}
