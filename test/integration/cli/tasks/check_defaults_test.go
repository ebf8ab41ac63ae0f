package tasks_test

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
)

// hereDocument matches a manifest that a page passes to kubectl.
var hereDocument = regexp.MustCompile(`(?s)<<END\n(.*?)\nEND\n`)

// check gets neither the server's settings nor a flag about the server, and must decide like the default installation.
func TestCheck_AgreesWithDefaultInstallation(t *testing.T) {
	t.Parallel()
	cp := controlplane.ForTest(t, controlplane.Options{})
	shell := newShell(t, "").adminOf(installFromPage(t, cp, quickstartPage))
	addNodes(t, cp, guideNodes(t))
	steps := section(t, quickstartPage, "## 2. ") + section(t, quickstartPage, "## 3. ")
	shell.follow(steps) // waits until the Pod runs in its class

	t.Run("the quickstart", func(t *testing.T) {
		shell := shell.in(t)
		manifests := hereDocument.FindAllStringSubmatch(steps, -1)
		if len(manifests) != 2 {
			t.Fatalf("found %d manifests, want a class and a Deployment", len(manifests))
		}
		shell.save("class.yaml", manifests[0][1])
		shell.save("hello.yaml", manifests[1][1])

		const want = "injected: nodeSelector topology.kubernetes.io/zone=dc1"
		if output := shell.succeed("affinityctl check --strict -f class.yaml -f hello.yaml"); !strings.Contains(output, want) {
			t.Errorf("the report lacks %q:\n%s", want, output)
		}

		// Step 4 asks for another zone.
		shell.succeed(fencedBlock.FindStringSubmatch(section(t, quickstartPage, "## 4. "))[2])
		shell.await("kubectl get events -n team --field-selector reason=FailedCreate | grep -q 'conflicts with class'")
		shell.expect(`kubectl get deployment hello -n team -o yaml | affinityctl check -f - --classes class.yaml -o json |
			jq -r '.results[] | .verdict + " " + .reason'`, "Denied ContractBroken\n")
	})

	t.Run("the CI job", func(t *testing.T) {
		shell := shell.in(t)
		shell.save("gpu.yaml", `{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: gpu},
  spec: {nodeSelector: {pool: gpu}, exclusive: {taints: [{key: gpu, effect: NoSchedule}]}}}`)
		shell.succeed("kubectl apply -f gpu.yaml; kubectl create namespace local-path-storage")
		shell.await("kubectl get serviceaccount default -n local-path-storage")

		job := newCIJob(t, "testdata/ci-variables")
		repo := shell
		repo.dir = filepath.Join(job.dir, "repo")
		repo.succeed(fencedBlock.FindStringSubmatch(section(t, ciGuide, "## Gate a Flux"))[2]) // exports the policy
		repo.succeed("cp " + filepath.Join(shell.dir, "hello.yaml") + " apps/")

		const onGPUs = "nodeSelector: {pool: gpu}, tolerations: [{key: gpu, operator: Exists}]"
		for _, tt := range []struct{ namespace, class, spec, denial string }{
			{"team", "dc1", "", ""},
			{"team", "dc1", "nodeSelector: {topology.kubernetes.io/zone: dc2}", "conflicts with class"},
			{"team", "dc9", "", "not found"},
			{"team", "gpu", "", "reserved"},
			{"team", "", onGPUs, "reserved"},
			{"team", "", "tolerations: [{operator: Exists}]", ""},
			{"local-path-storage", "", onGPUs, ""},
		} {
			annotations := ""
			if tt.class != "" {
				annotations = "affinity.cozystack.io/class: " + tt.class
			}
			pod := fmt.Sprintf("apiVersion: v1\nkind: Pod\nmetadata: {name: web, namespace: %s, annotations: {%s}}\nspec: {containers: [{name: a, image: a}], %s}\n",
				tt.namespace, annotations, tt.spec)
			repo.save("apps/web.yaml", pod)
			t.Log(pod)

			const dryRun = "kubectl create --dry-run=server -f apps/web.yaml"
			if tt.denial == "" {
				repo.await(dryRun)
				job.run(0, "")
			} else {
				repo.await(dryRun + " 2>&1 | grep 'denied the request' | grep -q '" + tt.denial + "'")
				job.run(1, tt.denial)
			}
		}
	})
}
