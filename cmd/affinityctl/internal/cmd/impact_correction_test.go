package cmd_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

func TestImpact_FirstFixNamesDroppedOrMisspelledLine(t *testing.T) {
	t.Parallel()
	const (
		taint     = "{key: t, effect: NoSchedule}"
		tolerates = "tolerations: [" + taint + "], "
		apart     = "affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: topology.kubernetes.io/zone, labelSelector: {matchLabels: {app: db}}}]}}"
	)
	join := func(documents ...string) string { return "---\n" + strings.Join(documents, "\n---\n") }
	shop := func(annotations string) string {
		return "{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {" + clitest.Injecting + "}, annotations: {" + annotations + "}}}"
	}
	reservedFor := func(namespaces string) string {
		return classOfPool("old", "old", tolerates+"exclusive: {taints: ["+taint+"], namespaces: ["+namespaces+"]}")
	}
	nodes := func(spec string) string { return join(zonalNode("old", "a", spec), zonalNode("old", "b", spec)) }

	plain, tainted := nodes(""), nodes("taints: ["+taint+"]")
	open, class := shop(""), classOfPool("old", "old", "")
	db := settledSet("db", "1", apart, "old-a", "old-b")
	unnamed := strings.Replace(db, "affinity.cozystack.io/class: old", "", 1)
	template, _, _ := strings.Cut(db, "\n---\n")
	otherPool := []string{classOfPool("new", "new", ""), zonalNode("new", "a", ""), zonalNode("spare", "a", "")}

	// The test follows a fix by replacing from with to in the change. $1 stands for the name that the fix gives.
	for _, tt := range []struct {
		name     string
		objects  []string
		change   string
		fix      string
		from, to string
	}{
		{name: "selector", objects: []string{open, plain, class, db}, change: classOfPool("old", "typo", ""),
			fix: `keep the selector \S+=(\w+) in class "old"`, from: "typo", to: "$1"},
		{name: "toleration", objects: []string{open, tainted, classOfPool("old", "old", tolerates), db},
			change: classOfPool("old", "old", "tolerations: [{key: u, operator: Exists}]"),
			fix:    `keep the toleration of (\w+):(\w+) in class "old"`, from: "tolerations: [", to: "tolerations: [{key: $1, effect: $2}, "},

		{name: "label", objects: []string{open, plain, class, db}, change: strings.Replace(zonalNode("old", "b", ""), "nodepool: old", "nodepool: typo", 1),
			fix: `keep the label \S+=(\w+) on node old-b`, from: "typo", to: "$1"},

		{name: "named class", objects: []string{open, plain, class, db}, change: strings.Replace(template, "class: old", "class: typo", 1),
			fix: `keep StatefulSet db in class "(\w+)"`, from: "class: typo", to: "class: $1"},
		{name: "default class", objects: []string{shop("affinity.cozystack.io/default-class: old"), plain, class, unnamed},
			change: shop("affinity.cozystack.io/default-class: typo"),
			fix:    `keep "(\w+)" as the default class for namespace shop`, from: "class: typo", to: "class: $1"},
		{name: "allowed class", objects: []string{open, plain, class, db}, change: shop("affinity.cozystack.io/allowed-classes: 'new'"),
			fix: `keep "(\w+)" among the allowed classes of namespace shop`, from: "'new'", to: "'new,$1'"},

		{name: "grant", objects: []string{open, tainted, reservedFor("shop"), db}, change: reservedFor("ml"),
			fix: `keep (\w+) in spec.exclusive.namespaces of class "old"`, from: "[ml]", to: "[ml, $1]"},
		{name: "grant by the allowed classes", objects: []string{shop("affinity.cozystack.io/allowed-classes: old"), tainted, reservedFor("ml"), db},
			change: shop("affinity.cozystack.io/allowed-classes: 'new'"),
			fix:    `keep "(\w+)" among the allowed classes of namespace shop`, from: "'new'", to: "'new,$1'"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			snapshot := clitest.WriteFile(t, join(slices.Concat(otherPool, tt.objects)...))
			args := []string{"impact", "-f", "-", "--snapshot", snapshot}

			code, out, errs := clitest.Invoke(t, tt.change, args...)
			fixes := regexp.MustCompile(`\n  fix: (?:as an admin, )?` + tt.fix + `\n  or: `)
			match := fixes.FindStringSubmatchIndex(out)
			if code != 1 || match == nil {
				t.Fatalf("exit code %d, want 1 and %s:\n%s%s", code, fixes, out, errs)
			}

			expand := func(text string) string { return string(fixes.ExpandString(nil, text, out, match)) }
			corrected := strings.Replace(tt.change, expand(tt.from), expand(tt.to), 1)
			if code, out, errs := clitest.Invoke(t, corrected, args...); code != 0 {
				t.Errorf("after the first fix: exit code %d:\n%s%s", code, out, errs)
			}
		})
	}
}

