package tasks_test

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/harness"
)

// samplePod is a Pod that shows what a sample does. It must run on a node, be denied, or get a warning.
type samplePod struct {
	namespace string
	flags     string // for kubectl run
	node      string // a regular expression for the node's name
	denial    string // a part of the denial
	warning   string // a part of the warning
}

const (
	namingClass = "--annotations=affinity.cozystack.io/class="
	// generalPool matches the nodes without a taint.
	generalPool = "dc[123]-[ab]"
)

func withSpec(fields string) string {
	return ` --overrides='{"spec":{` + fields + `}}'`
}

// samples lists every file in config/samples. The test applies them in this order, and deletes none.
var samples = []struct {
	file string
	pods []samplePod
}{
	{"default-class.yaml", []samplePod{
		{namespace: "default", flags: "--labels=sample=default", node: generalPool},
		// The default yields to a Pod's own preference.
		{namespace: "default", node: "dc3-spot", flags: withSpec(`"tolerations":[{"key":"spot","operator":"Exists"}],` +
			`"affinity":{"nodeAffinity":{"preferredDuringSchedulingIgnoredDuringExecution":[{"weight":100,` +
			`"preference":{"matchExpressions":[{"key":"karpenter.sh/capacity-type","operator":"In","values":["spot"]}]}}]}}`)},
	}},
	{"team-pool.yaml", []samplePod{
		{namespace: "reports", node: "dc3-batch-[12]"},
		{namespace: "default", flags: withSpec(`"nodeSelector":{"pool":"batch"},"tolerations":[{"key":"batch","operator":"Exists"}]`), denial: "reserved"},
	}},
	{"reserved-gpus.yaml", []samplePod{
		{namespace: "ml", flags: namingClass + "gpu", node: "dc[13]-gpu"},
		{namespace: "ml", node: generalPool},
		{namespace: "default", flags: withSpec(`"nodeName":"dc3-gpu"`), denial: "reserved"},
	}},
	{"spot.yaml", []samplePod{
		{namespace: "default", flags: namingClass + "cheap", node: "dc3-spot"},
		// The cluster's only spot node is not in dc2.
		{namespace: "default", flags: namingClass + "cheap" + withSpec(`"nodeSelector":{"topology.kubernetes.io/zone":"dc2"}`), node: "dc2-[ab]"},
	}},
	{"arm64.yaml", []samplePod{
		{namespace: "default", flags: namingClass + "arm64", node: "dc3-arm"},
	}},
	{"zones.yaml", []samplePod{
		// The label spreads Pods that have no owner. The second Pod must take the zone that is still empty.
		{namespace: "default", flags: namingClass + "zones --labels=affinity.cozystack.io/workload=pair" + withSpec(`"nodeSelector":{"topology.kubernetes.io/zone":"dc1"}`), node: "dc1-[ab]"},
		{namespace: "default", flags: namingClass + "zones --labels=affinity.cozystack.io/workload=pair", node: "dc2-[ab]"},
	}},
	{"tolerations-only.yaml", []samplePod{
		{namespace: "default", flags: namingClass + "failover --labels=sample=failover", node: generalPool},
	}},
	{"restricted-tenant.yaml", []samplePod{
		{namespace: "clinic", node: "dc[12]-[ab]"},
		{namespace: "clinic", flags: namingClass + "arm64", denial: `"arm64"`},
		{namespace: "clinic", flags: withSpec(`"nodeName":"dc3-a"`), denial: "pinned to node dc3-a"},
	}},
	{"tenant-with-gpus.yaml", []samplePod{
		{namespace: "research", node: "dc[12]-[ab]"},
		{namespace: "research", flags: namingClass + "eu-gpu", node: "dc1-gpu"},
		{namespace: "research", flags: withSpec(`"nodeName":"dc3-gpu"`), denial: "pinned to node dc3-gpu"},
		{namespace: "clinic", flags: withSpec(`"nodeName":"dc1-gpu"`), denial: "pinned to node dc1-gpu"},
		{namespace: "default", flags: namingClass + "eu-gpu", denial: "reserved"},
		{namespace: "ml", flags: namingClass + "gpu" + withSpec(`"nodeSelector":{"topology.kubernetes.io/region":"us"}`), node: "dc3-gpu"},
	}},
	{"exemptions.yaml", []samplePod{
		{namespace: "clinic", flags: "--labels=app=containerized-data-importer --as=system:serviceaccount:cdi:cdi-sa --as-group=system:masters" + withSpec(`"nodeName":"dc3-a"`), node: "dc3-a"},
		{namespace: "clinic", flags: "--labels=app=containerized-data-importer" + withSpec(`"nodeName":"dc3-a"`), denial: "pinned to node dc3-a"},
	}},
	{"all-fields.yaml", []samplePod{
		{namespace: "default", flags: withSpec(`"nodeSelector":{"example.com/pool":"databases"},"tolerations":[{"key":"dedicated","operator":"Exists"}]`), warning: `kept off the reserved nodes of class "databases"`},
	}},
}

