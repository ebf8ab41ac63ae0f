// Package volumes reads the bound claims of a scan and their volumes, each at most once.
package volumes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/lineage"
)

// Lister calls visit for each object of a kind. An empty namespace means all namespaces.
type Lister func(ctx context.Context, kind schema.GroupKind, namespace string, visit func(*manifest.Document) error) error

// Cache holds the claims and volumes that a scan has listed. It lists the claims of a namespace
// when the first of them is needed, and all volumes when the first bound one is needed.
type Cache struct {
	mu         sync.Mutex
	claims     map[string]*listedClaims            // by namespace
	volumes    map[string]*corev1.PersistentVolume // by name; nil until they are listed
	volumesErr error
}

type listedClaims struct {
	volumeNames map[string]string       // by claim; empty if the claim is not bound
	byPrefix    map[string][]string     // names of bound claims, by the name without its trailing digits
	byOwner     map[claimOwner][]string // names of bound claims
	err         error
}

type claimOwner struct {
	kind schema.GroupKind
	name string
}

// maxClaimOwners limits the owner references that are kept of one claim, because a tenant writes them.
const maxClaimOwners = 4

// claimsIn returns the claims of a namespace. The result is not modified later.
func (c *Cache) claimsIn(ctx context.Context, list Lister, namespace string) *listedClaims {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.claims == nil {
		c.claims = map[string]*listedClaims{}
	}
	if c.claims[namespace] == nil {
		c.claims[namespace] = listClaims(ctx, list, namespace)
	}
	return c.claims[namespace]
}

func listClaims(ctx context.Context, list Lister, namespace string) *listedClaims {
	listed := &listedClaims{volumeNames: map[string]string{}, byPrefix: map[string][]string{}, byOwner: map[claimOwner][]string{}}
	listed.err = list(ctx, state.PersistentVolumeClaim, namespace, func(d *manifest.Document) error {
		var claim struct {
			Spec struct {
				VolumeName string `json:"volumeName"`
			} `json:"spec"`
		}
		// Whatever was decoded is recorded before an error is returned.
		err := json.Unmarshal(d.JSON, &claim, jsontext.AllowDuplicateNames(true))
		name := d.Object.Name
		listed.volumeNames[name] = claim.Spec.VolumeName
		if claim.Spec.VolumeName == "" {
			return err
		}

		prefix := strings.TrimRight(name, "0123456789")
		listed.byPrefix[prefix] = append(listed.byPrefix[prefix], name)
		for _, ref := range d.Object.Owners[:min(len(d.Object.Owners), maxClaimOwners)] {
			owner := claimOwner{schema.FromAPIVersionAndKind(ref.APIVersion, ref.Kind).GroupKind(), ref.Name}
			listed.byOwner[owner] = append(listed.byOwner[owner], name)
		}
		return err
	})
	if apierrors.IsNotFound(listed.err) { // a kind that is not served has no objects
		listed.err = nil
	}
	return listed
}

// BoundVolume returns the volume that a claim is bound to, or nil if there is none.
func (c *Cache) BoundVolume(ctx context.Context, list Lister, namespace, claim string) (*corev1.PersistentVolume, error) {
	listed := c.claimsIn(ctx, list, namespace)
	name := listed.volumeNames[claim]
	if name == "" {
		return nil, listed.err
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	if c.volumes == nil {
		c.volumes = map[string]*corev1.PersistentVolume{}
		c.volumesErr = list(ctx, state.PersistentVolume, "", func(d *manifest.Document) error {
			pv := &corev1.PersistentVolume{}
			if _, err := state.Decode(d.JSON, pv); err != nil {
				return err
			}
			state.Lookup(state.PersistentVolume).Cut(state.Options{}, pv) // strip the unused fields
			c.volumes[pv.Name] = pv
			return nil
		})
	}

	if c.volumes[name] == nil && c.volumesErr == nil {
		return nil, fmt.Errorf("PersistentVolume %.253s was not found", name) // truncated to the longest valid name
	}
	return c.volumes[name], c.volumesErr
}

// BoundVolumesFrom returns review.Options.BoundVolumes for a scan. If the input files contain no claims
// or no volumes (state.ErrNotInFiles), the claims count as not bound.
func (c *Cache) BoundVolumesFrom(list Lister) func(context.Context, string, []string) ([]*corev1.PersistentVolume, error) {
	return func(ctx context.Context, namespace string, claims []string) (volumes []*corev1.PersistentVolume, _ error) {
		for _, claim := range claims {
			volume, err := c.BoundVolume(ctx, list, namespace, claim)
			if err != nil && !errors.Is(err, state.ErrNotInFiles) {
				return nil, err
			}
			if volume != nil {
				volumes = append(volumes, volume)
			}
		}
		return volumes, nil
	}
}

// Retained returns the bound claims that an object owns, and those whose name is one of the prefixes followed
// by a number.
func (c *Cache) Retained(ctx context.Context, list Lister, owner *lineage.Object, prefixes []string) (claims []string, _ error) {
	listed := c.claimsIn(ctx, list, owner.Namespace)
	for _, prefix := range prefixes {
		claims = append(claims, listed.byPrefix[prefix]...)
	}
	return append(claims, listed.byOwner[claimOwner{owner.GroupKind, owner.Name}]...), listed.err
}

// IsPinned reports whether only some nodes can mount a volume.
func IsPinned(pv *corev1.PersistentVolume) bool {
	zoneLabels := []string{corev1.LabelTopologyZone, corev1.LabelTopologyRegion, corev1.LabelFailureDomainBetaZone, corev1.LabelFailureDomainBetaRegion}
	if pv.Spec.NodeAffinity != nil && pv.Spec.NodeAffinity.Required != nil {
		return true
	}
	return slices.ContainsFunc(zoneLabels, func(key string) bool { return pv.Labels[key] != "" })
}
