package adopt

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	k8slabels "k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// This file determines what "affinityctl adopt --undo" changes in each namespace.

// platformWebhooks are the chart's Pod webhooks for the namespaces that platformNamespaces selects.
var platformWebhooks = []string{"mutate-pod-platform.affinity.cozystack.io", "mutate-pod-all.affinity.cozystack.io"}

// undoPlanner makes the plans of one command. It lists each cluster-scoped kind at most once, when a plan needs it.
type undoPlanner struct {
	Options
	src    *source.Source
	reader client.Client

	listWebhooks func() ([]admissionv1.MutatingWebhookConfiguration, error)
	listNodes    func() ([]corev1.Node, error)
}

func newUndoPlanner(ctx context.Context, src *source.Source, c client.Client, o Options) *undoPlanner {
	return &undoPlanner{
		Options: o, src: src, reader: c,
		listWebhooks: sync.OnceValues(func() ([]admissionv1.MutatingWebhookConfiguration, error) {
			var list admissionv1.MutatingWebhookConfigurationList
			err := c.List(ctx, &list)
			return list.Items, err
		}),
		listNodes: sync.OnceValues(func() ([]corev1.Node, error) {
			var list corev1.NodeList
			err := c.List(ctx, &list)
			return list.Items, err
		}),
	}
}

// plan returns the plan for a namespace, with the reasons to refuse it that need no scan.
func (u *undoPlanner) plan(ctx context.Context, namespace *corev1.Namespace) (plan *undoPlan, err error) {
	if u.Inject {
		plan = u.planStoppingInjection(namespace)
	} else if plan, err = u.planUngoverning(ctx, namespace); err != nil {
		return nil, err
	}
	report := plan.report
	if u.Apply && report.GovernedByChart {
		return nil, errors.New(report.chartAdvice())
	}

	if report.Waiting, err = findWaitingPods(ctx, u.reader, namespace.Name); err != nil {
		return nil, exit.Unavailable(err)
	}
	if report.StopsInjection || report.GovernedByChart {
		if report.LosesPods, err = u.findPodLosses(ctx, namespace.Name); err != nil {
			return nil, exit.Unavailable(err)
		}
	}
	return plan, nil
}

// planUngoverning plans to remove the labels, annotations and derived fields that govern a namespace.
func (u *undoPlanner) planUngoverning(ctx context.Context, namespace *corev1.Namespace) (*undoPlan, error) {
	governedByChart, err := u.isGovernedByChart(namespace)
	if err != nil {
		return nil, err
	}
	releases, err := findDerivedReleases(ctx, u.reader, namespace.Name)
	if err != nil {
		return nil, exit.Unavailable(err)
	}

	report := &UndoReport{Namespace: namespace.Name, Releases: releases, Annotations: removableAnnotations(namespace), GovernedByChart: governedByChart}
	labels := map[string]*string{}
	if metav1.HasLabel(namespace.ObjectMeta, policy.EnforceLabel) {
		labels[policy.EnforceLabel] = nil
		report.RemovesLabel = true
	}
	if metav1.HasLabel(namespace.ObjectMeta, policy.InjectLabel) {
		labels[policy.InjectLabel] = nil
		report.StopsInjection = true
	}
	return &undoPlan{namespace: namespace, labels: labels, report: report}, nil
}

// planStoppingInjection plans to turn off injection and leave the namespace governed.
func (u *undoPlanner) planStoppingInjection(namespace *corev1.Namespace) *undoPlan {
	plan := &undoPlan{namespace: namespace, report: &UndoReport{Namespace: namespace.Name, Releases: []UndoneRelease{}, injectionOnly: true}}
	if settings, _ := u.src.Rules.Scope.Read(namespace.Name, namespace.Labels); !settings.Inject {
		return plan
	}

	// Remove the inject label, which a nil value does. If the chart would then turn injection on, set the
	// label to "false" instead.
	var value *string
	others := maps.Clone(namespace.Labels)
	delete(others, policy.InjectLabel)
	withoutLabel, _ := u.src.Rules.Scope.Read(namespace.Name, others)
	if withoutLabel.Inject {
		value = new("false") // overrides platformNamespaces.inject
	}
	plan.labels = map[string]*string{policy.InjectLabel: value}
	plan.report.StopsInjection = true
	return plan
}

// isGovernedByChart reports whether a namespace would be governed even without its enforce label.
func (u *undoPlanner) isGovernedByChart(namespace *corev1.Namespace) (bool, error) {
	remainingLabels := maps.Clone(namespace.Labels)
	delete(remainingLabels, policy.EnforceLabel)
	if _, governed := u.src.Rules.Scope.ModeOf(namespace.Name, remainingLabels); governed {
		return true, nil
	}

	// The selectors of the Pod webhooks show platformNamespaces even if the server publishes no settings.
	configurations, err := u.listWebhooks()
	if err != nil {
		return false, exit.Unavailable(fmt.Errorf("list MutatingWebhookConfigurations: %w", err))
	}

	for _, configuration := range configurations {
		for _, webhook := range configuration.Webhooks {
			if !slices.Contains(platformWebhooks, webhook.Name) {
				continue
			}
			selector, err := metav1.LabelSelectorAsSelector(webhook.NamespaceSelector)
			if err != nil {
				return false, fmt.Errorf("MutatingWebhookConfiguration %s: %w", configuration.Name, err)
			}
			if selector.Matches(k8slabels.Set(remainingLabels)) {
				return true, nil
			}
		}
	}
	return false, nil
}
