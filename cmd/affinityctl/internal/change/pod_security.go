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
	"k8s.io/apimachinery/pkg/util/version"
	"k8s.io/pod-security-admission/api"
	"k8s.io/pod-security-admission/policy"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file evaluates Pod Security with the API server's own library. No API shows the defaults and exemptions in the
// API server's configuration, so only the labels of the Namespace count.
//
// An API server applies no rules that are newer than itself, so the version "latest" means the version of the cluster.

var securityEvaluator, _ = policy.NewEvaluator(policy.DefaultChecks(), nil) // the default checks are valid

// newestRules returns the latest version that has changed a check of the library.
func newestRules() (newest api.Version) {
	for _, check := range policy.DefaultChecks() {
		if last := check.Versions[len(check.Versions)-1].MinimumVersion; newest.Older(last) {
			newest = last
		}
	}
	return newest
}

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

// inVersion returns the level that an API server of the given version applies.
func inVersion(level securityLevel, cluster api.Version) securityLevel {
	if cluster.Older(level.Version) {
		level.Version = cluster
	}
	return level
}

func minorVersion(v *version.Version) api.Version {
	return api.MajorMinorVersion(int(v.Major()), int(v.Minor()))
}

// checkLevelChange evaluates an existing Pod or workload under a new level. It finds a rejection only if the new level
// forbids more in it than the previous one.
func (c *AdmissionChecker) checkLevelChange(ctx context.Context, stored *manifest.Document, previous, level securityLevel) AdmissionResult {
	template := templateOf(stored)
	if template == nil || !mayRejectMore(previous, level) {
		return AdmissionResult{}
	}

	return c.checkInClusterVersion(stored, level, func(cluster api.Version) []policy.CheckResult {
		if without(violationsOf(template, inVersion(level, cluster)), violationsOf(template, inVersion(previous, cluster))) == nil {
			return nil
		}
		return c.findViolations(ctx, stored, template, inVersion(level, cluster))
	})
}

// checkSecurity evaluates a Pod or workload that is applied, and has the given template. stored may be nil.
func (c *AdmissionChecker) checkSecurity(ctx context.Context, stored, applied *manifest.Document, template *corev1.PodTemplateSpec, level securityLevel) AdmissionResult {
	if level.Level == api.LevelPrivileged {
		return AdmissionResult{}
	}

	result := c.checkInClusterVersion(applied, level, func(cluster api.Version) []policy.CheckResult {
		return c.findViolations(ctx, stored, template, inVersion(level, cluster))
	})
	if result.Rejection.Problem != "" || !c.usesNewerRules(level) {
		return result
	}

	// A newer release may restrict a field that it adds, as 1.38 does with hostCgroupNamespace.
	storedFields := unknownFieldsOf(stored)
	for _, path := range unknownFieldsOf(applied) {
		if !slices.Contains(storedFields, path) {
			const format = "cannot determine whether the Pod Security level %q admits %s of %s, because the cluster is newer than affinityctl"
			return AdmissionResult{Unread: "the Pod Security rules of the cluster", Err: fmt.Errorf(format, level.String(), path, applied.Object)}
		}
	}
	return result
}

// usesNewerRules reports whether the cluster is known to apply a version of a level that is newer than all checks of the library.
func (c *AdmissionChecker) usesNewerRules(level securityLevel) bool {
	cluster, err := c.Version()
	newest := newestRules()
	return err == nil && newest.Older(inVersion(level, minorVersion(cluster)).Version)
}

// unknownFieldsOf returns the paths of the fields in a Pod or its template that the Kubernetes API of this program lacks.
func unknownFieldsOf(d *manifest.Document) []string {
	findings, _ := state.Decode(podJSON(d), &corev1.Pod{}) // the scan reports an invalid object
	return output.MapSlice(findings, func(f state.Finding) string { return f.Path })
}

// checkInClusterVersion turns the violations of an object into a result. If the version of the cluster is unknown, the result
// is known only if the oldest and the newest supported version agree.
func (c *AdmissionChecker) checkInClusterVersion(d *manifest.Document, level securityLevel, violationsIn func(api.Version) []policy.CheckResult) AdmissionResult {
	var violations []policy.CheckResult
	if cluster, err := c.Version(); err == nil {
		violations = violationsIn(minorVersion(cluster))
	} else {
		violations = violationsIn(api.LatestVersion())
		inOldest := violationsIn(minorVersion(version.MustParseGeneric(source.MinKubernetesVersion)))
		if (violations == nil) != (inOldest == nil) {
			const format = "whether the Pod Security level %q admits the Pods of %s depends on the version of Kubernetes: %w"
			return AdmissionResult{Unread: "the version of Kubernetes", Err: fmt.Errorf(format, level.String(), d.Object, err)}
		}
	}
	if violations == nil {
		return AdmissionResult{}
	}

	result := policy.AggregateCheckResults(violations)
	return AdmissionResult{Rejection: advise.Advice{
		Problem: fmt.Sprintf("the API server rejects a Pod that violates the Pod Security level %q of namespace %s: %s", level.String(), d.Object.Namespace, result.ForbiddenDetail()),
		Fixes:   []fix.Fix{{Kind: fix.Correct, Actor: fix.User, Text: "change those fields, so that the Pods meet the level " + string(level.Level)}},
	}}
}

// findViolations returns the checks of a level that the Pods of a template would fail, or nil. stored may be nil.
func (c *AdmissionChecker) findViolations(ctx context.Context, stored *manifest.Document, template *corev1.PodTemplateSpec, level securityLevel) []policy.CheckResult {
	violations := violationsOf(template, level)

	// A mutating webhook may complete the securityContext, as on OpenShift. It is assumed to do so again.
	if old := templateOf(stored); violations != nil && old != nil {
		if ofStored := violationsOf(old, level); ofStored != nil && c.hasOnlyCompliantPods(ctx, stored, level) {
			return without(violations, ofStored)
		}
	}
	return violations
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
