package differential_test

import (
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// writtenCase is the content of a case.yaml, which testdata/README.md describes.
type writtenCase struct {
	LabelledOnly bool     `json:"labelledOnly"`
	WholeCluster bool     `json:"wholeCluster"`
	TurnsOn      string   `json:"turnsOn"`
	Prepare      string   `json:"prepare"`
	Score        string   `json:"score"`
	Reported     []string `json:"reported"`
	StallsNext   []string `json:"stallsNext"`
}

// TestRestarts_WrittenCases runs each directory in testdata, or in AFFINITYCLASS_TEST_CASES, on a control
// plane of its own. testdata/README.md describes the files.
func TestRestarts_WrittenCases(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob(filepath.Join(cmp.Or(os.Getenv("AFFINITYCLASS_TEST_CASES"), "testdata"), "*", "before.yaml"))
	if err != nil || len(files) == 0 {
		t.Fatalf("found no directory with a before.yaml: %v", err)
	}
	results := make([]map[string]int, len(files))
	t.Cleanup(func() { checkExcuses(t, sumCounts(t, results)) })
	for i, file := range files {
		dir := filepath.Dir(file)
		t.Run(filepath.Base(dir), func(t *testing.T) {
			t.Parallel()
			written := readCase(t, dir)
			s := readScenario(t, dir, written)
			var values []string
			if written.LabelledOnly {
				values = []string{platform.LabelledOnly}
			}
			c := startCluster(t, false, values...)
			results[i] = c.counts
			c.runScenarios([]*scenario{s})
			written.check(t, s)
			if len(written.StallsNext) > 0 {
				c.checkNextRollout(s, written.StallsNext)
			}
			for _, w := range s.workloads {
				t.Logf("%s: broken at the end: %q", w.key(), w.broken)
				for _, command := range slices.Sorted(maps.Keys(s.answers)) {
					t.Logf("  %s: %s", command, s.answers[command].describe(w.key()))
				}
			}
			if len(s.workloads) == 0 {
				t.Error("no Deployment, StatefulSet, DaemonSet, CronJob or suspended Job is in a namespace that is governed before or after the change")
			}
		})
	}
}

// check compares a scenario that has run with what its case expects.
func (w writtenCase) check(t *testing.T, s *scenario) {
	t.Helper()
	if w.Score != "" && s.score != "gate: "+w.Score {
		t.Errorf("got %q, want %q", s.score, w.Score)
	}
	for command, a := range s.answers {
		for _, key := range w.Reported {
			if a.describe(key) == "safe" {
				t.Errorf("%s does not report %s", command, key)
			}
		}
	}
}

// checkNextRollout restarts the workloads again. Exactly the given ones must stall, and have a warning about room.
func (c *cluster) checkNextRollout(s *scenario, stalling []string) {
	c.t.Helper()
	c.recordTemplates([]*scenario{s})
	c.restartWorkloads([]*scenario{s})

	for _, w := range s.workloads {
		stalls := slices.Contains(stalling, w.key())
		if stalls != (w.broken != "") {
			c.t.Errorf("the next rollout of %s: got %q, want a stall: %t", w.key(), w.broken, stalls)
		}
		for command, a := range s.answers {
			if stalls != (a.capacity[w.key()] != "") {
				c.t.Errorf("%s for %s: got %q, want a warning about room: %t", command, w.key(), a.describe(w.key()), stalls)
			}
		}
	}
}

func readCase(t *testing.T, dir string) (written writtenCase) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, "case.yaml"))
	if !errors.Is(err, fs.ErrNotExist) {
		objects.Must(t, errors.Join(err, yaml.UnmarshalStrict(text, &written)))
	}
	return written
}

// settingsBefore has the settings before the change, for each value of TurnsOn.
var settingsBefore = map[string]clusterSettings{
	"":                       defaultSettings,
	"reservedNodes":          {governsAll: true},
	"platformNamespaces.all": {reservesNodes: true},
}

func readScenario(t *testing.T, dir string, written writtenCase) *scenario {
	t.Helper()
	s := &scenario{name: filepath.Base(dir), apply: serverSideApply, editor: developer, prepare: written.Prepare}
	if written.WholeCluster {
		before, known := settingsBefore[written.TurnsOn]
		if !known {
			t.Fatalf("turnsOn is %q, want reservedNodes or platformNamespaces.all", written.TurnsOn)
		}
		s.settings = &settingsChange{before: before, after: defaultSettings}
	}
	if !s.changesSettings() {
		change := filepath.Join(dir, "change.yaml")
		text, err := os.ReadFile(change)
		objects.Must(t, err)
		s.change, s.changeText = readObjects(t, change), string(text)
	}

	for _, object := range readObjects(t, filepath.Join(dir, "before.yaml")) {
		if object.GetKind() == "Namespace" && written.WholeCluster {
			s.namespaces = append(s.namespaces, object.GetName())
		}
		if object.GetKind() != "Node" {
			s.before = append(s.before, object)
			continue
		}
		var node corev1.Node
		objects.Must(t, runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, &node))
		s.nodeSpecs = append(s.nodeSpecs, controlplane.NodeSpec{Name: node.Name, Labels: node.Labels, Taints: node.Spec.Taints, Capacity: node.Status.Allocatable})
	}
	return s
}

func readObjects(t *testing.T, path string) (decoded []*unstructured.Unstructured) {
	t.Helper()
	file, err := os.Open(path)
	objects.Must(t, err)
	defer file.Close()
	for decoder := utilyaml.NewYAMLToJSONDecoder(file); ; {
		var text json.RawMessage
		err := decoder.Decode(&text)
		if errors.Is(err, io.EOF) {
			return decoded
		}
		if err == nil && len(text) > 0 && string(text) != "null" {
			decoded = append(decoded, &unstructured.Unstructured{})
			err = decoded[len(decoded)-1].UnmarshalJSON(text)
		}
		if err != nil {
			t.Fatalf("%s: %v", path, err)
		}
	}
}
