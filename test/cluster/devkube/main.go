// Command devkube is a Kubernetes control plane in one binary. Depending on the name it is invoked
// by, it runs as etcd, kube-apiserver, kube-controller-manager or kube-scheduler. This
// needs one link step instead of four. The tests and envtest start it through symlinks.
//
// A build tag such as without_etcd omits a program and the dependencies that only it needs.
package main

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// programs maps a program name to its entry point, which reads the process arguments.
var programs = map[string]func(){}

func main() {
	name := filepath.Base(os.Args[0])
	run, ok := programs[name]
	if !ok {
		fmt.Fprintf(os.Stderr, "devkube: called as %q; call it as %s\n", name, strings.Join(slices.Sorted(maps.Keys(programs)), ", "))
		os.Exit(2)
	}
	run()
}
