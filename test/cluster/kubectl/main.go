// Command kubectl is the real kubectl. It is not a part of devkube, because the tests run it thousands of times, and
// each run would initialize the packages of the whole control plane.
package main

import (
	"os"

	"k8s.io/component-base/cli"
	"k8s.io/kubectl/pkg/cmd"
)

func main() { os.Exit(cli.Run(cmd.NewDefaultKubectlCommand())) }
