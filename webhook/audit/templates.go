package audit

import (
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit/internal/controller"
	"github.com/cozystack/affinityclass/webhook/audit/internal/owners"
	"github.com/cozystack/affinityclass/webhook/review"
)

var (
	deploymentKind  = schema.GroupKind{Group: "apps", Kind: "Deployment"}
	replicaSetKind  = schema.GroupKind{Group: "apps", Kind: "ReplicaSet"}
	statefulSetKind = schema.GroupKind{Group: "apps", Kind: "StatefulSet"}
	daemonSetKind   = schema.GroupKind{Group: "apps", Kind: "DaemonSet"}
	cronJobKind     = schema.GroupKind{Group: "batch", Kind: "CronJob"}
	jobKind         = schema.GroupKind{Group: "batch", Kind: "Job"}
)

// helmHookAnnotation marks an object that Helm creates as a hook.
const helmHookAnnotation = "helm.sh/hook"

// Templates is the compact form of a workload: its Pod templates, the progress of its controller and
// the fields that the owner walk needs. A cache can store it to serve many evaluations.
type Templates struct {
	Owner    manifest.Document // without its JSON
	requests []*review.Request
	err      error

	controlled bool // another known workload controls it
	applied    bool // it is part of a change, and has no Pods yet
	status     controller.Status
	// podDetails describes the Pods of a built-in workload. Its claims are those of all replicas.
	podDetails
	// storage stands in for omitted requests, to find the class that applies to the claims.
	storage *review.Request
}

// Templates reduces a document to its compact form. An object that another known workload controls
// is evaluated through that workload, so its templates are omitted unless it is missing Pods. Those
// Pods come from its own template, which may be older than that of its controller.
func (k *Kinds) Templates(d *manifest.Document) *Templates {
	owner := *d.Object
	t := &Templates{Owner: *d, controlled: k.hasWorkloadController(&owner)}
	_, t.hook = owner.Annotations[helmHookAnnotation]
	if workload.Path(owner.GroupKind) != "" || k.Custom.Has(owner.GroupKind) {
		t.status, t.err = controller.Read(&owner, d.JSON, t.controlled)
		t.needs, t.claims, t.status.Needs = t.status.Needs, t.status.Claims, nil // a Scanner replaces the needs with an equal value
	}
	owner.Annotations, t.Owner.Object = keptAnnotations(owner.Annotations), &owner
	switch {
	case t.err != nil:
	case !t.controlled || t.status.Missing > 0 || workload.Path(owner.GroupKind) == "":
		t.requests, t.err = k.Requests(&t.Owner)
	case len(t.claims) > 0 && owner.GroupKind != replicaSetKind: // an old ReplicaSet names claims that are no longer used
		var requests []*review.Request
		if requests, t.err = k.Requests(&t.Owner); len(requests) > 0 {
			t.storage = requests[0]
		}
	}
	if t.err != nil {
		t.requests = nil // it may hold a nil request
	}
	// Clearing JSON would not be enough: a Document also refers to the text that it was parsed from.
	t.Owner = manifest.Document{
		File: d.File, Index: d.Index, Line: d.Line, End: d.End, Twice: d.Twice,
		APIVersion: d.APIVersion, Object: &owner, GenerateName: d.GenerateName, Defaulted: d.Defaulted,
	}
	return t
}

// keptAnnotations returns the annotations that affect a verdict or name the tool that deployed a workload.
func keptAnnotations(all map[string]string) map[string]string {
	kept := review.RelevantAnnotations(all)
	ofOwner := lineage.OwnerAnnotations(all)
	if len(ofOwner) == 0 {
		return kept
	}
	return labels.Merge(ofOwner, kept)
}

// Requests returns a copy of the admission request for each Pod template.
func (t *Templates) Requests() ([]*review.Request, error) {
	if t.err != nil {
		return nil, t.err
	}
	requests := make([]*review.Request, len(t.requests))
	for i, request := range t.requests {
		requests[i] = new(*request) // the Evaluator writes to it
	}
	return requests, nil
}

// Controlled reports whether another known workload controls this one.
func (t *Templates) Controlled() bool { return t.controlled }

func (t *Templates) key() owners.Key { return owners.KeyOf(t.Owner.Object) }
