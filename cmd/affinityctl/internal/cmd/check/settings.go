package check

import (
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// readSettings decides under which settings the input is evaluated. The server's settings come from the cluster with
// --live, and otherwise from their ConfigMap among the files of --classes. Flags take precedence over both.
func (in *inputs) readSettings(src *source.Source, o *Options) (err error) {
	if src.Settings == nil {
		if err := src.LoadExportedSettings(in.Given); err != nil {
			return err
		}
	}

	in.Rules = src.Rules
	in.ServerScope = src.Rules.Scope
	if o.asksForOwnConstraints(src) {
		// The settings for the whole cluster would inject the class, and skip node agents. Without them, a namespace
		// that has no mode is evaluated in deny mode.
		in.Rules.Scope = src.LabelledOnlyScope()
	}

	in.Deliveries = src.Settings.ReviewOptions().Deliveries
	if o.ServerConfig != "" {
		in.Deliveries, err = files.ReadDeliveryConfig(o.ServerConfig)
	}
	return err
}

// asksForOwnConstraints reports whether the check is to show that the input applies the class of --class by itself.
// That is so unless a flag turns injection on.
func (o *Options) asksForOwnConstraints(src *source.Source) bool {
	namesClass := slices.ContainsFunc(o.Classes, func(class string) bool { return class != "" })
	turnsOnInjection := o.Inject || src.Overrides["platform-inject"] && src.Rules.Scope.PlatformInject
	return namesClass && !turnsOnInjection
}
