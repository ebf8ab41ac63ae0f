package placement_test

import (
	"fmt"
	"log"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// Score the nodes for a Pod as kube-scheduler would, and show the points that each plugin gives.
func ExampleSnapshot_Preview_scores() {
	podWith := func(name, cpu, memory string) *v1.Pod {
		requests := v1.ResourceList{v1.ResourceCPU: resource.MustParse(cpu), v1.ResourceMemory: resource.MustParse(memory)}
		return &v1.Pod{
			ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: name},
			Spec:       v1.PodSpec{Containers: []v1.Container{{Name: "main", Resources: v1.ResourceRequirements{Requests: requests}}}},
		}
	}

	// Three equal nodes each run one Pod, which requests more or less of their CPUs.
	snapshot := placement.NewSnapshot()
	for node, usedCPU := range map[string]string{"quiet": "500m", "busy": "2", "full": "4"} {
		snapshot.SetNode(&v1.Node{
			ObjectMeta: metav1.ObjectMeta{Name: node},
			Status: v1.NodeStatus{Allocatable: v1.ResourceList{
				v1.ResourceCPU:    resource.MustParse("4"),
				v1.ResourceMemory: resource.MustParse("8Gi"),
				v1.ResourcePods:   resource.MustParse("110"),
			}},
		})
		running := podWith("on-"+node, usedCPU, "1Gi")
		running.Spec.NodeName = node
		snapshot.SetPod(running)
	}

	request, err := placement.FromPod(podWith("web", "1", "1Gi"))
	if err != nil {
		log.Fatal(err)
	}
	preview := snapshot.Preview(request, placement.Options{})

	for _, candidate := range preview.Candidates {
		fmt.Printf("%s: score %d, odds %.0f%%\n", candidate.Node, candidate.Score, 100*candidate.Odds)
		for _, term := range candidate.Terms {
			fmt.Printf("  %s %d\n", term.Name, term.Value)
		}
	}
	fmt.Println("ruled out:", preview.Aggregate())
	// Output:
	// quiet: score 439, odds 100%
	//   NodeResourcesFit 68
	//   NodeResourcesBalancedAllocation 71
	//   TaintToleration 300
	// busy: score 422, odds 0%
	//   NodeResourcesFit 50
	//   NodeResourcesBalancedAllocation 72
	//   TaintToleration 300
	// ruled out: 1 node(s): cpu requests 1, only 0 free
}
