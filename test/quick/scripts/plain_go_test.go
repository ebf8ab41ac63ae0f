package scripts_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// These tests run the real go command in a tiny module. It has the files of package controlplane that find and build
// programs, a stand-in for the server, and one test that starts the server.

const serverStandIn = "package main\nimport \"os\"\nfunc main() { os.Exit(%d) }\n"

const startsServer = `package controlplane
import ("os/exec"; "testing")
func start() {
	if _, err := Binary(Etcd); err != nil { panic(err) }
	server, err := Binary("affinity-webhook")
	if err != nil { panic(err) }
	if exec.Command(server).Run() != nil { panic("the server is broken") }
}
`

func TestPlainGoTest_SkipsOrRunsCurrentCode(t *testing.T) {
	for name, test := range map[string]string{
		"in a test":   "func TestServer(t *testing.T) { Require(t); start() }",
		"in TestMain": "func TestMain(m *testing.M) { RequireForPackage(); start(); m.Run() }\nfunc TestServer(*testing.T) {}",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			root := t.TempDir()
			write := func(path, text string) { writeExecutable(t, filepath.Join(root, path), text) }
			write("go.mod", "module github.com/cozystack/affinityclass\ngo 1.26\n")
			write("cmd/affinity-webhook/main.go", fmt.Sprintf(serverStandIn, 0))
			write("controlplane/server_test.go", startsServer+test)
			for _, file := range []string{"binaries.go", "options.go", "require.go"} {
				text, err := os.ReadFile("../../framework/controlplane/" + file)
				objects.Must(t, err)
				write("controlplane/"+file, string(text))
			}
			expect := func(script string, passes bool, want string) {
				t.Helper()
				command := exec.CommandContext(t.Context(), "sh", "-c", script)
				command.Dir = root
				command.Env = append(os.Environ(), "AFFINITYCLASS_PROGRAMS_BUILT=", "AFFINITYCLASS_KUBERNETES_DIR=")
				out, err := command.CombinedOutput()
				if (err == nil) != passes || !strings.Contains(string(out), want) {
					t.Fatalf("%s: got error %v, want %q in:\n%s", script, err, want, out)
				}
			}

			// In a fresh clone, the test is skipped, except under the project's Makefile.
			const goTest = "go test -v ./controlplane"
			expect(goTest, true, "first run: make control-plane")
			expect(fmt.Sprintf("make --file %q --eval 'probe: ; GOFLAGS=%q %s' probe", toolPath(t, "../../Makefile"), os.Getenv("GOFLAGS"), goTest),
				false, "not built")

			for program := range strings.FieldsSeq("etcd kube-apiserver kube-controller-manager kube-scheduler kubectl kwok kwok-stages " +
				"helm helm-controller chartsource forceapply pgop") {
				write("bin/"+program, "")
			}
			expect(goTest+" -short", true, "run it without -short")
			expect(goTest, true, "--- PASS: TestServer")

			// Neither the old program nor the cached result may hide an edit.
			write("cmd/affinity-webhook/main.go", fmt.Sprintf(serverStandIn, 1))
			expect(goTest, false, "the server is broken")
		})
	}
}
