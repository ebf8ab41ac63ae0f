package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	v2 "github.com/fluxcd/helm-controller/api/v2"
	"helm.sh/helm/v4/pkg/release/common"
	helmrelease "helm.sh/helm/v4/pkg/release/v1"
	"helm.sh/helm/v4/pkg/storage/driver"
)

// step is the next action of an attempt.
type step string

const (
	stepNone      step = "none"
	stepUnlock    step = "unlock"
	stepInstall   step = "install"
	stepUpgrade   step = "upgrade"
	stepRollback  step = "rollback"
	stepUninstall step = "uninstall"
	// stepStop means that the release has used up its retries.
	stepStop step = "stop"
)

// releases reports whether the step installs or upgrades, and remediates whether it undoes a
// failure. An attempt runs at most one step of each kind.
func (s step) releases() bool   { return s == stepInstall || s == stepUpgrade }
func (s step) remediates() bool { return s == stepRollback || s == stepUninstall }

// revisions returns the revisions in Helm's storage, newest first.
func (a *attempt) revisions() ([]*helmrelease.Release, error) {
	stored, err := a.helm.Releases.History(releaseName(a.release))
	if err != nil && !errors.Is(err, driver.ErrReleaseNotFound) {
		return nil, fmt.Errorf("read the Helm history of HelmRelease %s/%s: %w", a.release.Namespace, a.release.Name, err)
	}
	var revisions []*helmrelease.Release
	for _, revision := range stored {
		if typed, ok := revision.(*helmrelease.Release); ok {
			revisions = append(revisions, typed)
		}
	}
	slices.SortFunc(revisions, func(x, y *helmrelease.Release) int { return cmp.Compare(y.Version, x.Version) })
	return revisions, nil
}

// next chooses the next step from the stored revisions and the failure counts.
func (a *attempt) next(revisions []*helmrelease.Release) step {
	if len(revisions) == 0 || revisions[0].Info.Status == common.StatusUninstalled {
		return a.unlessExhausted(stepInstall, a.release.GetInstall().GetRemediation())
	}
	switch last := revisions[0]; {
	case last.Info.Status.IsPending():
		return stepUnlock
	case last.Info.Status == common.StatusFailed:
		return a.afterFailure()
	case last.Info.Status == common.StatusDeployed && a.inSync(last) && !a.forced:
		return stepNone
	}
	return a.unlessExhausted(stepUpgrade, a.release.GetUpgrade().GetRemediation())
}

func (a *attempt) unlessExhausted(wanted step, remediation v2.Remediation) step {
	if remediation.RetriesExhausted(a.release) && !a.forced {
		return stepStop
	}
	return wanted
}

// inSync reports whether the deployed revision matches the spec. It does not detect drift in the
// live objects.
func (a *attempt) inSync(deployed *helmrelease.Release) bool {
	metadata := deployed.Chart.Metadata
	if metadata.Name != a.chart.Metadata.Name || metadata.Version != a.chart.Metadata.Version {
		return false
	}
	if status := &a.release.Status; status.ObservedGeneration != a.release.Generation &&
		(status.ObservedCommonMetadataDigest != commonMetadataDigest(a.release) || status.ObservedPostRenderersDigest != postRenderersDigest(a.release)) {
		return false
	}
	return configDigest(deployed) == a.release.Status.LastAttemptedConfigDigest
}

func commonMetadataDigest(release *v2.HelmRelease) string {
	if release.Spec.CommonMetadata == nil {
		return ""
	}
	return digest(release.Spec.CommonMetadata)
}

func postRenderersDigest(release *v2.HelmRelease) string {
	if release.Spec.PostRenderers == nil {
		return ""
	}
	return digest(release.Spec.PostRenderers)
}

// afterFailure chooses the step after a failed revision. It retries if the inputs changed or the
// strategy requires it. Otherwise it remediates, as long as retries remain.
func (a *attempt) afterFailure() step {
	remediation := a.release.GetActiveRemediation()
	if a.release.GetActiveRetry(false) != nil || remediation == nil ||
		remediation.GetFailureCount(a.release) <= 0 || a.forced {
		return stepUpgrade
	}
	if remediation.RetriesExhausted(a.release) && !remediation.MustRemediateLastFailure() {
		return stepStop
	}
	if remediation.GetStrategy() == v2.UninstallRemediationStrategy {
		return stepUninstall
	}
	return stepRollback
}

// lastGood returns the newest successfully deployed revision before the current one.
func lastGood(revisions []*helmrelease.Release) *helmrelease.Release {
	for _, revision := range revisions[1:] {
		if revision.Info.Status == common.StatusDeployed || revision.Info.Status == common.StatusSuperseded {
			return revision
		}
	}
	return nil
}