// checkSamples applies each sample to the example cluster, and creates its Pods. The guides to classes and
// tenants must have set up the namespaces.
func checkSamples(admin clusterShell) {
	untested, err := filepath.Glob(filepath.Join(admin.dir, "config/samples/*.yaml"))
	if err != nil {
		admin.t.Fatal(err)
	}
	for _, sample := range samples {
		untested = slices.DeleteFunc(untested, func(path string) bool { return filepath.Base(path) == sample.file })
		admin.t.Run(sample.file, func(t *testing.T) {
			if !strings.Contains(readPage(t, "config/samples/README.md"), "]("+sample.file+")") {
				t.Error("config/samples/README.md does not list the file")
			}
			admin := admin.in(t)
			admin.succeed("kubectl apply -f config/samples/" + sample.file)
			for i, pod := range sample.pods {
				name := fmt.Sprintf("%s-%d", strings.TrimSuffix(sample.file, ".yaml"), i)
				harness.Eventually(t, func() error { return pod.check(admin, name) })
			}
		})
	}
	if len(untested) > 0 {
		admin.t.Errorf("samples without a test: %v", untested)
	}
	admin.expect("kubectl get pods -l sample=failover -o 'jsonpath={.items[*].spec.tolerations[*].tolerationSeconds}'", "30 30")
	admin.expect("kubectl get pods -l sample=default -o 'jsonpath={.items[*].spec.nodeSelector.pool}'", "general")
}

// check creates the Pod. If the result is wrong, check deletes the Pod so that the caller can try
// again, because the server may not have seen the sample yet.
func (p samplePod) check(admin clusterShell, name string) error {
	create := fmt.Sprintf("kubectl run %s -n %s --image=nginx %s", name, p.namespace, p.flags)
	if p.warning != "" {
		output, err := admin.run(create + " --dry-run=server")
		if err != nil || !strings.Contains(output, p.warning) {
			return fmt.Errorf("%s: want a warning with %q, got:\n%s", create, p.warning, output)
		}
		return nil
	}
	if p.denial != "" {
		output, _ := admin.run(create + " --dry-run=server")
		_, denial, _ := strings.Cut(output, "denied the request")
		if !strings.Contains(denial, p.denial) {
			return fmt.Errorf("%s: want a denial with %q, got:\n%s", create, p.denial, output)
		}
		return nil
	}

	pod := fmt.Sprintf("pod %s -n %s", name, p.namespace)
	output, err := admin.run(create + "; kubectl wait " + pod + " '--for=jsonpath={.spec.nodeName}' --timeout=20s -o 'jsonpath=node={.spec.nodeName};'")
	if err == nil && regexp.MustCompile("node="+p.node+";").MatchString(output) {
		return nil
	}
	admin.succeed("kubectl delete --ignore-not-found " + pod)
	return fmt.Errorf("%s: want the node %s, got:\n%s", create, p.node, output)
}
