package audit

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/volume"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/webhook/review"
)

// nodeLimit is the set of nodes to which the policy limits a Pod: those in all of its classes or, if
// it has none, those in any class of its fence. The zero value is no limit.
type nodeLimit struct {
	classes []*affinityclass.Class
	fence   bool
}

// limitOf returns the nodes that a Pod with this verdict may use once any class change has finished.
func (e *Evaluator) limitOf(namespace string, v *review.Verdict) (limit nodeLimit) {
	if v.Reason == review.Exempt && (v.Facts.Release == nil || !policy.Underived(v.Facts.Release)) || v.Reason == review.MirrorPod {
		return limit // the chart of an underived release is yet to receive the class, and may apply it
	}
	policies, names := e.state.Policy(), v.Facts.Classes
	if len(names) == 0 {
		if tenancy := policies.Tenancy(namespace); tenancy.Restricted {
			names, limit.fence = tenancy.Allowed, true
		}
	}
	for _, name := range names {
		if class, err := policies.Class(name); err == nil {
			limit.classes = append(limit.classes, class)
		}
	}
	return limit
}

func (l nodeLimit) isEmpty() bool { return len(l.classes) == 0 }

func (l nodeLimit) has(node *corev1.Node) bool {
	if l.fence {
		return slices.ContainsFunc(l.classes, func(class *affinityclass.Class) bool { return class.Has(node) })
	}
	return !slices.ContainsFunc(l.classes, func(class *affinityclass.Class) bool { return !class.Has(node) })
}

// scalesFromZero reports whether an autoscaler adds nodes to the limit.
func (l nodeLimit) scalesFromZero() bool {
	return slices.ContainsFunc(l.classes, (*affinityclass.Class).ScalesFromZero)
}

// spreadsOver reports whether a class asks for a spread over a topology key.
func (l nodeLimit) spreadsOver(key string) bool {
	for _, class := range l.classes {
		for _, spread := range class.Scheduling().TopologySpread {
			if spread.TopologyKey == key {
				return true
			}
		}
	}
	return false
}

// conflict reports whether none of the nodes can mount a volume.
func (l nodeLimit) conflict(claim string, bound *corev1.PersistentVolume, nodes []*corev1.Node) (conflict volume.Conflict, found bool) {
	if !l.fence {
		return volume.Check(claim, bound, nodes, l.classes...)
	}
	var names []string
	for _, class := range l.classes {
		if conflict, found = volume.Check(claim, bound, nodes, class); !found {
			break
		}
		names = append(names, class.Name())
	}
	conflict.Classes = names
	return conflict, found
}

func (l nodeLimit) String() string {
	names := make([]string, len(l.classes))
	for i, class := range l.classes {
		names[i] = fmt.Sprintf("%q", class.Name())
	}
	if l.fence {
		return "the allowed class " + strings.Join(names, " or ")
	}
	return "class " + strings.Join(names, " and ")
}

// selector returns the node constraints that put a node inside the limit.
func (l nodeLimit) selector() string {
	var all []string
	for _, class := range l.classes {
		if all = append(all, class.String()); l.fence {
			break
		}
	}
	return strings.Join(all, " and ")
}

