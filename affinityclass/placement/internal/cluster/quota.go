package cluster

import (
	"cmp"
	"slices"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// This file computes the quota usage of a request, which is a Pod or a Machine (a Kairon virtual machine) that is
// to be placed. A simulation charges and releases usage in its Overlay with ClaimQuota. QuotasOf adds those
// changes to the usage that the cluster reports.

// Quota holds the hard limits and current usage of one quota.
type Quota struct {
	objectKey
	Hard []podinfo.ResourceAmount // sorted by name
	Used map[string]int64
}

// MachineQuota limits the Machines of a namespace. Hard may contain machines (a count), cpu and
// memory. Usage is computed from the scheduled Machines.
type MachineQuota struct {
	Namespace, Name string
	Hard            v1.ResourceList
}

// SetMachineQuota adds or updates a quota for Machines.
func (s *Snapshot) SetMachineQuota(object MachineQuota) {
	q := &v1.ResourceQuota{Spec: v1.ResourceQuotaSpec{Hard: object.Hard.DeepCopy()}}
	q.Namespace, q.Name = object.Namespace, object.Name
	s.put(MachineQuotas, q)
}

// QuotasOf returns the quotas whose namespace and scopes match the request, sorted by name.
func (o *Overlay) QuotasOf(r *podinfo.PodInfo) []*Quota {
	kind := ResourceQuotas
	if r.Kind == podinfo.Machine {
		kind = MachineQuotas
	}

	// The snapshot keeps quotas in the same object store as volumes and claims. The field o.Storage is something
	// else: a view of the storage state that includes the overlay's changes.
	quotas := o.storage.objects[kind]

	var found []*Quota
	for key, object := range quotas {
		q, _ := object.(*v1.ResourceQuota)
		if key.Namespace != r.Object.Namespace || !r.InScopes(&q.Spec) {
			continue
		}

		// Kubernetes enforces status.hard. A quota from a file and a MachineQuota have only spec.hard.
		hard := q.Status.Hard
		if len(hard) == 0 {
			hard = q.Spec.Hard
		}
		id := objectKey{kind, key}
		found = append(found, &Quota{objectKey: id, Hard: podinfo.AmountsOf(hard), Used: o.currentUsage(id, q.Status.Used)})
	}

	slices.SortFunc(found, func(a, b *Quota) int { return cmp.Compare(a.Name, b.Name) })
	return found
}

// currentUsage returns a quota's reported usage plus changes in this overlay. For a MachineQuota it
// sums the scheduled Machines.
func (o *Overlay) currentUsage(q objectKey, reported v1.ResourceList) map[string]int64 {
	used := map[string]int64{}
	for _, one := range podinfo.AmountsOf(reported) {
		used[one.Name] = one.Amount
	}

	add := func(more map[string]int64) {
		for name, amount := range more {
			used[name] += amount
		}
	}
	if q.kind == MachineQuotas {
		for key, p := range o.machines {
			if key.Namespace == q.Namespace {
				add(p.quotaUsage(nil)) // a MachineQuota does not count limits
			}
		}
	}
	add(o.claimed[q])
	return used
}

// quotaUsage returns the usage of a scheduled Pod with the given limits, by quota resource name.
func (p *Placed) quotaUsage(limits []podinfo.ResourceAmount) map[string]int64 {
	if p.stopped {
		return nil
	}
	return (&podinfo.PodInfo{Kind: p.Kind, Requests: p.Usage.list(), Limits: limits}).QuotaUsage()
}

// OwnUsage returns what a request that is already scheduled contributes to quota usage, so that it
// is not charged twice. The snapshot does not store limits, so they are assumed to be unchanged.
//
// It returns nil for a new Pod. It also returns nil for a Pod that was evicted in this overlay. A simulated drain
// (placement.Overlay.Rank) releases the usage of such a Pod first, so its replacement is charged in full.
func (o *Overlay) OwnUsage(r *podinfo.PodInfo) map[string]int64 {
	if self := o.findExisting(r); self != nil {
		return self.quotaUsage(r.Limits)
	}
	return nil
}

// QuotaUsageOf returns the request's usage by quota resource name. It includes the claims that a
// StatefulSet must create before the Pod.
func (o *Overlay) QuotaUsageOf(r *podinfo.PodInfo) map[string]int64 {
	usage := r.QuotaUsage()
	for i := range r.Volumes {
		v := &r.Volumes[i]
		fromStatefulSet := v.Template != nil && !v.Ephemeral
		if !fromStatefulSet {
			continue
		}
		claimsWereLoaded := o.Storage.Read(PersistentVolumeClaims)
		if !claimsWereLoaded {
			continue // the claim may exist and be counted already
		}
		key := types.NamespacedName{Namespace: r.Object.Namespace, Name: v.Claim(r.Object.Name)}
		if o.Storage.Claim(key) != nil {
			continue // the quota already counts the claim
		}

		// A claim counts towards the totals, and again towards those of its StorageClass.
		claim := v.Template.DeepCopy()
		o.Storage.Complete(claim) // sets the default StorageClass
		prefixes := []string{""}
		if class := claim.Spec.StorageClassName; class != nil {
			prefixes = append(prefixes, *class+".storageclass.storage.k8s.io/")
		}

		usage["count/persistentvolumeclaims"]++
		for _, prefix := range prefixes {
			usage[prefix+"persistentvolumeclaims"]++
			usage[prefix+"requests.storage"] += podinfo.AmountOf(v1.ResourceStorage, *claim.Spec.Resources.Requests.Storage())
		}
	}
	return usage
}

// ClaimQuota charges the request's usage to its quotas if times is 1, and releases it if times is -1.
//
// own is for a charge: it is what the quotas already count for the request, such as the result of OwnUsage. A Pod
// that needs 3 CPUs and already counts with 2 is charged 1. For a release, pass nil, which releases the whole usage.
func (o *Overlay) ClaimQuota(r *podinfo.PodInfo, times int64, own map[string]int64) {
	for _, q := range o.QuotasOf(r) {
		if o.claimed[q.objectKey] == nil {
			o.claimed[q.objectKey] = map[string]int64{}
		}
		for name, amount := range o.QuotaUsageOf(r) {
			change := amount - own[name]
			o.claimed[q.objectKey][name] += times * change
		}
	}
}
