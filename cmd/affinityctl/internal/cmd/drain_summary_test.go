package cmd_test

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// replicaSet returns the ReplicaSet shop/NAME, and its Pods NAME-0 and NAME-1 on n1.
func replicaSet(name, spec string) string {
	pod := running("ReplicaSet", "", spec)
	second := strings.NewReplacer("app-0", "app-1", "uid: p,", "uid: q,").Replace(pod)
	return strings.NewReplacer("name: app", "name: "+name, "uid: ", "uid: "+name).Replace(pod + second + controller("ReplicaSet", spec, "", ""))
}

func TestDrain_AnswersFirst(t *testing.T) {
	t.Parallel()
	const bare = "{apiVersion: v1, kind: Pod, metadata: {name: debug, namespace: shop}, spec: {nodeName: n1, containers: [{name: a}]}}\n---\n"
	hostPort := func(cpu string) string {
		return "containers: [{name: a, ports: [{containerPort: 80, hostPort: 80}], resources: {requests: {cpu: " + cpu + "}}}]"
	}
	portHolder := "{apiVersion: v1, kind: Pod, metadata: {name: proxy, namespace: shop}, spec: {nodeName: n2, " + hostPort("0") + "}}\n---\n"
	shop := threeNodes + namespace("shop", "", "")
	movedToB := threeNodes + namespace("shop", injecting, "affinity.cozystack.io/default-class: dc2")
	for _, tt := range []struct {
		name, snapshot string
		code           int
		headline       string
		once, never    []string
	}{
		{"everything fits", movedToB + replicaSet("web", cpu("100m")), 0,
			"can go ahead: 2 Pods need to move, and there is room.", []string{"would go to n3"}, []string{"injected"}},
		{"a Pod without a controller gets no node", shop + bare, 1,
			"is blocked: Pod shop/debug has no controller.", []string{"nothing recreates it"}, []string{"would go to"}},
		{"a Pod without a controller in an uncertain drain", shop + bare + replicaSet("web", "schedulingGroup: {}, "+cpu("100m")), 1,
			"is blocked: Pod shop/debug has no controller.", []string{"nothing recreates it", "not evaluated: spec.schedulingGroup"}, nil},
		{"a node of the placeholder has the host port in use", shop + portHolder + replicaSet("web", cpu("100m")) + running("ReplicaSet", "", hostPort("100m")), 0,
			"can go ahead: 3 Pods need to move, and there is room.", []string{"note: if you create a placeholder, it may reserve a node that shop/app-0 cannot use:\n", "rules out n2"}, nil},
		{"other Pods may fill the only node with a free port", shop + portHolder + replicaSet("web", cpu("600m")) + running("ReplicaSet", "", hostPort("700m")), 1,
			"is uncertain: Pod shop/app-0 may not fit elsewhere.", []string{"depends on where the other evicted Pods go"}, nil},
		{"a shared denial", movedToB + replicaSet("web", "nodeSelector: {zone: a}, "+cpu("100m")), 1,
			"is blocked: 2 Pods could not be recreated.", []string{"ContractBroken", "Pod shop/web-0, shop/web-1: ", "fix: "}, []string{"no other node"}},
		{"the label that all Pods need", strings.Replace(shop, `cpu: "2"`, `cpu: 100m`, 1) + replicaSet("web", "nodeSelector: {zone: a}, "+cpu("200m")), 1,
			"is blocked: 2 Pods fit on no other node.", []string{"cpu requests 200m", "fix: as an admin, first add a new node of the same type"}, []string{"--no-require-same"}},
		{"a label that only some Pods need", strings.Replace(shop, `cpu: "2"`, `cpu: 300m`, 1) + replicaSet("db", "nodeSelector: {zone: a}, "+cpu("100m")) + replicaSet("web", cpu("200m")), 0,
			"can go ahead: 4 Pods need to move, and there is room.", []string{"--no-require-same"}, nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			code, out, errs := clitest.Invoke(t, tt.snapshot, "drain", "n1", "--snapshot", "-")
			if code != tt.code || !strings.HasPrefix(out, "The drain of n1 "+tt.headline+"\n") {
				t.Errorf("exit code %d, want %d and the headline %q:\n%s%s", code, tt.code, tt.headline, out, errs)
			}
			for _, text := range tt.once {
				if strings.Count(out, text) != 1 {
					t.Errorf("want %q once:\n%s", text, out)
				}
			}
			for _, text := range tt.never {
				if strings.Contains(out, text) {
					t.Errorf("unexpected %q:\n%s", text, out)
				}
			}
		})
	}
}

func TestSimulations_KeepLinesShortWithLongNames(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("x", 50)
	workloads := replicaSet("web"+long, cpu("500m")) + replicaSet("db"+long, cpu("3")) + replicaSet("mq"+long, cpu("3"))
	snapshot := strings.NewReplacer("n1", "n1"+long, "n2", "n2"+long, "n3", "n3"+long).Replace(threeNodes + namespace("shop", "", "") + workloads)

	for _, args := range []string{"drain n1" + long, "maintain -l zone", "preview -n shop --replicas 9 replicaset/web" + long} {
		_, out, errs := clitest.Invoke(t, snapshot, append(strings.Fields(args), "--snapshot", "-")...)
		if !strings.Contains(out, "cpu requests") {
			t.Errorf("%s names no shortage:\n%s%s", args, out, errs)
		}
		for line := range strings.SplitSeq(out, "\n") {
			if len(line) > output.MaxLine {
				t.Errorf("%s prints %d characters: %s", args, len(line), line)
			}
		}
	}
}

func TestMaintain_SaysEachCauseOnce(t *testing.T) {
	t.Parallel()
	const named = "affinity.cozystack.io/default-class: pool"
	snapshot := threeNodes + clitest.Class("pool", "nodeSelector: {zone: a}, exclusive: {namespaces: [other], taints: [{key: t, effect: NoSchedule}]}, "+
		"tolerations: [{key: t, effect: NoSchedule}]") + "\n---\n"
	for name, mode := range map[string]string{"shop": "deny", "blog": "warn", "wiki": "warn"} {
		objects := namespace("shop", "affinity.cozystack.io/enforce: "+mode, named) + replicaSet("web-"+name, cpu("100m"))
		snapshot += strings.NewReplacer("namespace: shop", "namespace: "+name, "name: shop", "name: "+name).Replace(objects)
	}

	_, out, errs := clitest.Invoke(t, snapshot, "maintain", "--class", "pool", "--snapshot", "-")
	for _, text := range []string{
		"is reserved for other namespaces",
		"note: in namespace blog, wiki, the affinity webhook only warns about ClassReserved",
		"note: the plan includes every node of AffinityClass pool",
	} {
		if strings.Count(out, text) != 1 {
			t.Errorf("want %q once:\n%s%s", text, out, errs)
		}
	}
}