// Each case follows the first fix, by editing the cluster or by adding to the change, and the change must then pass.
func TestImpact_FirstFixCompletesTheChange(t *testing.T) {
	t.Parallel()
	const (
		taint     = "{key: t, effect: NoSchedule}"
		tolerates = "tolerations: [" + taint + "]"
		notZoneB  = "nodeSelectorTerms: [{matchExpressions: [{key: " + zoneLabel + ", operator: In, values: [a, c]}]}]"
		apart     = "affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: topology.kubernetes.io/zone, labelSelector: {matchLabels: {app: db}}}]}}"
		nearCache = "affinity: {podAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: topology.kubernetes.io/zone, labelSelector: {matchLabels: {app: cache}}}]}}"
	)
	type objects = []string
	a, b, c, class := zonalNode("old", "a", ""), zonalNode("old", "b", ""), zonalNode("old", "c", ""), classOfPool("old", "old", "")
	taintedA, taintedB := zonalNode("old", "a", "taints: ["+taint+"]"), zonalNode("old", "b", "taints: ["+taint+"]")
	onB, onA, pair := settledSet("db", "1", "", "old-b"), settledSet("db", "1", "", "old-a"), settledSet("db", "1", apart, "old-a", "old-b")
	templateOf := func(set string) string {
		template, _, _ := strings.Cut(set, "\n---\n")
		return template
	}
	withOldLabel := strings.Replace(b, "labels: {", "labels: {legacy: x, ", 1)
	withOldSelector := strings.ReplaceAll(onB, `"nodeSelector": {`, `"nodeSelector": {"legacy": "x", `)
	agent := func(cpu string) string {
		return clitest.Object("apps/v1", "DaemonSet", "agent", "", "spec: {template: {spec: {containers: [{name: a, resources: {requests: {cpu: "+cpu+"}}}]}}}")
	}

	for _, tt := range []struct {
		name, flag, fix               string
		cluster, change               objects
		followedCluster, fullerChange objects // nil if the fix leaves it as it is
	}{
		{name: "taint on a whole class", cluster: objects{a, b, class, pair}, change: objects{taintedA, taintedB},
			fix: `as an admin, if you mean it, add a toleration for t:NoSchedule to spec.tolerations of class "old"`, fullerChange: objects{taintedA, taintedB, classOfPool("old", "old", tolerates)}},
		{name: "taint on one node", cluster: objects{a, b, class, pair}, change: objects{taintedB},
			fix: "if you mean it, .*toleration", followedCluster: objects{a, b, class, settledSet("db", "1", tolerates+", "+apart, "old-a", "old-b")}},
		{name: "cordon", cluster: objects{a, b, class, pair}, change: objects{zonalNode("old", "b", "unschedulable: true")},
			fix: "as an admin, add a node with another topology.kubernetes.io/zone", followedCluster: objects{a, b, c, class, pair}},
		{name: "deleted node", flag: "--delete", cluster: objects{a, b, class, pair}, change: objects{b},
			fix: "as an admin, add a node with another topology.kubernetes.io/zone", followedCluster: objects{a, b, c, class, pair}},
		{name: "eviction", cluster: objects{a, b, class, onB}, change: objects{zonalNode("old", "b", "taints: [{key: t, effect: NoExecute}]")},
			fix: "as an admin, if you mean it, first drain each node that it loses", followedCluster: objects{a, b, class, onA}},
		{name: "old label", cluster: objects{a, withOldLabel, class, withOldSelector}, change: objects{strings.Replace(b, "labels: {", "labels: {legacy: null, ", 1)},
			fix: "if you mean it, .*restart it, and remove the old label last", followedCluster: objects{a, withOldLabel, class, onB}},
		{name: "narrower class", cluster: objects{a, b, zonalNode("spare", "c", ""), class, pair}, change: objects{classOfPool("old", "old", notZoneB)},
			fix: "as an admin, add a node with another topology.kubernetes.io/zone", followedCluster: objects{a, b, c, class, pair}},
		{name: "Pod affinity", cluster: objects{a, b, class, onB}, change: objects{templateOf(settledSet("db", "1", nearCache, "old-b"))},
			fix: "run the Pods that its Pod affinity selects", followedCluster: objects{a, b, class, onB, settledSet("cache", "1", "", "old-a")}},
		{name: "DaemonSet without room", cluster: objects{a, b, class, onB}, change: objects{agent("100")},
			fix: "if it must run on the small nodes too, lower the requests of its containers to a total of 4 cpu or less", fullerChange: objects{agent("100m")}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			run := func(cluster, change objects) (int, string, string) {
				shop := "{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {" + clitest.Injecting + "}}}"
				snapshot := clitest.WriteFile(t, "---\n"+strings.Join(append(objects{shop}, cluster...), "\n---\n"))
				return clitest.Invoke(t, "---\n"+strings.Join(change, "\n---\n"), append(strings.Fields("impact -f - "+tt.flag), "--snapshot", snapshot)...)
			}

			code, out, errs := run(tt.cluster, tt.change)
			if _, first, _ := strings.Cut(out, "  fix: "); code != 1 || !regexp.MustCompile("^"+tt.fix).MatchString(first) {
				t.Fatalf("exit code %d, want 1 and the first fix %q:\n%s%s", code, tt.fix, out, errs)
			}

			if tt.followedCluster != nil {
				tt.cluster = tt.followedCluster
			}
			if tt.fullerChange != nil {
				tt.change = tt.fullerChange
			}
			if code, out, errs := run(tt.cluster, tt.change); code != 0 {
				t.Errorf("after the first fix: exit code %d:\n%s%s", code, out, errs)
			}
		})
	}
}

