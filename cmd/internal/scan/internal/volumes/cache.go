// Package volumes reads the claims of a scan, their volumes and the StorageClasses, each at most once.
package volumes

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/lineage"
)

// Lister calls visit for each object of a kind. An empty namespace means all namespaces.
type Lister func(ctx context.Context, kind schema.GroupKind, namespace string, visit func(*manifest.Document) error) error

// Cache holds the claims and volumes that a scan has listed. It lists the claims of a namespace
// when the first of them is needed, and all volumes when the first bound one is needed.
type Cache struct {
	List Lister
	// Decoded, if set, returns a volume that the caller holds already, or nil. Only the others are listed.
	Decoded func(name string) *corev1.PersistentVolume

	mu         sync.Mutex
	claims     map[string]*listedClaims            // by namespace; "" has the error of listing all
	volumes    map[string]*corev1.PersistentVolume // by name; nil until they are listed
	volumesErr error

	listClasses sync.Once
	classes     []*storagev1.StorageClass
	classesErr  error
}

type listedClaims struct {
	volumeNames map[string]string                        // by claim; empty if the claim is not bound
	unsettled   map[string]*corev1.PersistentVolumeClaim // the claims that are not bound, or are being deleted
	byPrefix    map[string][]string                      // names of bound claims, by the name without its trailing digits
	byOwner     map[claimOwner][]string                  // names of bound claims
	reusable    []string                                 // names of bound claims that are neither being deleted nor owned by a Pod
	err         error
}

type claimOwner struct {
	kind schema.GroupKind
	name string
}

// maxClaimOwners limits the owner references that are kept of one claim, because a tenant writes them.
const maxClaimOwners = 4

// claimsIn returns the claims of a namespace. The result is not modified later.
func (c *Cache) claimsIn(ctx context.Context, namespace string) *listedClaims {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.loadClaims(ctx, namespace)
	return c.claims[namespace]
}

// loadClaims lists the claims of a namespace, or of all, unless they are cached. The caller must hold c.mu.
func (c *Cache) loadClaims(ctx context.Context, namespace string) {
	if c.claims == nil {
		c.claims = map[string]*listedClaims{}
	}
	if c.claims[namespace] != nil {
		return
	}

	found := map[string]*listedClaims{namespace: newListedClaims()}
	err := c.List(ctx, state.PersistentVolumeClaim, namespace, func(d *manifest.Document) error {
		claimNamespace := cmp.Or(namespace, d.Object.Namespace)
		if found[claimNamespace] == nil {
			found[claimNamespace] = newListedClaims()
		}
		return found[claimNamespace].add(d)
	})
	if err != nil && !apierrors.IsNotFound(err) { // a kind that is not served has no objects
		found[namespace].err = err
		c.claims[namespace] = found[namespace]
		return
	}

	for name, listed := range found {
		c.claims[name] = cmp.Or(c.claims[name], listed) // both scans of a change must see the same claims
	}
}

func newListedClaims() *listedClaims {
	return &listedClaims{
		volumeNames: map[string]string{}, unsettled: map[string]*corev1.PersistentVolumeClaim{},
		byPrefix: map[string][]string{}, byOwner: map[claimOwner][]string{},
	}
}

// claim returns a claim, or nil. Of a bound one, only the name of its volume is kept.
func (l *listedClaims) claim(name string) *corev1.PersistentVolumeClaim {
	if claim := l.unsettled[name]; claim != nil || l.volumeNames[name] == "" {
		return claim
	}
	return &corev1.PersistentVolumeClaim{Spec: corev1.PersistentVolumeClaimSpec{VolumeName: l.volumeNames[name]}}
}

