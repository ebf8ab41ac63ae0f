package envtest

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"
)

// The corpus of the offline validation tests must get the same results from the API server.
func TestValidationParity_Corpus(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(root, "config", "crd", "testdata", "corpus.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	var corpus []struct {
		Name        string
		Object, Old json.RawMessage
	}
	if err := yaml.Unmarshal(text, &corpus); err != nil {
		t.Fatal(err)
	}
	c := adminClient(t)
	for _, subject := range corpus {
		t.Run(subject.Name, func(t *testing.T) {
			o := decodeObject(t, subject.Object)
			if subject.Old == nil {
				_ = checkCreateParity(t, c, o)
				return
			}
			old := decodeObject(t, subject.Old)
			status := old.Object["status"]
			createForTest(t, c, old)
			if status != nil { // a create drops it
				old.Object["status"] = status
				if err := c.Status().Update(t.Context(), old); err != nil {
					t.Fatal(err)
				}
			}
			_ = checkUpdateParity(t, c, o, old)
		})
	}
}

func decodeObject(t *testing.T, text []byte) *unstructured.Unstructured {
	t.Helper()
	o := &unstructured.Unstructured{}
	if err := json.Unmarshal(text, &o.Object); err != nil {
		t.Fatal(err)
	}
	return o
}