func TestImpact_NewQuotaGetsTheLimitsThatItsPodsNeed(t *testing.T) {
	t.Parallel()
	objects := []string{zonalNode("old", "a", ""), classOfPool("old", "old", ""), settledSet("db", "1500m", "", "old-a", "old-a")}
	for spec, want := range map[string]string{
		"hard: {requests.cpu: 4, pods: 3}":      "fix: as an admin, set requests.cpu in ResourceQuota q to at least 4500m, so that",
		"hard: {limits.memory: 1Gi}":            "fix: as an admin, give every container a value for limits.memory, which Pod db-0 lacks",
		"hard: {requests.cpu: 4500m}":           "which has room for the present Pods and one more",
		"hard: {pods: 1}, scopes: [BestEffort]": "fix: as an admin, check that ResourceQuota q leaves room",
	} {
		expectReport(t, objects, clitest.Object("v1", "ResourceQuota", "q", "", "spec: {"+spec+"}"), "impact -f -", 1, want)
	}
	expectReport(t, objects, clitest.Object("v1", "LimitRange", "l", "", "spec: {limits: []}"), "impact -f -", 1, "meets LimitRange l")
}

func TestImpact_CorrectionCoversEveryWorkloadOfAnEntry(t *testing.T) {
	t.Parallel()
	reservedFor := func(namespaces string) string {
		return classOfPool("old", "old", "tolerations: [{key: t, effect: NoSchedule}], exclusive: {taints: [{key: t, effect: NoSchedule}], namespaces: ["+namespaces+"]}")
	}
	objects := []string{
		"{apiVersion: v1, kind: Namespace, metadata: {name: etl, labels: {" + clitest.Injecting + "}}}",
		zonalNode("old", "a", "taints: [{key: t, effect: NoSchedule}]"), reservedFor("etl, shop"),
		settledSet("db", "1", "", "old-a"), strings.ReplaceAll(settledSet("queue", "1", "", "old-a"), "shop", "etl"),
	}
	expectReport(t, objects, reservedFor("ml"), "impact -f -", 1, "fix: as an admin, keep etl, shop in spec.exclusive.namespaces")
}

func TestImpact_ToleratesOnlyChosenTaints(t *testing.T) {
	t.Parallel()
	tainted := func(zone, key string) string {
		return zonalNode("old", zone, "taints: [{key: "+key+", effect: NoSchedule}]")
	}
	const tolerates = "tolerations: [{key: db, effect: NoSchedule}]"
	plain, db, tolerant := zonalNode("old", "b", ""), settledSet("db", "1", "", "old-b"), settledSet("db", "1", tolerates, "old-b")
	template, _, _ := strings.Cut(db, "\n---\n")

	for _, tt := range []struct {
		name         string
		objects      []string
		change, flag string
		want         string
	}{
		{"the change adds the taint", []string{plain, db}, tainted("b", "db"), "", "fix: if you mean it, add a toleration for db:NoSchedule to the workload"},
		{"another pool has the added taint", []string{plain, db}, tainted("b", "gpu"), "", "fix: as an admin, add a node without the taint arm:NoSchedule or gpu:NoSchedule"},
		{"only other pools remain", []string{plain, db}, plain, "--delete", "fix: as an admin, add a node without the taint arm:NoSchedule or gpu:NoSchedule"},
		{"it tolerated the taint before", []string{tainted("b", "db"), tolerant}, strings.Replace(template, "containers:", "tolerations: [], containers:", 1), "",
			"fix: add a toleration for db:NoSchedule to the workload"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			objects := append(tt.objects, classOfPool("old", "old", ""), tainted("a", "arm"), tainted("c", "gpu"))
			expectReport(t, objects, tt.change, "impact -f - "+tt.flag, 1, tt.want)
		})
	}
}

func TestImpact_DoesNotWarnAboutNewObjects(t *testing.T) {
	t.Parallel()
	change := clitest.Class("extra", "nodeSelector: {a: b}")
	for i := range 5 {
		change += "\n---\n" + clitest.Object("apps/v1", "Deployment", fmt.Sprint("app", i), "", "spec: {template: {spec: {containers: [{name: a}]}}}")
	}

	_, _, errs := clitest.Invoke(t, "---\n"+change, "impact", "-f", "-", "--snapshot", clitest.WriteFile(t, clitest.TwoZones(clitest.Injecting, "")))
	if errs != "" {
		t.Errorf("want no warning:\n%s", errs)
	}
}
