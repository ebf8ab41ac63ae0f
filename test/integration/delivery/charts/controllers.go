package charts

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/envtest"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
)

// Examples is the directory of the example charts, relative to the repository root.
const Examples = "charts/examples"

// Process names of the controllers, for control plane methods such as Kill and Restart.
const (
	ReleaseController = "helm-controller"
	DatabaseOperator  = "pgop"
	chartSource       = "chartsource"
)

// Run starts helm-controller, its chart source and the database operator. Charts are loaded from
// folder, which is relative to the repository root.
func Run(ctx context.Context, cp *controlplane.ControlPlane, folder string) error {
	root, err := controlplane.Root()
	if err != nil {
		return err
	}
	config, err := cp.RESTConfig()
	if err != nil {
		return err
	}
	sourceCRDs := envtest.CRDInstallOptions{Paths: []string{filepath.Join(root, "test/cluster/flux/crd")}, ErrorIfPathMissing: true, MaxTime: time.Minute}
	if _, err := envtest.InstallCRDs(config, sourceCRDs); err != nil {
		return fmt.Errorf("install the CRDs of Flux's sources: %w", err)
	}

	if err := run(ctx, cp, chartSource, "--health-address", "--charts="+filepath.Join(root, folder)); err != nil {
		return err
	}
	// By default, helm-controller serves metrics on all interfaces, and its retries and its shutdown can take minutes.
	err = run(ctx, cp, ReleaseController, "--health-addr", "--metrics-addr=0", "--feature-gates=ExternalArtifact=true", "--concurrent=8",
		"--requeue-dependency=1s", "--max-retry-delay=5s", "--graceful-shutdown-timeout=1s")
	if err != nil {
		return err
	}
	return RunOperator(ctx, cp)
}

// RunOperator starts only the database operator.
func RunOperator(ctx context.Context, cp *controlplane.ControlPlane) error {
	return run(ctx, cp, DatabaseOperator, "--health-address")
}

// run starts a program, and waits until it is ready. healthFlag is its flag for the address of /readyz.
func run(ctx context.Context, cp *controlplane.ControlPlane, name, healthFlag string, args ...string) error {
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
		Name: name, Path: program, Args: append(args, healthFlag, address),
		Env:   []string{"KUBECONFIG=" + cp.Kubeconfig()},
		Ready: controlplane.HTTPReady("http://"+address+"/readyz", nil),
	})
}
