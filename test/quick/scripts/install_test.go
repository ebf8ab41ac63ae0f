package scripts_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

const installer = "cmd/release/install.sh"

// standIn replaces every program that install.sh calls. It records the call, and answers from the
// environment variables that a test sets. test/nodes runs the script with the real programs.
const standIn = `#!/usr/bin/env bash
call="${0##*/} $*"
echo "$call" >>"$CALLS"
case $call in
"kubectl config current-context") echo "$CONTEXT" ;;
kubectl*" config view "*) echo "$CONTEXT_PROVIDER" ;;
kubectl*" get nodes "*) printf '%s\n' ${NODE_PLATFORMS:-linux/arm64 linux/arm64} ;;
kubectl*" api-versions") printf '%s\n' v1 $API_VERSIONS ;;
kubectl*" get pods "*) echo ImagePullBackOff && [ -z "$GET_FAILS" ] ;;
kubectl*" get events "*) echo FailedCreate && [ -z "$GET_FAILS" ] ;;
helm*" --wait"*) [ -z "$WAIT_FAILS" ] ;;
"helm list "*) echo "$RELEASES" ;;
"release push "*) printf '%s\n' 'affinity-webhook dev-1 sha256:1' 'affinityctl dev-2 sha256:2' ;;
"release save "*) touch "$2" && printf '%s\n' 'affinityctl dev-2' 'affinity-webhook dev-1' ;;
kind* | k3d* | minikube*) [ -f "${!#}" ] && [ -z "$LOAD_FAILS" ] ;;
esac
`

// installRun is the result of install.sh.
type installRun struct {
	calls  []string // of the stand-ins
	output string
	err    error
}

// runInstall runs a copy of install.sh in a tree that has only stand-ins.
func runInstall(t *testing.T, env []string, args ...string) installRun {
	t.Helper()
	root := t.TempDir()
	text, err := os.ReadFile(toolPath(t, "../../"+installer))
	objects.Must(t, err)
	writeExecutable(t, filepath.Join(root, installer), string(text))
	bin := filepath.Join(root, "bin")
	for _, name := range []string{"go", "helm", "k3d", "kind", "kubectl", "minikube", "release"} {
		writeExecutable(t, filepath.Join(bin, name), standIn)
	}

	callsFile := filepath.Join(root, "calls")
	command := exec.CommandContext(t.Context(), filepath.Join(root, installer), args...)
	command.Env = append([]string{"PATH=" + bin + ":" + os.Getenv("PATH"), "CALLS=" + callsFile}, env...)
	output, runErr := command.CombinedOutput()

	calls, err := os.ReadFile(callsFile)
	objects.Must(t, err)
	return installRun{calls: strings.Split(strings.TrimSpace(string(calls)), "\n"), output: string(output), err: runErr}
}

// loads returns the calls of kind, k3d and minikube, without the path of the archive.
func (r installRun) loads() []string {
	var loads []string
	for _, call := range r.calls {
		words := strings.Fields(call)
		if slices.Contains([]string{"kind", "k3d", "minikube"}, words[0]) {
			loads = append(loads, strings.Join(words[:len(words)-1], " "))
		}
	}
	return loads
}

// upgrade returns the Helm command that changed the cluster, if there was one.
func (r installRun) upgrade() string {
	for _, call := range r.calls {
		if strings.HasPrefix(call, "helm upgrade ") && !strings.Contains(call, "--dry-run") {
			return call
		}
	}
	return ""
}

func (r installRun) checkUpgrade(t *testing.T, wantFlags ...string) {
	t.Helper()
	if r.err != nil {
		t.Fatalf("%v: %s", r.err, r.output)
	}
	for _, flag := range wantFlags {
		if !strings.Contains(r.upgrade(), " "+flag+" ") {
			t.Errorf("%q lacks %q", r.upgrade(), flag)
		}
	}
}

func TestInstall_LoadsImagesIntoLocalCluster(t *testing.T) {
	for _, tt := range []struct{ context, provider, wantLoad string }{
		{"kind-kind", "", "kind load image-archive --name kind"},
		{"k3d-k3s-default", "", "k3d image import --cluster k3s-default"},
		{"minikube", "", "minikube image load --profile minikube"},
		{"kind-of-trial", "minikube.sigs.k8s.io", "minikube image load --profile kind-of-trial"},
	} {
		t.Run(tt.context, func(t *testing.T) {
			run := runInstall(t, []string{"CONTEXT=" + tt.context, "CONTEXT_PROVIDER=" + tt.provider}, "")

			run.checkUpgrade(t, "--kube-context "+tt.context,
				"image.repository=localhost/affinity-webhook,image.tag=dev-1,image.digest=",
				"ui.image.repository=localhost/affinityctl,ui.image.tag=dev-2,ui.image.digest=")
			if diff := cmp.Diff([]string{tt.wantLoad}, run.loads()); diff != "" {
				t.Errorf("load commands (-want +got):\n%s", diff)
			}
			savedForNodes := slices.ContainsFunc(run.calls, func(call string) bool {
				return strings.HasPrefix(call, "release save ") && strings.HasSuffix(call, ".tar linux/arm64")
			})
			if !savedForNodes {
				t.Errorf("no archive was built for the platform of the nodes: %q", run.calls)
			}
		})
	}
}

