package adopt

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/go-json-experiment/json"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	k8slabels "k8s.io/apimachinery/pkg/labels"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	auditcmd "github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/audit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// This file turns off enforcement in a namespace, reversing "affinityctl adopt".

// webhookExitTimeout is how long the API server may take to stop calling the webhooks after the
// enforce label is removed.
const webhookExitTimeout = 15 * time.Second

// platformAdvice is the way to ungovern a namespace that has no enforce label.
const platformAdvice = "add it to the chart value excludedNamespaces, or uninstall the chart first"

// platformWebhooks are the chart's Pod webhooks for the namespaces that platformNamespaces selects.
var platformWebhooks = []string{"mutate-pod-platform.affinity.cozystack.io", "mutate-pod-all.affinity.cozystack.io"}

// undoPlan is the change that --undo makes to one Namespace.
type undoPlan struct {
	namespace *corev1.Namespace
	labels    map[string]*string // a nil value removes the label
	report    *UndoReport
}

// Undo reports the fields that the server derived in the namespaces. With Apply it removes each
// namespace's enforce and inject labels, then those fields, and then its annotations. With Inject it only turns off
// injection. It needs no running server. As in kubectl, an error in one namespace does not stop the others, so Undo
// can return both reports and an error.
func Undo(ctx context.Context, src *source.Source, o Options, namespaces []*corev1.Namespace) ([]*UndoReport, error) {
	cluster, err := src.Connect()
	if err != nil {
		return nil, err
	}
	c, err := client.New(cluster.Config, client.Options{Mapper: cluster.Mapper})
	if err != nil {
		return nil, exit.Unavailable(err)
	}

	// 1. Plan each namespace.
	makePlan := planUngoverning
	if o.Inject {
		makePlan = planStoppingInjection
	}
	var plans []*undoPlan
	var errs []error
	for _, namespace := range namespaces {
		plan, err := makePlan(ctx, fork(src), c, namespace)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		plans = append(plans, plan)
	}

	// 2. Evaluate the plans together.
	if err := o.refuseHarmfulPlans(ctx, src, plans); err != nil {
		return nil, errors.Join(append(errs, err)...)
	}

	// 3. Carry out those that are left.
	var reports []*UndoReport
	for _, plan := range plans {
		if err := o.carryOut(ctx, fork(src), c, plan); err != nil {
			errs = append(errs, err)
			continue
		}
		reports = append(reports, plan.report)
	}
	return reports, errors.Join(errs...)
}

// fork returns a source for other namespaces, because a source caches its namespace.
func fork(src *source.Source) *source.Source {
	forked := src.Fork()
	forked.Stderr = src.Stderr
	return forked
}

// planUngoverning plans to remove everything of ours from a namespace.
func planUngoverning(ctx context.Context, src *source.Source, c client.Client, namespace *corev1.Namespace) (*undoPlan, error) {
	others := maps.Clone(namespace.Labels)
	delete(others, policy.EnforceLabel)
	rest, governed := src.Rules.Scope.Read(namespace.Name, others)
	if rest.Unlabelled {
		return nil, fmt.Errorf("platformNamespaces.all governs namespace %s in %s mode even without the label %s; to go back to that, remove the label; to stop governing it, %s",
			namespace.Name, rest.Mode, policy.EnforceLabel, platformAdvice)
	}
	if governed {
		return nil, fmt.Errorf("namespace %s is governed through the platform label %s; %s", namespace.Name, src.Rules.Scope.PlatformKey, platformAdvice)
	}
	if err := checkNoWebhookSelects(ctx, c, namespace.Name, others); err != nil {
		return nil, err
	}

	releases, err := planUndo(ctx, c, namespace.Name)
	if err != nil {
		return nil, exit.Unavailable(err)
	}

	report := &UndoReport{Namespace: namespace.Name, Releases: releases, Annotations: removableAnnotations(namespace)}
	labels := map[string]*string{}
	if metav1.HasLabel(namespace.ObjectMeta, policy.EnforceLabel) {
		labels[policy.EnforceLabel] = nil
		report.RemovesLabel = true
	}
	if metav1.HasLabel(namespace.ObjectMeta, policy.InjectLabel) {
		labels[policy.InjectLabel] = nil
		report.StopsInjection = true
	}
	return &undoPlan{namespace, labels, report}, nil
}