func (l *listedClaims) add(d *manifest.Document) error {
	var claim struct {
		Metadata struct {
			DeletionTimestamp string `json:"deletionTimestamp"`
		} `json:"metadata"`
		Spec struct {
			VolumeName string `json:"volumeName"`
		} `json:"spec"`
	}
	// Whatever was decoded is recorded before an error is returned.
	err := json.Unmarshal(d.JSON, &claim, jsontext.AllowDuplicateNames(true))
	name := d.Object.Name
	l.volumeNames[name] = claim.Spec.VolumeName
	if err == nil && (claim.Spec.VolumeName == "" || claim.Metadata.DeletionTimestamp != "") {
		whole := &corev1.PersistentVolumeClaim{}
		_, err = state.Decode(d.JSON, whole)
		state.Lookup(state.PersistentVolumeClaim).Strip(state.Options{}, whole)
		l.unsettled[name] = whole
	}
	if claim.Spec.VolumeName == "" {
		return err
	}

	prefix := strings.TrimRight(name, "0123456789")
	l.byPrefix[prefix] = append(l.byPrefix[prefix], name)
	isEphemeral := false
	for _, ref := range d.Object.Owners[:min(len(d.Object.Owners), maxClaimOwners)] {
		owner := claimOwner{schema.FromAPIVersionAndKind(ref.APIVersion, ref.Kind).GroupKind(), ref.Name}
		l.byOwner[owner] = append(l.byOwner[owner], name)
		isEphemeral = isEphemeral || owner.kind == state.Pod
	}
	if !isEphemeral && claim.Metadata.DeletionTimestamp == "" {
		l.reusable = append(l.reusable, name)
	}
	return err
}

// BoundClaims returns the bound claims of a namespace, or of all, that a new Pod could mount. It leaves out those that
// are being deleted, or that a Pod owns.
func (c *Cache) BoundClaims(ctx context.Context, namespace string) (claims []types.NamespacedName, _ error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.loadClaims(ctx, namespace)
	for _, claimNamespace := range slices.Sorted(maps.Keys(c.claims)) {
		if namespace != "" && claimNamespace != namespace {
			continue
		}
		for _, name := range c.claims[claimNamespace].reusable {
			claims = append(claims, types.NamespacedName{Namespace: claimNamespace, Name: name})
		}
	}
	return claims, c.claims[namespace].err
}

// BoundVolume returns the volume that a claim is bound to, or nil if there is none.
func (c *Cache) BoundVolume(ctx context.Context, namespace, claim string) (*corev1.PersistentVolume, error) {
	listed := c.claimsIn(ctx, namespace)
	name := listed.volumeNames[claim]
	if name == "" {
		return nil, listed.err
	}

	pv, err := c.volume(ctx, name)
	if pv == nil && err == nil {
		return nil, fmt.Errorf("PersistentVolume %.253s was not found", name) // truncated to the longest valid name
	}
	return pv, err
}

// volume returns a volume, or nil if it does not exist.
func (c *Cache) volume(ctx context.Context, name string) (*corev1.PersistentVolume, error) {
	if c.Decoded != nil {
		if pv := c.Decoded(name); pv != nil {
			return pv, nil
		}
	}
	volumes, err := c.allVolumes(ctx)
	return volumes[name], err
}

// allVolumes lists the volumes on first use, and returns them by name. The result is not modified later.
func (c *Cache) allVolumes(ctx context.Context) (map[string]*corev1.PersistentVolume, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.volumes == nil {
		c.volumes = map[string]*corev1.PersistentVolume{}
		c.volumesErr = c.List(ctx, state.PersistentVolume, "", func(d *manifest.Document) error {
			pv := &corev1.PersistentVolume{}
			if _, err := state.Decode(d.JSON, pv); err != nil {
				return err
			}
			state.Lookup(state.PersistentVolume).Strip(state.Options{}, pv) // strip the unused fields
			c.volumes[pv.Name] = pv
			return nil
		})
	}
	return c.volumes, c.volumesErr
}

// Retained returns the bound claims that an object owns, and those whose name is one of the prefixes followed
// by a number.
func (c *Cache) Retained(ctx context.Context, owner *lineage.Object, prefixes []string) (claims []string, _ error) {
	listed := c.claimsIn(ctx, owner.Namespace)
	for _, prefix := range prefixes {
		claims = append(claims, listed.byPrefix[prefix]...)
	}
	return append(claims, listed.byOwner[claimOwner{owner.GroupKind, owner.Name}]...), listed.err
}
