package main

import (
	"os"

	"github.com/spf13/cobra"
	"k8s.io/component-base/cli"
	_ "k8s.io/component-base/logs/json/register"
	_ "k8s.io/component-base/metrics/prometheus/clientgo"
	_ "k8s.io/component-base/metrics/prometheus/version"
)

// kubernetes registers a Kubernetes program. Its command is constructed only when the program runs,
// because construction registers global flags and metrics.
func kubernetes(name string, command func() *cobra.Command) {
	programs[name] = func() { os.Exit(cli.Run(command())) }
}
