package audit

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

var (
	deploymentKind  = schema.GroupKind{Group: "apps", Kind: "Deployment"}
	replicaSetKind  = schema.GroupKind{Group: "apps", Kind: "ReplicaSet"}
	statefulSetKind = schema.GroupKind{Group: "apps", Kind: "StatefulSet"}
	daemonSetKind   = schema.GroupKind{Group: "apps", Kind: "DaemonSet"}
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

	controlled bool   // another known workload controls it
	missing    int    // Pods that its controller wants and does not have
	idle       bool   // it wants no Pods now: it is suspended, finished or scaled to zero
	halted     bool   // a deleted Pod may be recreated from an older template
	revision   string // identifies its current template, if its controller records that
	partition  int    // the number of leading replicas that a StatefulSet keeps at an older revision
	wanted     int    // the number of Pods to schedule; 0 for a DaemonSet, whose Pods have their nodes
	ordered    bool   // it creates each Pod only after the previous one is ready
	rollsOut   bool   // kubectl rollout restart replaces all its Pods
	// podDetails describes the Pods of a built-in workload. Its claims are those of all replicas.
	podDetails
	sharedClaims, firstOrdinal int // the number of leading claims that every replica uses; see Spec.Ordinals
	// claimPrefixes holds the names of a StatefulSet's claims without their ordinals.
	claimPrefixes []string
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
	t.revision = cmp.Or(owner.Annotations["deployment.kubernetes.io/revision"], owner.Annotations["deprecated.daemonset.template.generation"])
	t.revision, owner.Annotations = bounded.Shorten(t.revision, 20), keptAnnotations(owner.Annotations)
	t.Owner.Object = &owner
	if builtIn := workload.Path(owner.GroupKind) != ""; builtIn || k.Custom.Has(owner.GroupKind) {
		var w workloadStatus
		err := json.Unmarshal(d.JSON, &w, json.MatchCaseInsensitiveNames(true), jsontext.AllowDuplicateNames(true))
		switch {
		case err == nil:
			t.setStatus(&w, builtIn)
		case builtIn: // an operator may use the same field names with other types
			t.err = err
		}
	}
	switch {
	case t.err != nil:
	case !t.controlled || t.missing > 0 || workload.Path(owner.GroupKind) == "":
		t.requests, t.err = k.Requests(&t.Owner)
	case len(t.claims) > 0 && owner.GroupKind != replicaSetKind: // an old ReplicaSet names claims that are no longer used
		var requests []*review.Request
		if requests, t.err = k.Requests(&t.Owner); len(requests) > 0 {
			t.storage = requests[0]
		}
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

func (t *Templates) key() ownerKey { return keyOf(t.Owner.Object) }

// workloadStatus holds the fields of a workload that show which Pods it wants and has.
type workloadStatus struct {
	Spec struct {
		Replicas, Parallelism, Completions *int
		Suspend, Paused                    bool
		PodManagementPolicy                string
		UpdateStrategy                     struct {
			Type          string
			RollingUpdate struct{ Partition int }
		}

		Template    templateDetails
		JobTemplate struct {
			Spec struct{ Template templateDetails }
		}
		VolumeClaimTemplates []struct{ Metadata struct{ Name string } }
		Ordinals             struct{ Start int }
	}
	Status struct {
		Replicas, UpdatedReplicas                      int
		DesiredNumberScheduled, CurrentNumberScheduled int
		Succeeded                                      int
		Active                                         any // a number in a Job, and a list in a CronJob
		Conditions                                     []condition

		CurrentRevision, UpdateRevision string // of a StatefulSet
		StableRS, CurrentPodHash        string // the revisions of an Argo Rollout
	}
}

type templateDetails struct {
	Spec struct {
		podNeeds
		Volumes []podVolume
	}
}

type condition struct{ Type, Status string }

// maxClaims limits the claim names that are derived for one StatefulSet, because a tenant chooses its
// replica count. Other claims are found by their prefix.
const maxClaims = 256

func (t *Templates) setStatus(w *workloadStatus, builtIn bool) {
	spec, status := &w.Spec, &w.Status
	has := func(kind, value string) bool { return slices.Contains(status.Conditions, condition{kind, value}) }
	t.idle = spec.Suspend
	t.halted = spec.Paused || !builtIn && spec.UpdateStrategy.RollingUpdate.Partition > 0 || has("Progressing", "False") || status.StableRS != status.CurrentPodHash
	if !builtIn {
		return
	}
	t.rollsOut = !t.halted && spec.UpdateStrategy.Type != "OnDelete" && t.Owner.Object.Group == "apps" && t.Owner.Object.GroupKind != replicaSetKind
	replicas := valueOrOne(spec.Replicas)
	t.idle = t.idle || replicas == 0 || has("Complete", "True") || has("Failed", "True")
	switch kind := t.Owner.Object.GroupKind; {
	case t.idle:
	case kind.Kind == "CronJob":
		t.wanted = 1
	case kind == deploymentKind:
		t.wanted, t.missing = replicas, replicas-min(status.Replicas, status.UpdatedReplicas)
	case kind == daemonSetKind:
		t.missing = status.DesiredNumberScheduled - status.CurrentNumberScheduled
	case kind == jobKind:
		wanted := valueOrOne(spec.Parallelism)
		if spec.Completions != nil {
			wanted = min(wanted, *spec.Completions-status.Succeeded)
		}
		active, _ := status.Active.(float64)
		t.wanted, t.missing = wanted, wanted-int(active)
	case spec.Replicas != nil || !t.controlled:
		t.wanted, t.missing = replicas, replicas-status.Replicas
	}
	if t.needs = new(spec.Template.Spec.podNeeds); t.Owner.Object.Kind == "CronJob" {
		t.needs = new(spec.JobTemplate.Spec.Template.Spec.podNeeds)
	}
	t.needs.clamp()
	if t.Owner.Object.GroupKind == statefulSetKind {
		t.revision, t.ordered, t.firstOrdinal = status.UpdateRevision, spec.PodManagementPolicy != "Parallel", spec.Ordinals.Start
		if t.revision == "" || t.revision != status.CurrentRevision {
			t.partition = spec.UpdateStrategy.RollingUpdate.Partition
		}
	}
	t.missing = max(0, t.missing)
	if t.idle && t.Owner.Object.GroupKind == jobKind && !spec.Suspend {
		return // a finished Job creates no more Pods
	}
	t.claims = claimNames(slices.Concat(spec.Template.Spec.Volumes, spec.JobTemplate.Spec.Template.Spec.Volumes))
	t.sharedClaims = len(t.claims)
	for _, claim := range spec.VolumeClaimTemplates {
		prefix := fmt.Sprintf("%.253s-%s-", claim.Metadata.Name, t.Owner.Object.Name)
		if len(t.claimPrefixes) < maxClaims {
			t.claimPrefixes = append(t.claimPrefixes, prefix)
		}
		for ordinal := 0; ordinal < max(1, replicas) && len(t.claims) < maxClaims; ordinal++ { // the claims outlive a scale to zero
			t.claims = append(t.claims, fmt.Sprint(prefix, spec.Ordinals.Start+ordinal))
		}
	}
}

// claimsOf returns the claims of the n-th replica.
func (t *Templates) claimsOf(n int) []string {
	claims := t.claims[:t.sharedClaims:t.sharedClaims]
	for _, prefix := range t.claimPrefixes {
		claims = append(claims, fmt.Sprint(prefix, t.firstOrdinal+n))
	}
	return claims
}

func valueOrOne(number *int) int {
	if number == nil {
		return 1
	}
	return *number
}
