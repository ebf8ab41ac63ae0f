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

func (t *helmTests) runs(name string) bool {
	var included []string
	for _, filter := range t.Filters {
		if !filter.Exclude {
			included = append(included, filter.Name)
		} else if filter.Name == name {
			return false
		}
	}
	return t.Enable && (included == nil || slices.Contains(included, name))
}

func isHook(d *manifest.Document) bool { return d.Object.Annotations[hookAnnotation] != "" }

// creates reports whether the release can create a rendered object. skipped is the action, install or
// upgrade, whose hooks come from another rendering; it may be empty.
func (s *releaseSpec) creates(d *manifest.Document, skipped string, runsAllHooks bool) bool {
	if !isHook(d) {
		return true
	}
	return slices.ContainsFunc(strings.Split(d.Object.Annotations[hookAnnotation], ","), func(event string) bool {
		action := strings.TrimPrefix(strings.TrimPrefix(strings.ToLower(strings.TrimSpace(event)), "pre-"), "post-")
		return action != skipped && (runsAllHooks || s.runsHook(action, d.Object.Name))
	})
}

func (s *releaseSpec) runsHook(action, name string) bool {
	switch action {
	case "install":
		return !s.Install.DisableHooks
	case "upgrade":
		return !s.Upgrade.DisableHooks
	case "delete":
		return !s.Uninstall.DisableHooks
	case "rollback":
		remediation := s.Upgrade.Remediation
		rollsBack := (remediation.Retries != 0 || remediation.LastFailure) && remediation.Strategy != "uninstall"
		return rollsBack && !s.Rollback.DisableHooks
	case "test", "test-success":
		return s.Test.runs(name)
	}
	return false
}
