package chart

import (
	"fmt"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
)

// This file renders a release a second time, as the upgrade that follows its installation.

// mayChangeOnUpgrade reports whether the templates can tell an upgrade from an installation.
func (c *Chart) mayChangeOnUpgrade() bool { return c.mentions("IsUpgrade", "IsInstall", ".Revision") }

// renderUpgrade returns the objects that an upgrade adds to the installed ones, or places differently.
func (p *Platform) renderUpgrade(c *Chart, release *manifest.Document, spec *releaseSpec, installed []manifest.Document) ([]manifest.Document, error) {
	loaded, err := c.options.loadChart() // rendering the installation has changed c.chart
	if err != nil {
		return nil, err
	}
	upgrade := *c
	upgrade.chart = loaded
	upgrade.options.isUpgrade = true
	upgrade.capabilities = c.capabilities.Copy()
	upgrade.lookup = findInstalled(installed, c.lookup)

	const skippedHooks = "install" // the rendering of the installation already has those hooks
	documents, err := p.render(&upgrade, release, spec, skippedHooks)
	if err != nil {
		return nil, fmt.Errorf("as an upgrade: %w", err)
	}

	isUnchanged := func(d manifest.Document) bool {
		return slices.ContainsFunc(installed, func(before manifest.Document) bool {
			return check.KeyOf(before.Object) == check.KeyOf(d.Object) && p.Input.Kinds.SamePlacement(&before, &d)
		})
	}
	return slices.DeleteFunc(documents, isUnchanged), nil
}

// findInstalled returns a Finder that tries the release's own objects first. Many charts fail an upgrade
// unless they find the passwords that they generated.
func findInstalled(installed []manifest.Document, others Finder) Finder {
	var own Lookup
	own.Give(installed) // the objects that own.find searches
	return func(apiVersion, kind, namespace, name string) (map[string]any, error) {
		found, err := own.find(apiVersion, kind, namespace, name)
		isList := name == "" // a list may also match objects outside the release
		// A failure of own.find only means that the other Finder must answer.
		if err != nil || len(found) == 0 || isList {
			return others(apiVersion, kind, namespace, name)
		}
		return found, nil
	}
}