func TestInstall_PushesToRepositoryEvenFromLocalCluster(t *testing.T) {
	run := runInstall(t, []string{"CONTEXT=kind-kind", "NODE_PLATFORMS=linux/arm64 linux/amd64"}, "registry.example/team/")

	run.checkUpgrade(t, "image.repository=registry.example/team/affinity-webhook,image.tag=dev-1,image.digest=sha256:1")
	if !slices.Contains(run.calls, "release push registry.example/team linux/amd64 linux/arm64") || len(run.loads()) > 0 {
		t.Errorf("want a push for both platforms and no load, got %q", run.calls)
	}
}

func TestInstall_ChoosesPlatformsToPush(t *testing.T) {
	for _, tt := range []struct{ env, want string }{
		{"NODE_PLATFORMS=linux/amd64", "linux/amd64 linux/arm64"},
		{"NODE_PLATFORMS=linux/s390x", "linux/amd64 linux/arm64 linux/s390x"},
		{"INSTALL_PLATFORMS=linux/amd64", "linux/amd64"},
	} {
		t.Run(tt.env, func(t *testing.T) {
			run := runInstall(t, []string{"CONTEXT=production", tt.env}, "registry.example/team")

			run.checkUpgrade(t)
			if !slices.Contains(run.calls, "release push registry.example/team "+tt.want) {
				t.Errorf("want a push for %s, got %q", tt.want, run.calls)
			}
		})
	}
}

func TestMakeInstall_KeepsListsAndQuotesInHelmFlags(t *testing.T) {
	root := t.TempDir()
	writeExecutable(t, filepath.Join(root, installer), "#!/bin/sh\nprintf '<%s>' \"$@\"\n")
	makefile := toolPath(t, "../../Makefile")
	command := exec.CommandContext(t.Context(), "make", "--file", makefile, "install", "HELM_FLAGS=--set x={a,b} -f 'my values.yaml'")
	command.Dir = root

	output, err := command.CombinedOutput()

	const want = "<--set><x={a,b}><-f><my values.yaml>"
	if err != nil || !strings.Contains(string(output), want) {
		t.Errorf("got %v and the output %q, want the arguments %s", err, output, want)
	}
}

func TestInstall_FailsWithoutChangingCluster(t *testing.T) {
	for _, tt := range []struct {
		name       string
		env        []string
		repository string
		wantOutput string
	}{
		{"other context", []string{"CONTEXT=production-kind-1"}, "", "set REPOSITORY to a registry"},
		{"repository without a registry", []string{"CONTEXT=kind-kind"}, "team", "set REPOSITORY to a registry"},
		{"two platforms", []string{"CONTEXT=kind-kind", "NODE_PLATFORMS=linux/arm64 linux/amd64"}, "", "only one platform"},
		{"failed load", []string{"CONTEXT=kind-kind", "LOAD_FAILS=yes"}, "", "kind load image-archive"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			run := runInstall(t, tt.env, tt.repository)

			if run.err == nil || !strings.Contains(run.output, tt.wantOutput) {
				t.Errorf("got %v and the output %q, want a failure with %q", run.err, run.output, tt.wantOutput)
			}
			if run.upgrade() != "" {
				t.Errorf("it ran %q", run.upgrade())
			}
		})
	}
}

func TestInstall_ShowsPodsIfHelmFails(t *testing.T) {
	for env, wantFailure := range map[string]bool{"": false, "WAIT_FAILS=yes": true, "WAIT_FAILS=yes GET_FAILS=yes": true} {
		run := runInstall(t, strings.Fields("CONTEXT=kind-kind "+env), "")

		for _, text := range []string{"ImagePullBackOff", "FailedCreate", "troubleshooting.md#the-server-does-not-start"} {
			if (run.err != nil) != wantFailure || strings.Contains(run.output, text) != wantFailure {
				t.Errorf("with %q: got %v and the output %q, want %q only after a failure", env, run.err, run.output, text)
			}
		}
	}
}

func TestInstall_DefaultsToSelfSignedCertificate(t *testing.T) {
	for _, tt := range []struct {
		name, env   string
		wantDefault bool
	}{
		{"first installation without cert-manager", "API_VERSIONS=acme.cert-manager.io/v1", true},
		{"first installation with cert-manager", "API_VERSIONS=cert-manager.io/v1", false},
		{"upgrade, which keeps its provider", "RELEASES=affinity-webhook", false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			run := runInstall(t, []string{"CONTEXT=kind-kind", tt.env}, "", "-f", "own.yaml")

			run.checkUpgrade(t, "-f")
			// Helm gives the last file precedence.
			beforeOwnValues, _, _ := strings.Cut(run.upgrade(), "-f own.yaml")
			if got := strings.Contains(beforeOwnValues, "/certificates.yaml "); got != tt.wantDefault {
				t.Errorf("the default is set: got %t, want %t, in %q", got, tt.wantDefault, run.upgrade())
			}
		})
	}
}