// volumeCache holds the claims and volumes that an Evaluator has listed. It lists them on first use,
// so no volume is read while a Pod inside its class mounts each claim.
type volumeCache struct {
	mu         sync.Mutex
	claims     map[string]*listedClaims // by namespace
	volumes    map[string]*corev1.PersistentVolume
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
func (c *volumeCache) claimsIn(ctx context.Context, objects Objects, namespace string) *listedClaims {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.claims == nil {
		c.claims = map[string]*listedClaims{}
	}
	if c.claims[namespace] == nil {
		c.claims[namespace] = listClaims(ctx, objects, namespace)
	}
	return c.claims[namespace]
}

// retainedClaims returns the bound claims that a workload keeps even while no Pod uses them: those
// that an operator resource owns, and those of a StatefulSet at any ordinal.
func (e *Evaluator) retainedClaims(ctx context.Context, t *Templates) (claims []string, _ error) {
	owner := t.Owner.Object
	if len(t.status.ClaimTemplates) == 0 && workload.Path(owner.GroupKind) != "" {
		return nil, nil
	}
	listed := e.volumes.claimsIn(ctx, e.Objects(), owner.Namespace)
	for _, prefix := range t.status.ClaimPrefixes(owner.Name) {
		claims = append(claims, listed.byPrefix[prefix]...)
	}
	return append(claims, listed.byOwner[claimOwner{owner.GroupKind, owner.Name}]...), listed.err
}

// boundVolume returns the volume that a claim is bound to, or nil if there is none.
func (c *volumeCache) boundVolume(ctx context.Context, objects Objects, namespace, claim string) (*corev1.PersistentVolume, error) {
	listed := c.claimsIn(ctx, objects, namespace)
	name := listed.volumeNames[claim]
	if name == "" {
		return nil, listed.err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.volumes == nil {
		c.volumes = map[string]*corev1.PersistentVolume{}
		c.volumesErr = objects.List(ctx, state.PersistentVolume, "", func(d *manifest.Document) error {
			pv := &corev1.PersistentVolume{}
			if _, err := state.Decode(d.JSON, pv); err != nil {
				return err
			}
			state.Lookup(state.PersistentVolume).Cut(state.Options{}, pv)
			c.volumes[pv.Name] = pv
			return nil
		})
	}
	if c.volumes[name] == nil && c.volumesErr == nil {
		return nil, fmt.Errorf("PersistentVolume %.253s was not found", name)
	}
	return c.volumes[name], c.volumesErr
}

func listClaims(ctx context.Context, objects Objects, namespace string) *listedClaims {
	listed := &listedClaims{volumeNames: map[string]string{}, byPrefix: map[string][]string{}, byOwner: map[claimOwner][]string{}}
	if files, ok := objects.(FileObjects); ok && len(files[state.PersistentVolumeClaim]) == 0 {
		listed.err = &state.Unread{Kind: state.PersistentVolumeClaim, Reason: fmt.Errorf("%s: %w", state.Resource(state.PersistentVolumeClaim), state.ErrNotInFiles)}
		return listed
	}
	listed.err = objects.List(ctx, state.PersistentVolumeClaim, namespace, func(d *manifest.Document) error {
		var claim struct {
			Spec struct {
				VolumeName string `json:"volumeName"`
			} `json:"spec"`
		}
		err := json.Unmarshal(d.JSON, &claim, jsontext.AllowDuplicateNames(true))
		name := d.Object.Name
		if listed.volumeNames[name] = claim.Spec.VolumeName; claim.Spec.VolumeName == "" {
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

// strandedVolumes returns a message for each claim whose bound volume cannot be reached from the
// allowed nodes.
func (e *Evaluator) strandedVolumes(ctx context.Context, namespace string, claims []string, limit nodeLimit) (messages []string, err error) {
	for _, claim := range claims {
		bound, readErr := e.volumes.boundVolume(ctx, e.Objects(), namespace, claim)
		if readErr != nil {
			err = unreadVolumes(readErr)
		}
		if bound == nil {
			continue
		}
		if conflict, found := limit.conflict(claim, bound, e.nodes()); found {
			messages = append(messages, conflict.String())
		} else if missing := e.state.Unread("", state.Node); missing != nil && isPinned(bound) {
			err = unreadVolumes(missing) // only a node shows which class a hostname belongs to
		}
	}
	return messages, err
}

func unreadVolumes(cause error) error {
	return fmt.Errorf("cannot determine whether bound volumes are outside their class: %w", cause)
}

// isPinned reports whether only some nodes can mount a volume.
func isPinned(pv *corev1.PersistentVolume) bool {
	zoneLabels := []string{corev1.LabelTopologyZone, corev1.LabelTopologyRegion, corev1.LabelFailureDomainBetaZone, corev1.LabelFailureDomainBetaRegion}
	return pv.Spec.NodeAffinity != nil && pv.Spec.NodeAffinity.Required != nil || slices.ContainsFunc(zoneLabels, func(key string) bool { return pv.Labels[key] != "" })
}
