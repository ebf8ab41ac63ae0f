package change

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/pod-security-admission/api"
	"k8s.io/pod-security-admission/policy"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file evaluates Pod Security with the API server's own library. No API shows the defaults and exemptions in the
// API server's configuration, so only the labels of the Namespace count.

var securityEvaluator, _ = policy.NewEvaluator(policy.DefaultChecks(), nil) // the default checks are valid

// securityLevel is a level of Pod Security in one version.
type securityLevel = api.LevelVersion

// securityLevelOf returns the level that the labels of a Namespace enforce.
func securityLevelOf(namespaceLabels map[string]string) securityLevel {
	parsed, _ := parseSecurityLabels(namespaceLabels) // as in the API server, an invalid level counts as restricted
	return parsed.Enforce
}

// invalidSecurityLabels returns the errors in the Pod Security labels of a Namespace, or "".
func invalidSecurityLabels(namespaceLabels map[string]string) string {
	if _, errs := parseSecurityLabels(namespaceLabels); len(errs) > 0 {
		return errs.ToAggregate().Error()
	}
	return ""
}

func parseSecurityLabels(namespaceLabels map[string]string) (api.Policy, field.ErrorList) {
	privileged := securityLevel{Level: api.LevelPrivileged, Version: api.LatestVersion()}
	return api.PolicyToEvaluate(namespaceLabels, api.Policy{Enforce: privileged, Audit: privileged, Warn: privileged})
}

// mayRejectMore reports whether a level may reject a Pod that the previous level admits.
func mayRejectMore(previous, level securityLevel) bool {
	if level.Level == api.LevelPrivileged {
		return false
	}
	return level.Version != previous.Version || api.CompareLevels(level.Level, previous.Level) > 0
}

// checkLevelChange explains why a new level rejects an existing Pod or workload. It returns the zero Advice if the new
// level forbids nothing more in it than the previous one.
func (c *AdmissionChecker) checkLevelChange(ctx context.Context, stored *manifest.Document, previous, level securityLevel) advise.Advice {
	template := templateOf(stored)
	if template == nil || without(violationsOf(template, level), violationsOf(template, previous)) == nil {
		return advise.Advice{}
	}
	return c.checkSecurity(ctx, stored, template, level)
}

// checkSecurity explains why a level rejects the Pods of a template, or returns the zero Advice. stored may be nil.
func (c *AdmissionChecker) checkSecurity(ctx context.Context, stored *manifest.Document, template *corev1.PodTemplateSpec, level securityLevel) advise.Advice {
	violations := violationsOf(template, level)

	// A mutating webhook may complete the securityContext, as on OpenShift. It is assumed to do so again.
	if old := templateOf(stored); violations != nil && old != nil {
		if ofStored := violationsOf(old, level); ofStored != nil && c.hasOnlyCompliantPods(ctx, stored, level) {
			violations = without(violations, ofStored)
		}
	}
	if violations == nil {
		return advise.Advice{}
	}

	result := policy.AggregateCheckResults(violations)
	return advise.Advice{
		Problem: fmt.Sprintf("the API server rejects a Pod that violates the Pod Security level %q of namespace %s: %s", level.String(), template.Namespace, result.ForbiddenDetail()),
		Fixes:   []fix.Fix{{Kind: fix.Correct, Actor: fix.User, Text: "change those fields, so that the Pods meet the level " + string(level.Level)}},
	}
}

// hasOnlyCompliantPods reports whether a workload has Pods of its current template, and all its Pods meet a level.
func (c *AdmissionChecker) hasOnlyCompliantPods(ctx context.Context, stored *manifest.Document, level securityLevel) bool {
	var object struct {
		Spec   struct{ Selector *metav1.LabelSelector }
		Status struct{ UpdatedReplicas, UpdatedNumberScheduled int }
	}
	if json.Unmarshal(stored.JSON, &object) != nil || object.Status.UpdatedReplicas+object.Status.UpdatedNumberScheduled == 0 {
		return false
	}
	selector, err := metav1.LabelSelectorAsSelector(object.Spec.Selector)
	if err != nil {
		return false
	}

	pods, compliant := 0, 0
	err = c.ListPods(ctx, state.Pod, stored.Object.Namespace, func(d *manifest.Document) error {
		if selector.Matches(labels.Set(d.Object.Labels)) {
			pods++
			if pod := templateOf(d); pod != nil && violationsOf(pod, level) == nil {
				compliant++
			}
		}
		return nil
	})
	return err == nil && pods > 0 && compliant == pods
}

// violationsOf returns the checks of a level that a template fails, or nil.
func violationsOf(template *corev1.PodTemplateSpec, level securityLevel) (failed []policy.CheckResult) {
	for _, result := range securityEvaluator.EvaluatePod(level, &template.ObjectMeta, &template.Spec) {
		if !result.Allowed {
			failed = append(failed, result)
		}
	}
	return failed
}

// without returns the violations whose reason none of the others has, or nil.
func without(violations, others []policy.CheckResult) (rest []policy.CheckResult) {
	for _, v := range violations {
		if !slices.ContainsFunc(others, func(other policy.CheckResult) bool { return other.ForbiddenReason == v.ForbiddenReason }) {
			rest = append(rest, v)
		}
	}
	return rest
}
