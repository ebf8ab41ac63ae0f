package controlplane

import (
	"fmt"
	"os/exec"
	"strings"

	"k8s.io/apimachinery/pkg/util/version"
)

// flagsForEtcd returns the API server flags that the installed etcd needs.
//
// The API server treats a watch without a resourceVersion as a streamed list, and rejects that if
// etcd cannot report the progress of a watch. KWOK sends such watches, so it would see a new Pod only
// at its next list, up to a minute later. conda-forge's etcd is that old.
func flagsForEtcd() ([]string, error) {
	path, err := Binary(Etcd)
	if err != nil {
		return nil, err
	}
	output, err := exec.Command(path, "--version").Output()
	if err != nil {
		return nil, fmt.Errorf("run %s --version: %w", path, err)
	}
	firstLine, _, _ := strings.Cut(string(output), "\n")
	v, err := version.ParseGeneric(strings.TrimPrefix(firstLine, "etcd Version: "))
	if err != nil {
		return nil, fmt.Errorf("read the version of %s: %w", path, err)
	}
	if v.AtLeast(version.MustParse("3.5.13")) || (v.Minor() == 4 && v.Patch() >= 31) {
		return nil, nil
	}
	return []string{"--feature-gates=WatchList=false"}, nil
}
