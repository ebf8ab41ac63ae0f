package differential_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// This file writes the files of a scenario, and applies them with kubectl.

// The two kinds of apply. Flux and Argo CD force conflicts too.
const (
	clientSideApply = "apply"
	serverSideApply = "apply --server-side --force-conflicts"
)

// handEdit is a strategic merge patch that is in no file.
type handEdit struct {
	object *unstructured.Unstructured
	patch  string
}

func (c *cluster) kubectl(args string) string {
	c.t.Helper()
	result := c.shell(admin, "kubectl "+args, nil)
	if result.status != 0 {
		c.t.Fatalf("kubectl %s: %s", args, result.stderr)
	}
	return result.stdout
}

func toYAML(t *testing.T, list []*unstructured.Unstructured) string {
	t.Helper()
	var documents []string
	for _, object := range list {
		text, err := yaml.Marshal(object)
		objects.Must(t, err)
		documents = append(documents, string(text))
	}
	return strings.Join(documents, "---\n")
}

func (c *cluster) writeFile(name, text string) string {
	c.t.Helper()
	path := filepath.Join(c.cp.Dir(), name)
	objects.Must(c.t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// createObjects creates the selected objects of the scenarios. Those that the change will apply again are
// created with the same kind of apply, and the others directly, which is faster.
func (c *cluster) createObjects(all []*scenario, selected func(*unstructured.Unstructured) bool) {
	c.t.Helper()
	byApply := map[string][]*unstructured.Unstructured{}
	for _, s := range all {
		for _, object := range s.before {
			isSame := func(changed *unstructured.Unstructured) bool {
				return changed.GetKind() == object.GetKind() && client.ObjectKeyFromObject(changed) == client.ObjectKeyFromObject(object)
			}
			switch {
			case !selected(object):
			case slices.ContainsFunc(s.change, isSame):
				byApply[s.apply] = append(byApply[s.apply], object)
			default:
				c.applyObject(object)
			}
		}
	}
	for apply, list := range byApply {
		c.kubectl(apply + " -f " + c.writeFile("before.yaml", toYAML(c.t, list)))
	}
	for _, s := range all {
		for _, e := range s.handEdits {
			if selected(e.object) {
				objects.Must(c.t, c.api.Patch(c.t.Context(), e.object.DeepCopy(), client.RawPatch(types.StrategicMergePatchType, []byte(e.patch)), client.FieldOwner("kubectl-patch")))
			}
		}
	}
}

// writeChange writes the file that impact gets: the one that will be applied, or the output of a dry run.
func (c *cluster) writeChange(s *scenario) {
	c.t.Helper()
	if s.command != "" {
		s.changeText = c.kubectl(s.command + " --dry-run=client -o yaml")
	}
	s.changeFile = c.writeFile("change-"+s.name+".yaml", s.changeText)
}

func (c *cluster) makeChanges(all []*scenario) {
	c.t.Helper()
	files := map[string]string{}
	for _, s := range all {
		switch {
		case s.changesSettings():
			c.counts["changes of the cluster-wide settings"]++
			c.installSettings(s, s.settings.after)
		case s.command != "":
			c.counts["changes by kubectl label or taint"]++
			c.kubectl(s.command)
		default:
			c.counts["changes by kubectl "+s.apply]++
			files[s.apply] += " -f " + s.changeFile
		}
	}
	for apply, flags := range files {
		c.kubectl(apply + flags)
	}
}
