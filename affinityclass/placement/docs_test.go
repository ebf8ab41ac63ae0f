package placement_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/filter"
)

func readPredictionsPage(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile("../../docs/reference/predictions.md")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestDocs_ListEveryStageInOrder(t *testing.T) {
	comment, err := os.ReadFile("internal/filter/doc.go")
	if err != nil {
		t.Fatal(err)
	}
	_, pods, _ := strings.Cut(string(comment), "// # Stages for Pods\n")
	pods, machines, _ := strings.Cut(pods, "// # Stages for Machines\n")
	pods, _, _ = strings.Cut(pods, "// These details apply:\n")
	machines, _, _ = strings.Cut(machines, "// # Quotas\n")
	s := cluster(node("a"))
	for section, r := range map[string]*placement.Request{
		pods: request(t, pod("new")), machines: machineRequest(t, wants("")),
	} {
		rows := slices.DeleteFunc(strings.Split(section, "\n//   - ")[1:], func(row string) bool {
			return strings.Contains(row, " (if needed):") // these stages run only for some Pods
		})
		stages := s.Preview(r, placement.Options{Explain: true}).Stages
		if len(rows) != len(stages) {
			t.Fatalf("internal/filter/doc.go has %d stages, there are %d", len(rows), len(stages))
		}
		for i, stage := range stages {
			if !strings.HasPrefix(rows[i], stage.Name+":") {
				t.Errorf("row %d is not the stage %s: %.20s", i, stage.Name, rows[i])
			}
		}
	}
}

func TestDocs_ShowRealSummaryOfReasons(t *testing.T) {
	east := label("zone", "us-east")
	s := cluster(node("a"), node("b"), node("c", east), node("d", east, taint("dedicated", "gpu", v1.TaintEffectNoSchedule)))
	got := ask(t, s, pod("new", selects("zone", "us-east"), asks(v1.ResourceCPU, "8"))).Aggregate()
	if !strings.Contains(readPredictionsPage(t), "\n"+got+"\n") {
		t.Errorf("docs/reference/predictions.md needs\n%s", got)
	}
}

func TestDocs_ListUnmodelledFeatures(t *testing.T) {
	p := pod("new", func(p *v1.Pod) {
		seconds, class := int64(60), "kata"
		asks("deviceclass.resource.kubernetes.io/gpu", "1")(p)
		p.Spec.PriorityClassName, p.Spec.SchedulerName, p.Spec.RuntimeClassName = "high", "NAME", &class
		p.UID = "" // a stored Pod already has its overhead
		near("db", host)(p)
		binary(withWeb)(p)
		p.Spec.SchedulingGates = []v1.PodSchedulingGate{{Name: "wait"}}
		p.Spec.Tolerations = []v1.Toleration{{Operator: v1.TolerationOpExists, TolerationSeconds: &seconds}}
	})
	full := node("a", taint("slow", "", v1.TaintEffectNoExecute))
	named := append(ask(t, cluster(full), p).Unmodelled, filter.UnmodelledImmediateBinding, filter.UnmodelledVolumeTopology)
	if len(named) != 9 {
		t.Errorf("the Pod uses every unmodelled feature, but the preview lists only %v", named)
	}
	for _, name := range named {
		if !strings.Contains(readPredictionsPage(t), "\n| `"+name+"` |") {
			t.Errorf("docs/reference/predictions.md does not explain %s", name)
		}
	}
}
