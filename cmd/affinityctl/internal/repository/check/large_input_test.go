package check_test

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
)

// The size of a large input, roughly all rendered charts of one cluster.
const (
	manifests     = 5000
	manifestBytes = 8 << 10
	seed          = 8
)

const class = "apiVersion: cozystack.io/v1alpha1\nkind: AffinityClass\nmetadata:\n  name: dc1\nspec:\n  nodeSelector:\n    topology.kubernetes.io/zone: dc1\n"

// largeInput returns n manifests as one stream. The class that governs them comes last, to show that
// order does not matter.
func largeInput(n int) []byte {
	random := rand.New(rand.NewPCG(seed, 0))
	var b bytes.Buffer
	for i := range n {
		if i%5 == 4 {
			configMap(&b, random, i)
		} else {
			deployment(&b, random, i)
		}
		b.WriteString("---\n")
	}
	b.WriteString(class)
	return b.Bytes()
}

func configMap(b *bytes.Buffer, random *rand.Rand, i int) {
	start := b.Len()
	fmt.Fprintf(b, "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: settings-%d\n  namespace: shop\ndata:\n", i)
	for line := 0; b.Len()-start < manifestBytes; line++ {
		fmt.Fprintf(b, "  setting-%d: %q\n", line, fmt.Sprintf("value %d of the day", random.IntN(1e9)))
	}
}

func deployment(b *bytes.Buffer, random *rand.Rand, i int) {
	start := b.Len()
	fmt.Fprintf(b, "apiVersion: apps/v1\nkind: Deployment\nmetadata:\n  name: web-%d\n  namespace: shop\n  labels:\n    app: web-%d\nspec:\n"+
		"  replicas: %d\n  selector:\n    matchLabels:\n      app: web-%d\n  template:\n    metadata:\n      labels:\n        app: web-%d\n    spec:\n"+
		"      nodeSelector:\n        topology.kubernetes.io/zone: dc%d\n      containers:\n", i, i, random.IntN(9), i, i, 1+i%2)
	for c := 0; b.Len()-start < manifestBytes; c++ {
		fmt.Fprintf(b, "      - name: main-%d\n        image: registry.example.org/web/main:1.%d\n        resources:\n          requests:\n            cpu: %dm\n"+
			"            memory: 64Mi\n        env:\n", c, random.IntN(99), 10+random.IntN(90))
		for v := range 8 {
			fmt.Fprintf(b, "        - name: SETTING_%d\n          value: %q\n", v, fmt.Sprint(random.IntN(1e9)))
		}
	}
}

func checkFiles(tb testing.TB, paths []string) *check.Report {
	tb.Helper()
	kinds := check.NewKinds(workload.Operators(), false)
	items, err := readItems(files.Source{Namespace: "default"}, kinds, paths...)
	if err != nil {
		tb.Fatal(err)
	}
	report, err := check.Run(context.Background(), check.Input{Kinds: kinds, Items: items, Class: "dc1"})
	if err != nil {
		tb.Fatal(err)
	}
	return report
}

// Items must not retain the text of their documents.
func TestItem_DropsDocumentText(t *testing.T) {
	file := filepath.Join(t.TempDir(), "large.yaml")
	if err := os.WriteFile(file, largeInput(200), 0o600); err != nil {
		t.Fatal(err)
	}
	before := liveHeap()
	kinds := check.NewKinds(workload.Operators(), false)
	items, err := readItems(files.Source{Namespace: "default"}, kinds, file)
	if err != nil {
		t.Fatal(err)
	}
	held := liveHeap() - before
	runtime.KeepAlive(items)
	if perItem := held / uint64(len(items)); perItem > manifestBytes/2 {
		t.Errorf("%d bytes are held for each manifest of %d", perItem, manifestBytes)
	}
}

func liveHeap() uint64 {
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return stats.HeapAlloc
}

func TestRun_KeepsFileOrder(t *testing.T) {
	file := filepath.Join(t.TempDir(), "large.yaml")
	if err := os.WriteFile(file, largeInput(100), 0o600); err != nil {
		t.Fatal(err)
	}
	report := checkFiles(t, []string{file})
	last := 0
	for _, result := range report.Results {
		if result.Source.Document <= last {
			t.Fatalf("%s is document %d, after document %d", result.Object.Name, result.Source.Document, last)
		}
		last = result.Source.Document
		if result.Object.Kind == "Deployment" && result.Object.Name != fmt.Sprintf("web-%d", result.Source.Document-1) {
			t.Fatalf("%s is document %d", result.Object.Name, result.Source.Document)
		}
	}
	if report.Summary.Allowed == 0 || report.Summary.Denied == 0 {
		t.Errorf("a class at the end of the input was ignored: %+v", report.Summary)
	}
}

func TestVisit_ErrorPosition(t *testing.T) {
	text := string(largeInput(40)) + "---\na: b\n  c: d\n---\n" + string(largeInput(40))
	line := strings.Count(text[:strings.Index(text, "a: b")], "\n") + 2
	file := filepath.Join(t.TempDir(), "broken.yaml")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	kinds := check.NewKinds(workload.Operators(), false)
	_, err := readItems(files.Source{}, kinds, file)
	if want := fmt.Sprintf("%s: document 42, line %d: ", file, line); err == nil || !strings.HasPrefix(err.Error(), want) {
		t.Errorf("got %v, want %s", err, want)
	}
}

func readItems(source files.Source, kinds *check.Kinds, paths ...string) (items []check.Item, err error) {
	work := files.Work[check.Item]{Reduce: kinds.Item, Number: (*check.Item).Number}
	err = files.Visit(source, paths, work, func(read []check.Item) error {
		items = append(items, read...)
		return nil
	})
	return items, err
}
