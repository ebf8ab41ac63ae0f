package platform

import (
	"context"
	"fmt"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
)

// InstallFailStatic is Install with the chart value failStatic, and with or without replay.
// The server also gets the given flags.
func InstallFailStatic(ctx context.Context, cp *controlplane.ControlPlane, replay bool, flags ...string) (*Platform, error) {
	return Install(ctx, cp, Options{Values: []string{"failStatic=true", fmt.Sprint("failStaticReplay=", replay)}, Flags: flags})
}

// FailStaticFlags returns the flags that the chart gives the server for failStatic.
func FailStaticFlags(replay bool) []string {
	return []string{"--fail-static=" + Namespace + "/" + Server + "-fail-static", fmt.Sprint("--fail-static-replay=", replay)}
}
