package platform

import (
	"context"
	"fmt"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
)

// InstallFailStatic is Install with the chart value failStatic, and with or without replay.
// The server also gets the given flags.
func InstallFailStatic(ctx context.Context, cp *controlplane.ControlPlane, replay bool, flags ...string) (*Platform, error) {
	p, err := Prepare(ctx, cp)
	if err != nil {
		return nil, err
	}
	values := []string{"failStatic=true", fmt.Sprint("failStaticReplay=", replay)}
	policies, err := Rendered(ctx, values, "policy/*", "readers/roles.yaml")
	if err != nil {
		return nil, err
	}
	webhooks, err := Rendered(ctx, values, "webhook/*")
	if err != nil {
		return nil, err
	}
	if err := p.Apply(ctx, policies...); err != nil {
		return nil, err
	}
	if err := p.Serve(ctx, Options{Flags: append(FailStaticFlags(replay), flags...)}); err != nil {
		return nil, err
	}
	if err := p.Point(ctx, p.URL, webhooks...); err != nil {
		return nil, err
	}
	return p, p.Enforced(ctx)
}

// FailStaticFlags returns the flags that the chart gives the server for failStatic.
func FailStaticFlags(replay bool) []string {
	return []string{"--fail-static=" + Namespace + "/" + Server + "-fail-static", fmt.Sprint("--fail-static-replay=", replay)}
}
