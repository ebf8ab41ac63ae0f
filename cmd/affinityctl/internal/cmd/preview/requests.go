package preview

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// This file turns the manifests, or the named workload, into placement requests.
// It works in two passes. readDocuments first adds objects such as claims, Namespaces and quotas to the state,
// so that a workload sees them even if they follow it in the files. requests then builds the Pods of each
// workload.

// requests returns one placement request per Pod or Machine of the manifests or the named workload. It also
// records in s the documents, the workload of each request and everything that it left out. The report's
// notes and scanStored read those records, so they must run afterwards.
func (o *Options) requests(ctx context.Context, src *source.Source, s *previewState, overrides *priorityOverrides) ([]*placement.Request, error) {
	nodeNames := s.Placement().NodeNames()
	if o.Replicas != nil && *o.Replicas < 0 {
		return nil, fmt.Errorf("--replicas %d must not be negative", *o.Replicas)
	}

	documents, err := o.readDocuments(ctx, src, s)
	if err != nil {
		return nil, err
	}
	// A named owner, such as a HelmRelease, can resolve to several workloads or to a bare Pod. There is then
	// no single replica count for --replicas to override.
	isNamed := o.Object != nil
	if o.Replicas != nil && isNamed && (len(documents) > 1 || documents[0].Object.GroupKind == state.Pod) {
		return nil, fmt.Errorf("--replicas applies only to manifests and workloads: %s is neither", o.Object)
	}
	s.documents = documents
	s.workloadOf = map[*placement.Request]inventory.Object{}

	checker := s.newAdmissionChecker(src)
	autoscalers, err := s.readAutoscalers()
	if err != nil {
		return nil, err
	}

	var all []*placement.Request
	anyPodSpec := false
	for _, d := range documents {
		// Decide how many Pods to build, and how they relate to the running ones. Without --replicas, a manifest
		// that sets no count keeps the stored one.
		copies := placement.Copies{Nodes: nodeNames, Replicas: o.Replicas}
		copies.Most = o.maxPods(len(nodeNames), d)
		update, sample := s.update(ctx, d)
		copies.Update = update
		if o.Replicas == nil {
			copies.Replicas = s.scaledReplicas(ctx, d, autoscalers)
		}

		isExistingPod := d.Object.UID != "" && s.existing.podUIDs.Has(d.Object.UID)
		found, hasPodSpec, err := placementRequests(s.model, d, sample, copies, isExistingPod)
		if err != nil {
			return nil, o.withPosition(d, err)
		}
		if !hasPodSpec {
			s.recordSkipped(d)
			continue
		}
		// Bound applies the limit on Pods to the total so far, and not only to this document.
		if err := cmp.Or(checkNamespace(d), copies.Bound(len(all)+len(found))); err != nil {
			return nil, o.withPosition(d, err)
		}

		if !isExistingPod {
			if err := s.checkAdmission(ctx, checker, d, found); err != nil {
				s.gapNotes, s.partial = append(s.gapNotes, err.Error()), true
			}
		}

		anyPodSpec = true
		// A workload without Pods is scaled to zero. That needs no note if the user passed --replicas 0.
		if len(found) == 0 && o.Replicas == nil {
			s.idle = append(s.idle, d.Object.String())
		}
		for _, request := range overrides.apply(d.Object.Kind, d.Object.Name, found) {
			all = append(all, request)
			s.workloadOf[request] = inventory.ObjectOf(d)
		}
		if s.isSnapshot() {
			s.coverage.AddWorkload(d.Object.GroupKind, d.Object.Namespace, d.JSON)
		}
	}

	switch {
	case anyPodSpec:
		return s.dropSkippedDaemonPods(all), overrides.checkAllUsed()
	case len(s.unevaluated) > 0:
		return nil, fmt.Errorf("nothing to preview: the Pod specs of %s are unknown; preview a Pod or a built-in workload instead", output.Some(s.unevaluated, advise.MaxNames))
	}
	return nil, errors.New("nothing to preview: the files contain no Pod, workload or Machine")
}

// withPosition adds the file and line of a document to an error, if the document comes from a manifest.
func (o *Options) withPosition(d *manifest.Document, err error) error {
	if o.Object != nil {
		return err
	}
	return &manifest.Error{File: d.File, Index: d.Index, Line: d.Line, Err: err}
}

