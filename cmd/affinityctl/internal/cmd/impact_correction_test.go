package cmd_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

func TestImpact_FirstFixCorrectsTheChange(t *testing.T) {
	t.Parallel()
	const (
		taint     = "{key: t, effect: NoSchedule}"
		tolerates = "tolerations: [" + taint + "], "
		inZoneA   = "nodeSelector: {" + zoneLabel + ": a}, "
		onlyZoneA = "nodeSelectorTerms: [{matchExpressions: [{key: " + zoneLabel + ", operator: In, values: [a]}]}]"
		overRacks = "topologySpread: [{topologyKey: rack, maxSkew: 1, whenUnsatisfiable: DoNotSchedule}]"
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
	relabelled := join(classOfPool("old", "renamed", ""), strings.Replace(zonalNode("old", "a", ""), "nodepool: old", "nodepool: renamed", 1))
	untolerated := join(strings.Replace(reservedFor("shop"), tolerates, "", 1), tainted)
	otherPool := []string{classOfPool("new", "new", ""), zonalNode("new", "a", ""), zonalNode("spare", "a", "")}

	// The test follows a fix by replacing from with to in the change. $1 stands for the name that the fix gives.
	for _, tt := range []struct {
		name     string
		objects  []string
		change   string
		isDelete bool
		fix      string
		from, to string
	}{
		{name: "zone", objects: []string{open, plain, class, db}, change: classOfPool("old", "old", onlyZoneA),
			fix: `keep the selector \S+=old in class "old"`, from: onlyZoneA},
		{name: "several fields", objects: []string{open, plain, class, db}, change: classOfPool("old", "typo", tolerates),
			fix: `do not change class "old"`, from: classOfPool("old", "typo", tolerates), to: class},
		{name: "spread", objects: []string{open, plain, class, settledSet("db", "1", "", "old-a")}, change: classOfPool("old", "old", overRacks),
			fix: `do not change class "old"`, from: overRacks},
		{name: "selector", objects: []string{open, plain, class, db}, change: classOfPool("old", "typo", ""),
			fix: `keep the selector \S+=(\w+) in class "old"`, from: "typo", to: "$1"},
		{name: "toleration", objects: []string{open, tainted, classOfPool("old", "old", tolerates), db},
			change: classOfPool("old", "old", "tolerations: [{key: u, operator: Exists}]"),
			fix:    `keep the toleration of (\w+):(\w+) in class "old"`, from: "tolerations: [", to: "tolerations: [{key: $1, effect: $2}, "},

		{name: "node", objects: []string{open, plain, class, db}, change: join(zonalNode("spare", "a", ""), zonalNode("old", "b", "")), isDelete: true,
			fix: `keep node (\w+)-(\w+)`, from: zonalNode("${1}", "${2}", "")},
		{name: "taint", objects: []string{open, plain, class, db}, change: zonalNode("old", "b", "taints: ["+taint+"]"),
			fix: `do not change node old-b`, from: taint},
		{name: "cordon", objects: []string{open, plain, class, db}, change: zonalNode("old", "b", "unschedulable: true"),
			fix: `do not change node old-b`, from: "unschedulable: true"},
		{name: "label", objects: []string{open, plain, class, db}, change: strings.Replace(zonalNode("old", "b", ""), "nodepool: old", "nodepool: typo", 1),
			fix: `do not change node (\w+)-b`, from: "typo", to: "$1"},
		{name: "a label renamed on only one node", objects: []string{open, plain, class, db}, change: join(otherPool[0], relabelled),
			fix: `do not change node old-a, and do not change class "old"`, from: relabelled},
		{name: "a reservation that lacks its toleration", objects: []string{open, plain, class, db}, change: join(otherPool[0], untolerated),
			fix: `do not change node old-a, old-b, and do not change class "old"`, from: untolerated},

		{name: "constraint of a workload", objects: []string{open, plain, class, db}, change: strings.Replace(template, apart, inZoneA+apart, 1),
			fix: `keep the tolerations and node constraints of StatefulSet db`, from: inZoneA},
		{name: "restriction", objects: []string{open, plain, class, unnamed}, change: shop("affinity.cozystack.io/allowed-classes: new"),
			fix: `do not change the settings of namespace shop yet`, from: "affinity.cozystack.io/allowed-classes: new"},
		{name: "new default class", objects: []string{open, plain, class, unnamed}, change: shop("affinity.cozystack.io/default-class: new"),
			fix: `do not set a default class for namespace shop`, from: "affinity.cozystack.io/default-class: new"},
		{name: "class", objects: []string{open, plain, class, db}, change: join(otherPool[0], class), isDelete: true,
			fix: `keep class "(\w+)"`, from: classOfPool("${1}", "${1}", "")},
		{name: "named class", objects: []string{open, plain, class, db}, change: strings.Replace(template, "class: old", "class: new", 1),
			fix: `keep StatefulSet db in class "(\w+)"`, from: "class: new", to: "class: $1"},
		{name: "default class", objects: []string{shop("affinity.cozystack.io/default-class: old"), plain, class, unnamed},
			change: shop("affinity.cozystack.io/default-class: new"),
			fix:    `keep "(\w+)" as the default class for namespace shop`, from: "class: new", to: "class: $1"},
		{name: "allowed class", objects: []string{open, plain, class, db}, change: shop("affinity.cozystack.io/allowed-classes: 'new'"),
			fix: `do not restrict namespace shop yet`, from: "affinity.cozystack.io/allowed-classes: 'new'"},

		{name: "grant", objects: []string{open, tainted, reservedFor("shop"), db}, change: reservedFor("ml"),
			fix: `keep (\w+) in spec.exclusive.namespaces of class "old"`, from: "[ml]", to: "[ml, $1]"},
		{name: "grant by the allowed classes", objects: []string{shop("affinity.cozystack.io/allowed-classes: old"), tainted, reservedFor("ml"), db},
			change: shop("affinity.cozystack.io/allowed-classes: 'new'"),
			fix:    `keep "(\w+)" among the allowed classes of namespace shop`, from: "'new'", to: "'new,$1'"},
		{name: "new reservation", objects: []string{open, plain, class, db}, change: join(reservedFor("ml"), tainted),
			fix: `do not change node old-a, old-b, and do not change class "old"`, from: join(reservedFor("ml"), tainted), to: join(class, plain)},
	} {
		t.Run(tt.name, func(t *testing.T) {
			snapshot := clitest.WriteFile(t, join(slices.Concat(otherPool, tt.objects)...))
			args := []string{"impact", "-f", "-", "--snapshot", snapshot, fmt.Sprint("--delete=", tt.isDelete)}

			code, out, errs := clitest.Invoke(t, tt.change, args...)
			fixes := regexp.MustCompile(`\n  fix: (?:as an admin, )?` + tt.fix + `\n  or: if you mean it`)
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
		{"the change adds the taint", []string{plain, db}, tainted("b", "db"), "", "add a toleration for db:NoSchedule to the workload"},
		{"another pool has the added taint", []string{plain, db}, tainted("b", "gpu"), "", "provide a node without those taints"},
		{"only other pools remain", []string{plain, db}, plain, "--delete", "provide a node without those taints"},
		{"it tolerated the taint before", []string{tainted("b", "db"), tolerant}, strings.Replace(template, "containers:", "tolerations: [], containers:", 1), "",
			"add a toleration for db:NoSchedule to the workload"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			objects := append(tt.objects, classOfPool("old", "old", ""), tainted("a", "arm"), tainted("c", "gpu"))
			expectReport(t, objects, tt.change, "impact -f - "+tt.flag, 1, "or: if you mean it, "+tt.want)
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