// planStoppingInjection plans to turn off injection and leave the namespace governed. It refuses the plan if deny
// mode would then reject Pods.
func planStoppingInjection(ctx context.Context, src *source.Source, _ client.Client, namespace *corev1.Namespace) (*undoPlan, error) {
	plan := &undoPlan{namespace: namespace, report: &UndoReport{Namespace: namespace.Name, Releases: []UndoneRelease{}, injectionOnly: true}}
	settings, governed := src.Rules.Scope.Read(namespace.Name, namespace.Labels)
	if !settings.Inject {
		return plan, nil
	}

	if governed && settings.Mode == policy.Deny {
		without, err := auditcmd.Run(ctx, src, auditcmd.Options{Namespace: namespace.Name, Mode: policy.Deny, Inject: new(false), DryRun: true})
		if err != nil {
			return nil, err
		}
		if hasDenials(&without.Summary) {
			plan.report.Blocking = onlyDenials(without.Report)
		}
	}

	var value *string
	others := maps.Clone(namespace.Labels)
	delete(others, policy.InjectLabel)
	if platform, _ := src.Rules.Scope.Read(namespace.Name, others); platform.Inject {
		value = new("false") // overrides platformNamespaces.inject
	}
	plan.labels = map[string]*string{policy.InjectLabel: value}
	plan.report.StopsInjection = true
	return plan, nil
}

// carryOut completes the report of a plan. With Apply it also makes the changes, unless the plan was refused.
func (o *Options) carryOut(ctx context.Context, src *source.Source, c client.Client, plan *undoPlan) error {
	name, report := plan.namespace.Name, plan.report
	if report.failed() {
		plan.report = &UndoReport{Namespace: name, Releases: []UndoneRelease{}, Blocking: report.Blocking, Stranded: report.Stranded, injectionOnly: o.Inject}
		return nil
	}

	if o.Inject {
		report.Applied = o.Apply && report.StopsInjection
		if !report.Applied {
			return nil
		}
		return setLabels(ctx, c, name, plan.labels)
	}

	remaining, err := findRemaining(ctx, src, name)
	if err != nil {
		return err
	}
	report.Remaining = remaining
	report.Applied = o.Apply
	if !o.Apply {
		return nil
	}
	return ungovern(ctx, c, plan)
}

// ungovern removes the labels of a namespace, the derived fields of its releases, and its annotations.
func ungovern(ctx context.Context, c client.Client, plan *undoPlan) error {
	name, report := plan.namespace.Name, plan.report
	labelled := len(plan.labels) > 0
	if labelled {
		if err := setLabels(ctx, c, name, plan.labels); err != nil {
			return err
		}

		// Plan again, since a release may have been derived in the meantime.
		releases, err := planUndo(ctx, c, name)
		if err != nil {
			return exit.Unavailable(err)
		}
		report.Releases = releases
	}

	for i, release := range report.Releases {
		err := undoRelease(ctx, c, client.ObjectKey{Namespace: name, Name: release.Name})
		if errors.Is(err, errStillGoverned) && labelled && i == 0 {
			// Without its label the namespace has the platform's mode, which may be stricter.
			err = errors.Join(err, setLabels(ctx, c, name, plan.presentLabels()))
		}
		if err != nil {
			return exit.Unavailable(fmt.Errorf("undo HelmRelease %s/%s, after %d of %d releases: %w", name, release.Name, i, len(report.Releases), err))
		}
	}
	return removeAnnotations(ctx, c, name, report.Annotations)
}

// presentLabels returns the values that the labels of a plan had before it.
func (p *undoPlan) presentLabels() map[string]*string {
	present := map[string]*string{}
	for key := range p.labels {
		present[key] = new(p.namespace.Labels[key])
	}
	return present
}

// checkNoWebhookSelects returns an error if the server's Pod webhook selects a namespace with these
// labels. That finds platformNamespaces when the command is run without --platform-label.
func checkNoWebhookSelects(ctx context.Context, c client.Client, namespace string, namespaceLabels k8slabels.Set) error {
	var configurations admissionv1.MutatingWebhookConfigurationList
	if err := c.List(ctx, &configurations); err != nil {
		return exit.Unavailable(fmt.Errorf("list MutatingWebhookConfigurations: %w", err))
	}
	for _, configuration := range configurations.Items {
		for _, webhook := range configuration.Webhooks {
			if !slices.Contains(platformWebhooks, webhook.Name) {
				continue
			}
			selector, err := metav1.LabelSelectorAsSelector(webhook.NamespaceSelector)
			if err != nil {
				return fmt.Errorf("MutatingWebhookConfiguration %s: %w", configuration.Name, err)
			}
			if selector.Matches(namespaceLabels) {
				return fmt.Errorf("namespace %s is governed through the chart value platformNamespaces; %s", namespace, platformAdvice)
			}
		}
	}
	return nil
}

