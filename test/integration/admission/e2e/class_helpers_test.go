package e2e_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
)

// createClasses creates classes that last until the test ends. The cleanup first deletes the
// releases that name them, because a class in use cannot be deleted.
func createClasses(t *testing.T, classes ...*v1alpha1.AffinityClass) {
	t.Helper()
	for _, c := range classes {
		create(t, c)
		t.Cleanup(func() {
			deleteReleasesOfClass(t, c.Name)
			remove(t, c)
			awaitDeleted(t, c)
		})
	}
}

// awaitDeleted waits until the object is gone, which a finalizer may delay.
func awaitDeleted(t *testing.T, object client.Object) {
	t.Helper()
	ctx := context.WithoutCancel(t.Context())
	harness.Eventually(t, func() error {
		err := env.Client.Get(ctx, client.ObjectKeyFromObject(object), object.DeepCopyObject().(client.Object))
		if err == nil {
			return fmt.Errorf("%s is still there", object.GetName())
		}
		return client.IgnoreNotFound(err)
	})
}

// deleteReleasesOfClass deletes every release that names the class.
func deleteReleasesOfClass(t *testing.T, class string) {
	t.Helper()
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(state.Lookup(state.HelmRelease).GroupVersionKind)
	ctx := context.WithoutCancel(t.Context())
	if err := env.Client.List(ctx, list, client.MatchingLabels{policy.ClassLabel: class}); err != nil {
		t.Fatal(err)
	}
	for i := range list.Items {
		remove(t, &list.Items[i])
	}
}

// classWithAction returns a class that selects the nodes of dc1 and has the given enforcement
// action.
func classWithAction(name string, action v1alpha1.EnforcementAction) *v1alpha1.AffinityClass {
	c := zoneClass("dc1")
	c.Name, c.Spec.EnforcementAction = name, action
	return c
}

// readRepoFile returns the content of a file, given its path from the repository root.
func readRepoFile(t *testing.T, path string) string {
	t.Helper()
	root, err := controlplane.Root()
	if err != nil {
		t.Fatal(err)
	}
	content, err := os.ReadFile(filepath.Join(root, path))
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

// guideObjects returns the sample exemptions, and the objects in the YAML blocks of the guide to
// classes, keyed by "Kind name".
func guideObjects(t *testing.T) map[string]*unstructured.Unstructured {
	t.Helper()
	manifests := []string{readRepoFile(t, "config/samples/exemptions.yaml")}
	for _, block := range strings.Split(readRepoFile(t, "docs/guides/classes.md"), "```yaml\n")[1:] {
		content, _, _ := strings.Cut(block, "```")
		manifests = append(manifests, content)
	}

	objects := map[string]*unstructured.Unstructured{}
	for _, content := range manifests {
		decoder := yaml.NewYAMLOrJSONDecoder(bytes.NewBufferString(content), 4096)
		for {
			object := &unstructured.Unstructured{}
			err := decoder.Decode(object)
			if err == io.EOF {
				break
			}
			if err != nil {
				t.Fatalf("read\n%s: %v", content, err)
			}
			objects[object.GetKind()+" "+object.GetName()] = object
		}
	}
	return objects
}

// guideClass returns a class that the guides show.
func guideClass(t *testing.T, name string) *v1alpha1.AffinityClass {
	t.Helper()
	c := &v1alpha1.AffinityClass{}
	fromUnstructured(t, guideObjects(t)["AffinityClass "+name], c)
	return c
}
