package audit

import (
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policyreport"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit/internal/owners"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/admit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/diagnose"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Decision is the former name of Evaluator.
//
// Deprecated: Use Evaluator.
type Decision = Evaluator

// NewDecision calls NewEvaluator.
//
// Deprecated: Use NewEvaluator.
func NewDecision(s *state.State, begin review.Begin, kinds *Kinds, options Options) *Evaluator {
	return NewEvaluator(s, begin, kinds, options)
}

// PolicyReport is the PolicyReport of one namespace.
//
// Deprecated: Use policyreport.Report.
type PolicyReport = policyreport.Report

// PolicyReportKind identifies the PolicyReport resource.
//
// Deprecated: Use policyreport.GroupVersionKind.
var PolicyReportKind = policyreport.GroupVersionKind

// ReportName is the name and the source of the PolicyReports that the server writes.
//
// Deprecated: Use policyreport.Name.
const ReportName = policyreport.Name

// Impact is the former name of Scanner.
//
// Deprecated: Use Scanner.
type Impact = Scanner

// NewImpact calls NewScanner.
//
// Deprecated: Use NewScanner.
func NewImpact(s *state.State, kinds *Kinds) *Scanner { return NewScanner(s, kinds) }

// Standings returns the Standings of a Scan, and records its problems and notes in the Scanner.
//
// Deprecated: Use Scan.
func (sc *Scanner) Standings(ctx context.Context, evaluator *Evaluator) ([]Standing, error) {
	found, err := sc.Scan(ctx, evaluator)
	if err != nil {
		return nil, err
	}

	sc.problems = found.Problems
	for _, err := range found.Unread {
		sc.inventory.NoteUnread("", err)
	}

	standings := make([]Standing, len(found.Standings))
	for i, st := range found.Standings {
		standings[i] = *st
	}
	return standings, nil
}

// Problems returns the problems that Standings found.
//
// Deprecated: Use Scan.Problems.
func (sc *Scanner) Problems() []Problem { return sc.problems }

// AddDenial is the former name of AddEvent.
//
// Deprecated: Use AddEvent.
func (sc *Scanner) AddDenial(event *corev1.Event) { sc.AddEvent(event) }

// NoteUnreadObjects is like Note for Pods or workloads of a kind that could not be read.
//
// Deprecated: Load records them.
func (sc *Scanner) NoteUnreadObjects(kind schema.GroupKind, unread string) {
	sc.noteUnreadObjects(kind, "", errors.New(unread))
}

// Supersede clears the denial of a scheduled Pod that its owner would replace with an admitted one. It reads the
// Pod's top-level owner. If the owner's templates are admitted and the Pod lacks a constraint of theirs, it changes
// the verdict to Allowed and returns true.
//
// Deprecated: Use Standing.Outdated, which also compares revisions.
func (e *Evaluator) Supersede(ctx context.Context, pod *Pod, v *review.Verdict) bool {
	top := admit.TopKey(v)
	if pod.Node == "" || !admit.ViolatesClass(v.Kind, v.Reason) || !inventory.Kinds(*e.Kinds).ProducesPods(top.GroupKind) {
		return false
	}

	document, _ := e.Objects().Get(ctx, top.GroupKind, top.Namespace, top.Name) // without the owner, the denial stands
	if document == nil {
		return false
	}

	t := e.Templates(document).compact
	for _, request := range t.Requests {
		if template := e.Verdict(ctx, new(*request)); !template.Admits() {
			return false
		}
	}

	if len(t.Requests) == 0 || t.KeepsRevision(pod.Metadata.Name) {
		return false
	}
	var noControllers []*inventory.Controller // IsOlder then compares constraints instead of revisions
	if !inventory.IsOlder(&review.Request{Pod: pod.Pod}, noControllers, t) {
		return false
	}

	*v = review.Verdict{Kind: review.Allowed, Reason: review.ContractKept, Facts: v.Facts}
	return true
}

// ListOwners lists the built-in workloads in a namespace, or in all namespaces if it is empty. It skips
// kinds that the user may not list.
//
// Deprecated: Use Scanner.Owners.
func ListOwners(ctx context.Context, c feed.Cluster, namespace string) (*Owners, error) {
	o := &Owners{known: map[owners.Key]*lineage.Object{}}
	for _, each := range workload.BuiltIn() {
		err := c.Each(ctx, feed.Metadata(each.GroupVersionKind), func(object client.Object) error {
			kept := lineage.FromMeta(each.GroupKind(), object)
			kept.Annotations = lineage.OwnerAnnotations(kept.Annotations)
			kept.Labels = lineage.OwnerLabels(kept.Labels)
			o.known[owners.KeyOf(kept)] = kept
			return nil
		}, client.InNamespace(namespace))
		if err != nil && !meta.IsNoMatchError(err) && !apierrors.IsForbidden(err) {
			return nil, fmt.Errorf("list %s: %w", each.Plural, err)
		}
	}
	return o, nil
}

// Findings returns what the change makes worse for the object, as the values of affinityctl's --fail-on: denied,
// warned, pending, missing, outside, foreign, unknown and capacity.
//
// Deprecated: Use Conclusions.
func (c *ImpactChange) Findings() (found []string) {
	compared := c.toCompareChange()
	add := func(value string, results ...diagnose.Result) {
		if slices.ContainsFunc(results, compared.Causes) {
			found = append(found, value)
		}
	}

	add("denied", diagnose.ResultDenied)
	add("warned", diagnose.ResultTolerated)
	add("pending", diagnose.ResultPending, diagnose.ResultPreempts, diagnose.ResultEvicted)
	add("missing", diagnose.ResultEvicted, diagnose.ResultMismatched)
	add("outside", diagnose.ResultOutside)
	add("foreign", diagnose.ResultForeign)
	add("unknown", diagnose.ResultUnknown)
	add("capacity", diagnose.ResultCapacity)
	return found
}
