package inject_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// This file draws the manifests of the twin test, and writes them with the real kubectl and Helm.

// helm3Variable names a Helm 3 binary, which then also deploys some of the sequences. Helm 4 sends the same
// patches with --server-side=false.
const helm3Variable = "AFFINITYCLASS_TEST_HELM3"

// deployer is a tool that applies manifests.
type deployer struct {
	program    string
	flags      string
	serverSide bool
}

func deployers() []deployer {
	all := []deployer{
		{"kubectl", "--server-side=false", false},
		{"kubectl", "--server-side --force-conflicts", true},
		{"helm", "--server-side=false", false},
		{"helm", "--server-side=true --force-conflicts", true},
	}
	if path := os.Getenv(helm3Variable); path != "" {
		all = append(all, deployer{program: path})
	}
	return all
}

// twinManifest holds the parts of a DaemonSet that vary, as YAML.
type twinManifest struct {
	class                                        string
	classInTemplate                              bool
	annotations, selector, affinity, tolerations string
	image                                        int
}

// redraw sometimes replaces a value with one of the choices.
func redraw[T any](random *rand.Rand, value *T, choices ...T) {
	if random.IntN(3) == 0 {
		*value = choices[random.IntN(len(choices))]
	}
}

// edit changes some parts. The choices include constraints that the classes also have.
func (m *twinManifest) edit(random *rand.Rand) {
	const ssd = "matchExpressions: [{key: disk, operator: In, values: [ssd]}]"
	redraw(random, &m.class, "", "a", "b", "ab", "b-or-c")
	redraw(random, &m.classInTemplate, false, true)
	redraw(random, &m.annotations, "", "annotations: null", "annotations: {}", "annotations: {note: x}")
	redraw(random, &m.selector, "", "", "nodeSelector: {}", "nodeSelector: {disk: ssd}", "nodeSelector: {"+zone+": b}")
	redraw(random, &m.affinity, "", "", requiredTerms(ssd), requiredTerms(inZones("a, b")), requiredTerms(ssd+"}, {"+inZones("b")))
	redraw(random, &m.tolerations, "", "", "tolerations: []", "tolerations: [{key: own, operator: Exists}]", "tolerations: [{key: pool, operator: Exists}]")
	redraw(random, &m.image, 0, 1)
}

func (m *twinManifest) render(namespace, name string) string {
	onWorkload, onTemplate, class := "", m.annotations, policy.ClassAnnotation+": "+m.class
	switch {
	case m.class == "":
	case !m.classInTemplate:
		onWorkload = "annotations: {" + class + "}"
	case strings.Contains(onTemplate, "note"):
		onTemplate = "annotations: {note: x, " + class + "}"
	default:
		onTemplate = "annotations: {" + class + "}"
	}
	return fmt.Sprintf(`---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  namespace: %s
  name: %s
  %s
spec:
  selector: {matchLabels: {app: %[2]s}}
  template:
    metadata:
      labels: {app: %[2]s}
      %[4]s
    spec:
      containers: [{name: agent, image: "agent:%d"}]
      %s
      %s
      %s
`, namespace, name, onWorkload, onTemplate, m.image, m.selector, m.affinity, m.tolerations)
}

// twinBatch is a group of sequences that have their own manifests, but share each command. Starting kubectl
// or Helm costs more than its requests do.
type twinBatch struct {
	*platform.Platform
	deployer        deployer
	governed, plain string // namespaces
	sequences       []*twinSequence
	steps, releases int
}

// twinWrite describes a step of a batch.
type twinWrite struct {
	command, output string
	showsManifest   bool
	serverSide      bool
}

// step makes one random write to all DaemonSets.
func (b *twinBatch) step(t *testing.T, random *rand.Rand) twinWrite {
	t.Helper()
	defer func() { b.steps++ }()
	switch choice := random.IntN(10); {
	case b.steps < 2 || choice < 4:
		b.edit(random)
	case choice == 4:
		b.edit(random)
		write := b.run(t, "kubectl", "replace --validate=false -f -")
		write.showsManifest = true
		return write
	case choice == 5:
		return b.run(t, "kubectl", "annotate --overwrite -f - "+policy.ClassAnnotation+[]string{"-", "=b", "=ab"}[random.IntN(3)])
	case choice == 6, choice == 7 && b.releases == 0:
		return b.undo(t, random.IntN(b.steps-1))
	case choice <= 8 && b.releases > 0:
		return b.helm(t, fmt.Sprint("rollback twins ", 1+random.IntN(b.releases-1)))
	}
	return b.deploy(t)
}