// planUndo lists the releases of a namespace that have derived fields.
func planUndo(ctx context.Context, c client.Client, namespace string) ([]UndoneRelease, error) {
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(state.HelmRelease.WithVersion("v2"))
	if err := c.List(ctx, list, client.InNamespace(namespace)); err != nil && !meta.IsNoMatchError(err) {
		return nil, fmt.Errorf("list HelmReleases in namespace %s: %w", namespace, err)
	}
	releases := []UndoneRelease{}
	for i := range list.Items {
		undone, err := removeDerived(&list.Items[i])
		if err != nil {
			return nil, fmt.Errorf("HelmRelease %s/%s: %w", namespace, list.Items[i].GetName(), err)
		}
		if len(undone.Fields) > 0 {
			releases = append(releases, undone)
		}
	}
	return releases, nil
}

var errStillGoverned = errors.New("the webhook still derives its class, so the namespace is governed through platformNamespaces; " + platformAdvice)

// undoRelease removes the derived fields of one release. It first repeats the update as a dry run
// until the mutating webhook no longer adds them again.
func undoRelease(ctx context.Context, c client.Client, key client.ObjectKey) error {
	err := wait.PollUntilContextTimeout(ctx, 500*time.Millisecond, webhookExitTimeout, true, func(context.Context) (bool, error) {
		release := &unstructured.Unstructured{}
		release.SetGroupVersionKind(state.HelmRelease.WithVersion("v2"))
		var updated bool
		err := retry.RetryOnConflict(retry.DefaultBackoff, func() error {
			updated = false
			if err := c.Get(ctx, key, release); err != nil {
				return err
			}
			if _, err := removeDerived(release); err != nil {
				return err
			}
			tried := release.DeepCopy()
			if err := c.Update(ctx, tried, client.DryRunAll); err != nil {
				return err
			}
			if left, err := removeDerived(tried); err != nil || len(left.Fields) > 0 {
				return err
			}
			updated = true
			return c.Update(ctx, release)
		})
		return updated, err
	})
	if wait.Interrupted(err) && ctx.Err() == nil {
		return errStillGoverned
	}
	return client.IgnoreNotFound(err)
}

// removeDerived removes from a release what the server derived, and restores the user's own values
// where a delivery had changed them. A release without the class-source annotation was never
// derived, so its class label and its _scheduling value are the user's.
func removeDerived(release *unstructured.Unstructured) (UndoneRelease, error) {
	undone := UndoneRelease{Name: release.GetName()}
	labels, annotations := release.GetLabels(), release.GetAnnotations()
	spec, _ := release.Object["spec"].(map[string]any)

	stored := delivery.Release{Record: annotations[delivery.RecordAnnotation]}
	fields := map[string]*[]byte{"values": (*[]byte)(&stored.Values), "postRenderers": (*[]byte)(&stored.PostRenderers)}
	for key, text := range fields {
		if value, ok := spec[key]; ok {
			var err error
			if *text, err = json.Marshal(value); err != nil {
				return undone, fmt.Errorf("spec.%s: %w", key, err)
			}
		}
	}
	form := delivery.Delivery{Form: delivery.None} // leaves _scheduling alone
	if annotations[policy.SourceAnnotation] != "" {
		class, _, _ := unstructured.NestedString(spec, "values", delivery.SchedulingKey, "affinityClass")
		chosen, _ := delivery.Config{}.For("", annotations) // a malformed annotation does not opt out
		optedOut := chosen.Form == delivery.None
		if class != "" && class == labels[policy.ClassLabel] && !optedOut {
			form.Form = delivery.Scheduling
		}
		if _, ok := labels[policy.ClassLabel]; ok {
			delete(labels, policy.ClassLabel)
			undone.Fields = append(undone.Fields, "label "+policy.ClassLabel)
		}
	}
	for _, key := range []string{policy.SourceAnnotation, policy.PreviousAnnotation, policy.ResolveAnnotation, delivery.RecordAnnotation} {
		if _, ok := annotations[key]; ok {
			delete(annotations, key)
			undone.Fields = append(undone.Fields, "annotation "+key)
		}
	}
	release.SetLabels(labels)
	release.SetAnnotations(annotations)

	stored, _ = form.Deliver(stored, nil)
	for _, key := range slices.Sorted(maps.Keys(fields)) {
		var value any
		if text := *fields[key]; len(text) > 0 {
			if err := utiljson.Unmarshal(text, &value); err != nil {
				return undone, fmt.Errorf("spec.%s: %w", key, err)
			}
		}
		if equality.Semantic.DeepEqual(value, spec[key]) {
			continue
		}
		if spec[key] = value; value == nil {
			delete(spec, key)
		}
		undone.Fields, undone.Upgrades = append(undone.Fields, "the class in spec."+key), true
	}
	return undone, nil
}

// onlyDenials reduces the audit of a namespace without injection to its denials. refuseHarmfulPlans reports the
// Pods that the change would leave Pending.
func onlyDenials(report *audit.Report) *audit.Report {
	report.Summary.Problems, report.ProblemCounts = nil, nil
	for i := range report.Releases {
		report.Releases[i].Problems = nil
	}
	return report
}
