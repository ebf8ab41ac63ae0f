package inventory

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/cozystack/affinityclass/cmd/internal/scan/owners"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Controller is the compact form of an object that creates Pods, such as a Deployment, a ReplicaSet or an operator's
// resource: its Pod templates, its progress and the metadata that is needed to follow owner references.
//
// Its parent is the workload that controls it, if any, as a Deployment controls a ReplicaSet.
type Controller struct {
	Object Object
	// Owner is the metadata of this object itself, which is an owner of its Pods. Its parent is in Owner.Owners.
	Owner      *lineage.Object
	Requests   []*review.Request // an admission request for each template; nil if it is evaluated through its parent
	Err        error             // why the templates could not be read
	Controlled bool              // it has a parent
	Status     ControllerStatus
	// PodDetails describes the Pods of a built-in workload. It supplies the fields Hook (the object is a Helm hook),
	// Claims (the PersistentVolumeClaims of all replicas) and FullSpec (what affects scheduling and is not in a
	// request, such as resource requests).
	PodDetails
	// Storage is set in place of Requests if only the workload's claims are checked. It is the request for one
	// template, which is enough to find the class that applies to the claims.
	Storage *review.Request
	// Daemon is the template of a DaemonSet, even if that is evaluated through its parent.
	Daemon *review.Request

	// The remaining fields are set only if the scan predicts a change that applies this object.

	// Mutated is true if the applied template includes node constraints that another webhook is assumed to add.
	Mutated bool

	// ReplacesPods is true if the change alters the template, or lets the controller replace Pods of an older template that it
	// has kept so far.
	ReplacesPods bool
	// RevertsTo is the ReplicaSet that already has the new template of a Deployment, or nil. Its running Pods stay.
	RevertsTo *Controller

	before *Controller // the stored version; nil if the change creates the object
}

// AsStored returns the workload as it is in the cluster, without a predicted change.
func (t *Controller) AsStored() *Controller { return cmp.Or(t.before, t) }

// GetsNewPods reports whether a predicted change gives a workload that is not idle another template or more replicas.
func (t *Controller) GetsNewPods() bool {
	return !t.Status.Idle && (t.ReplacesPods || t.Status.Wanted > t.AsStored().Status.Wanted)
}

// IsBeyond reports whether a StatefulSet with that many replicas has no Pod of the given name.
func (t *Controller) IsBeyond(pod string, replicas int) bool {
	ordinal, err := strconv.Atoi(strings.TrimPrefix(pod, t.Object.Name+"-"))
	return err == nil && ordinal >= t.Status.FirstOrdinal+replicas
}

// Key identifies the workload.
func (t *Controller) Key() owners.Key { return owners.KeyOf(t.Owner) }