func (b *twinBatch) edit(random *rand.Rand) {
	for _, s := range b.sequences {
		s.manifest.edit(random)
	}
}

func (b *twinBatch) manifests() string {
	var all strings.Builder
	for _, s := range b.sequences {
		all.WriteString(s.manifest.render(b.governed, s.name) + s.manifest.render(b.plain, s.name))
	}
	return all.String()
}

func (b *twinBatch) deploy(t *testing.T) twinWrite {
	t.Helper()
	if b.deployer.program == "kubectl" {
		write := b.run(t, "kubectl", "apply --validate=false --openapi-patch=false -f - "+b.deployer.flags)
		write.showsManifest, write.serverSide = true, b.deployer.serverSide
		return write
	}
	chart := t.TempDir()
	objects.Must(t, os.Mkdir(filepath.Join(chart, "templates"), 0o700))
	objects.Must(t, os.WriteFile(filepath.Join(chart, "Chart.yaml"), []byte("{apiVersion: v2, name: twins, version: 1.0.0}"), 0o600))
	objects.Must(t, os.WriteFile(filepath.Join(chart, "templates", "all.yaml"), []byte(b.manifests()), 0o600))
	return b.helm(t, "upgrade --install --disable-openapi-validation twins "+chart)
}

func (b *twinBatch) helm(t *testing.T, command string) twinWrite {
	t.Helper()
	b.releases++
	write := b.run(t, b.deployer.program, command+" --qps=1000 -n "+b.plain+" "+b.deployer.flags)
	write.showsManifest, write.serverSide = b.deployer.serverSide, b.deployer.serverSide
	return write
}

// undo returns each template to what it was after an earlier step. No controller runs, so it first stores the
// ControllerRevisions. That also gives the twins the same revision number, although a class change rolls only one.
func (b *twinBatch) undo(t *testing.T, step int) twinWrite {
	t.Helper()
	for _, s := range b.sequences {
		for _, set := range []*appsv1.DaemonSet{s.history[step].governed, s.history[step].plain} {
			template := map[string]any{"$patch": "replace", "metadata": set.Spec.Template.ObjectMeta, "spec": set.Spec.Template.Spec}
			patch, err := json.Marshal(map[string]any{"spec": map[string]any{"template": template}})
			objects.Must(t, err)
			revision := &appsv1.ControllerRevision{Revision: int64(step + 1), Data: runtime.RawExtension{Raw: patch}}
			revision.Namespace, revision.Name, revision.Labels = set.Namespace, fmt.Sprint(set.Name, "-", step), set.Spec.Template.Labels
			revision.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(set, appsv1.SchemeGroupVersion.WithKind("DaemonSet"))}
			objects.Must(t, client.IgnoreAlreadyExists(b.Client.Create(t.Context(), revision)))
		}
	}
	return b.run(t, "kubectl", fmt.Sprint("rollout undo -f - --to-revision=", step+1))
}

// run runs a program with the manifests as its input.
func (b *twinBatch) run(t *testing.T, program, args string) twinWrite {
	t.Helper()
	path, err := program, error(nil)
	if !filepath.IsAbs(program) {
		path, err = controlplane.Binary(program)
	}
	objects.Must(t, err)
	command := exec.CommandContext(t.Context(), path, strings.Fields(args)...)
	command.Env = controlplane.Env("HOME="+b.ControlPlane.Dir(), "KUBECONFIG="+b.ControlPlane.Kubeconfig())
	command.Stdin = strings.NewReader(b.manifests())
	out, err := command.CombinedOutput()
	if err != nil {
		t.Fatalf("%s %s: %v\n%s", program, args, err, out)
	}
	return twinWrite{command: program + " " + args, output: string(out)}
}
