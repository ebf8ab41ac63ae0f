package chart

import (
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
)

// This file decides which hooks of a chart helm-controller can run.

const hookAnnotation = "helm.sh/hook"

// helmAction is spec.install, spec.upgrade, spec.rollback or spec.uninstall of a HelmRelease.
type helmAction struct {
	SkipSchema   bool `json:"disableSchemaValidation"`
	DisableHooks bool `json:"disableHooks"`
	Remediation  struct {
		Retries     int    `json:"retries"`
		LastFailure bool   `json:"remediateLastFailure"`
		Strategy    string `json:"strategy"`
	} `json:"remediation"`
}

// helmTests is spec.test of a HelmRelease.
type helmTests struct {
	Enable  bool `json:"enable"`
	Filters []struct {
		Name    string `json:"name"`
		Exclude bool   `json:"exclude"`
	} `json:"filters"`
}

// runs reports whether the named test hook is run. If a filter includes some tests, only those are.
func (t *helmTests) runs(name string) bool {
	var included []string
	for _, filter := range t.Filters {
		if filter.Exclude && filter.Name == name {
			return false
		}
		if !filter.Exclude {
			included = append(included, filter.Name)
		}
	}
	return t.Enable && (included == nil || slices.Contains(included, name))
}

func isHook(d *manifest.Document) bool { return d.Object.Annotations[hookAnnotation] != "" }

// creates reports whether the release can create a rendered object. That is true of every object but a hook that is
// never run. If runsAllHooks is set, the spec's settings for hooks are ignored.
//
// A chart may be rendered twice, as an installation and as an upgrade. Each rendering then skips the hooks of the
// other: skippedAction is "upgrade" for the installation, and "install" for the upgrade. Otherwise it is empty.
func (s *releaseSpec) creates(d *manifest.Document, skippedAction string, runsAllHooks bool) bool {
	if !isHook(d) {
		return true
	}
	return slices.ContainsFunc(strings.Split(d.Object.Annotations[hookAnnotation], ","), func(event string) bool {
		action := actionOf(event)
		return action != skippedAction && (runsAllHooks || s.runsHook(action, d.Object.Name))
	})
}

// actionOf returns the action of a hook's event: "install" for "pre-install" and "post-install".
func actionOf(event string) string {
	event = strings.ToLower(strings.TrimSpace(event))
	return strings.TrimPrefix(strings.TrimPrefix(event, "pre-"), "post-")
}

// runsHook reports whether helm-controller can run the named hook of an action.
func (s *releaseSpec) runsHook(action, name string) bool {
	switch action {
	case "install":
		return !s.Install.DisableHooks
	case "upgrade":
		return !s.Upgrade.DisableHooks
	case "delete":
		return !s.Uninstall.DisableHooks
	case "rollback":
		// helm-controller rolls back only to remediate a failed upgrade.
		remediation := s.Upgrade.Remediation
		remediates := remediation.Retries != 0 || remediation.LastFailure // a negative count means no limit
		rollsBack := remediates && remediation.Strategy != "uninstall"
		return rollsBack && !s.Rollback.DisableHooks
	case "test", "test-success": // Helm still accepts the second, older name
		return s.Test.runs(name)
	}
	return false
}
