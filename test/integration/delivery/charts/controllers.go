package charts

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
)

// This file starts the stand-in controllers that deploy the example charts in tests.

// Examples is the directory of the example charts, relative to the repository root.
const Examples = "charts/examples"

// Process names of the two controllers, for control plane methods such as Kill and Restart.
const (
	ReleaseController = "fluxlike"
	DatabaseOperator  = "pgop"
)

// Run starts both controllers and waits until their watches have synced. Charts are loaded from
// folder, which is relative to the repository root.
func Run(ctx context.Context, cp *controlplane.ControlPlane, folder string) error {
	root, err := controlplane.Root()
	if err != nil {
		return err
	}
	if err := run(ctx, cp, ReleaseController, "--charts", filepath.Join(root, folder)); err != nil {
		return err
	}
	return RunOperator(ctx, cp)
}

// RunOperator starts only the database operator.
func RunOperator(ctx context.Context, cp *controlplane.ControlPlane) error {
	return run(ctx, cp, DatabaseOperator)
}

func run(ctx context.Context, cp *controlplane.ControlPlane, name string, args ...string) error {
	program, err := controlplane.Binary(name)
	if err != nil {
		return err
	}
	port, err := controlplane.FreePort()
	if err != nil {
		return err
	}
	address := fmt.Sprintf("127.0.0.1:%d", port)
	return cp.Run(ctx, controlplane.Process{
		Name: name, Path: program, Args: append(args, "--health-address", address),
		Env:   []string{"KUBECONFIG=" + cp.Kubeconfig()},
		Ready: controlplane.HTTPReady("http://"+address+"/readyz", nil),
	})
}
