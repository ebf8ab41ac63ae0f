package controlplane

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// ErrNotBuilt is returned when a required binary is missing from bin/.
var ErrNotBuilt = errors.New("not built: run `make control-plane`")

const mainModule = "module github.com/cozystack/affinityclass\n"

// Root returns the repository root: the nearest parent directory whose go.mod declares the main
// module. It skips the go.mod files of the nested modules under test/.
func Root() (string, error) {
	start, err := os.Getwd()
	if err != nil {
		return "", fmt.Errorf("find the repository's root: %w", err)
	}
	for dir := start; ; dir = filepath.Dir(dir) {
		content, err := os.ReadFile(filepath.Join(dir, "go.mod"))
		if err == nil && strings.HasPrefix(string(content), mainModule) {
			return dir, nil
		}
		if dir == filepath.Dir(dir) {
			return "", fmt.Errorf("find the repository's root: no go.mod of the main module above %s", start)
		}
	}
}

// KubernetesDirEnv is the environment variable that names a directory from which to take the
// KubernetesPrograms, to run another version than the one in bin/.
const KubernetesDirEnv = "AFFINITYCLASS_KUBERNETES_DIR"

// KubernetesPrograms returns the programs whose versions must fit together.
func KubernetesPrograms() []string {
	return []string{Etcd, APIServer, ControllerManager, Scheduler, "kubectl"}
}

// Binary returns the path of a program in the repository's bin/ directory, such as etcd or
// kubectl. `make control-plane` builds the programs or links to installed ones. See also
// KubernetesDirEnv. In a plain `go test`, Binary first builds affinity-webhook and affinityctl.
func Binary(name string) (string, error) {
	if isPlainGoTest() && slices.Contains(ownPrograms, name) {
		if err := buildOwnPrograms(); err != nil {
			return "", err
		}
	}

	if dir := os.Getenv(KubernetesDirEnv); dir != "" && slices.Contains(KubernetesPrograms(), name) {
		path := filepath.Join(dir, name)
		if !exists(path) {
			return "", fmt.Errorf("%s is %s, which has no %s", KubernetesDirEnv, dir, name)
		}
		return path, nil
	}
	root, err := Root()
	if err != nil {
		return "", err
	}
	path := filepath.Join(root, "bin", name)
	if !exists(path) {
		return "", fmt.Errorf("find %s at %s: %w", name, path, ErrNotBuilt)
	}
	return path, nil
}

// kwokStages returns the files that define how KWOK changes the state of nodes, Pods and
// volumes. KWOK has no built-in stages.
func kwokStages() ([]string, error) {
	root, err := Root()
	if err != nil {
		return nil, err
	}
	dir := filepath.Join(root, "bin", "kwok-stages")
	stages, err := filepath.Glob(filepath.Join(dir, "*.yaml"))
	if err != nil || len(stages) == 0 {
		return nil, fmt.Errorf("find the stages of KWOK in %s: %w", dir, ErrNotBuilt)
	}
	return stages, nil
}

// exists follows symlinks, so a dangling link to bin/devkube counts as missing.
func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// Env returns the environment for a program that a test runs: the given variables, and a higher GOGC. With such small
// heaps, the default would spend a third of the time of a kubectl command on garbage collection.
func Env(variables ...string) []string { return append([]string{"GOGC=400"}, variables...) }