// checkNamespace rejects a namespace that cannot exist, such as an unsubstituted variable. The quotas
// and the policy of the real one would be missed.
func checkNamespace(d *manifest.Document) error {
	if name := d.Object.Namespace; name != "" && len(validation.IsDNS1123Label(name)) > 0 {
		return fmt.Errorf("metadata.namespace: %q is not a valid namespace name", name)
	}
	return nil
}

// recordSkipped records an object without a Pod template, if it may create Pods. An entry in s.unevaluated
// makes the report incomplete. An entry in s.unknownKinds only adds a note: it is for a custom kind that
// shows no sign of creating Pods.
func (s *previewState) recordSkipped(d *manifest.Document) {
	kind := d.Object.GroupKind
	switch {
	case check.MakesPods(d):
		s.unevaluated = append(s.unevaluated, d.Object.String())
	case state.Lookup(kind) != nil, strings.HasSuffix(kind.Group, ".k8s.io"), len(scheme.Scheme.VersionsForGroupKind(kind)) > 0:
		// This project or Kubernetes defines the kind, and it creates no Pods.
	case scheme.Scheme.IsGroupRegistered(kind.Group):
		// An unknown kind in a built-in group, such as apps, is probably a misspelled workload.
		s.unevaluated = append(s.unevaluated, d.Object.String())
	case !slices.Contains(s.unknownKinds, kind.String()):
		s.unknownKinds = append(s.unknownKinds, kind.String())
	}
}

// readDocuments returns the named workload, or the objects of the manifests. Those that affect the
// placement of the others are applied to the state first, wherever they are in the files.
func (o *Options) readDocuments(ctx context.Context, src *source.Source, s *previewState) ([]*manifest.Document, error) {
	if o.Object != nil {
		return s.findNamed(ctx, *o.Object)
	}

	var documents []*manifest.Document
	err := src.ManifestReader(s.namespace).Each(o.Manifests, func(d *manifest.Document) error {
		findings, err := files.Inspect(d, o.Strict)
		if err != nil {
			return err
		}
		if err := source.PrintWarnings(src.Stderr, findings); err != nil {
			return err
		}
		if err := s.apply(d); err != nil {
			return err
		}
		documents = append(documents, new(*d))
		return nil
	})
	return documents, err
}

// apply adds an object from the manifests to the in-memory state, if it affects the placement of Pods.
// Storage objects go to the scheduler model, and the objects that admission reads go to the Pod model.
func (s *previewState) apply(d *manifest.Document) error {
	kind := d.Object.GroupKind
	isStorage := slices.Contains(state.Storage(s.Options()), kind)
	admissionKinds := append(state.Admission(), state.Namespace, state.AffinityClass, state.AffinityExemption, state.ResourceQuota)
	if !isStorage && !slices.Contains(admissionKinds, kind) {
		return nil
	}

	object, _, err := state.Lookup(kind).Decode(d.JSON, d.Object.Namespace)
	if err != nil {
		return err
	}
	if isStorage {
		// Expect adds the object only if none of that name exists. An existing claim or volume has a
		// status, which the manifest lacks.
		s.Placement().Expect(object)
		return nil
	}

	// Applying a Namespace keeps what others have set, and applying a quota keeps its usage.
	// The first lookup asks for a *corev1.Namespace, so it finds nothing for any other kind.
	if stored, ok := state.Object[*corev1.Namespace](s.State, kind, client.ObjectKey{Name: object.GetName()}); ok {
		object.SetLabels(labels.Merge(stored.Labels, object.GetLabels()))
		object.SetAnnotations(labels.Merge(stored.Annotations, object.GetAnnotations()))
	}
	if quota, ok := object.(*corev1.ResourceQuota); ok {
		quota.Status.Hard = nil // ignore the old limits in an exported manifest, so that spec.hard applies
		if stored, ok := state.Object[*corev1.ResourceQuota](s.State, kind, client.ObjectKeyFromObject(quota)); ok {
			quota.Status.Used = stored.Status.Used
		}
	}
	return s.model.Apply(kind, object)
}

// dropSkippedDaemonPods removes and counts the Pods that the DaemonSet controller would not create.
// If that would remove every Pod it keeps them all, so that the report shows why.
func (s *previewState) dropSkippedDaemonPods(all []*placement.Request) []*placement.Request {
	isSkipped := func(r *placement.Request) bool { return !s.Placement().Expected(r) }
	kept := slices.DeleteFunc(slices.Clone(all), isSkipped)
	if len(kept) == 0 {
		return all
	}
	s.skippedDaemonPods = len(all) - len(kept)
	return kept
}
