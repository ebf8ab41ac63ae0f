package cmd_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
	"github.com/cozystack/affinityclass/webhook/review"
)

// hasVerdict returns a jq expression that is true if why reports one object, with this verdict and reason.
func hasVerdict(verdict review.Kind, reason review.Reason) string {
	return fmt.Sprintf("[.items[] | [.verdict, .reason]] == [[%q, %q]]", verdict, reason)
}

func TestWhy_Golden(t *testing.T) {
	t.Parallel()
	clitest.AssumeNoInjection(t)
	cluster := clitest.Serve(t, clitest.ShopSnapshot).Kubeconfig(t, "shop")
	for _, tt := range []struct {
		name string
		args []string
		code int
		file string
	}{
		{"a violating Pod in warn mode", []string{"pod/web-7c-1"}, 0, "why-warned.txt"},
		{"the same Pod with --mode deny", []string{"pod/web-7c-1", "--mode", "deny"}, 1, "why-denied.txt"},
		{"JSON", []string{"pod/web-7c-1", "--mode", "deny", "-o", "json"}, 1, "why.json"},
		{"a pending Pod", []string{"pod/web-7c-3"}, 0, "why-pending.txt"},
		{"a workload by its template", []string{"deployment/web", "--mode", "deny"}, 1, "why-template.txt"},
		{"a Pod without a release in a tenant namespace", []string{"pod/stray", "-n", "tenant-acme"}, 1, "why-restricted.txt"},
		{"a namespace that is not governed", []string{"pod/alone", "-n", "free"}, 0, "why-free.txt"},
		{"an owner that is gone", []string{"pod/orphan"}, 0, "why-orphan.txt"},
		{"objects in a file", []string{"-f", "testdata/world/new.yaml", "--mode", "deny"}, 1, "why-new.txt"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if strings.HasSuffix(tt.name, "not governed") {
				clitest.AssumeLabelledOnly(t)
			}
			code, out, errs := clitest.Invoke(t, "", append([]string{"why", "--kubeconfig", cluster}, tt.args...)...)
			if code != tt.code || errs != "" {
				t.Errorf("exit code %d, stderr %q", code, errs)
			}
			clitest.Golden(t, tt.file, out)
		})
	}
}

// An object without a Pod template is explained through the workloads that belong to it.
func TestWhy_Descendants(t *testing.T) {
	t.Parallel()
	clitest.AssumeNoInjection(t)
	cluster := clitest.Serve(t, "testdata/world/adopted.yaml")
	for _, object := range []string{
		`{"apiVersion":"postgresql.cnpg.io/v1","kind":"Cluster","metadata":{"name":"db","namespace":"late","uid":"cluster-db","labels":{"helm.toolkit.fluxcd.io/name":"web"}},"spec":{"instances":2}}`,
		`{"apiVersion":"v1","kind":"Pod","metadata":{"name":"db-1","namespace":"late","uid":"p-db-1","ownerReferences":[{"apiVersion":"postgresql.cnpg.io/v1","kind":"Cluster","name":"db","uid":"cluster-db","controller":true}]},"spec":{"containers":[{"name":"c"}]}}`,
		`{"apiVersion":"helm.toolkit.fluxcd.io/v2","kind":"HelmRelease","metadata":{"name":"idle","namespace":"late"}}`,
	} {
		cluster.Add(t, []byte(object))
	}
	kubeconfig := cluster.Kubeconfig(t, "late")
	for _, tt := range []struct {
		object string
		code   int
		want   []string
	}{
		{"helmrelease/web", 1, []string{"Deployment late/web: new Pods would be denied", "StatefulSet late/db: new Pods would run now: 1 Pod is missing", "would be denied (ContractBroken) The same holds for CronJob late/nightly, late/stopped, Cluster late/db",
			`note: HelmRelease late/web names AffinityClass "dc1" but has not received it: the affinity webhook has not processed the release yet`}},
		{"helmrelease/idle", 1, []string{"no Pod, workload or operator resource in namespace late belongs to HelmRelease late/idle", "names no AffinityClass"}},
	} {
		code, out, errs := clitest.Invoke(t, "", "why", tt.object, "--kubeconfig", kubeconfig)
		said := strings.Join(strings.Fields(out), " ")
		for _, want := range tt.want {
			if code != tt.code || errs != "" || !strings.Contains(said, want) {
				t.Errorf("%s: exit code %d, stderr %q, want %q in\n%s", tt.object, code, errs, want, out)
			}
		}
		if strings.Contains(out, "Pod late/db-1") {
			t.Errorf("%s: an operator's Pod is listed in addition to its resource:\n%s", tt.object, out)
		}
	}

	const onlyTheResource = `[.conclusions[] | [.object.kind, .object.name, .result, .reason]] == [["Cluster", "db", "Denied", "ContractBroken"]]`
	if errs := clitest.ExpectJSON(t, "", 1, onlyTheResource, "why", "cluster/db", "--kubeconfig", kubeconfig); errs != "" {
		t.Errorf("stderr: %s", errs)
	}

	cluster.Forbid("pods", "deployments", "statefulsets", "daemonsets", "jobs", "cronjobs", "replicationcontrollers", "clusters")
	if code, _, errs := clitest.Invoke(t, "", "why", "helmrelease/web", "--kubeconfig", kubeconfig); code != 4 || !strings.Contains(errs, "could not determine which workloads belong to HelmRelease late/web") {
		t.Errorf("exit code %d: %s", code, errs)
	}
}

func TestWhy_ForbiddenReadIsUnknown(t *testing.T) {
	t.Parallel()
	for _, resource := range []string{"affinityclasses", "namespaces", "tenants", "replicasets", "deployments", "helmreleases", "pods"} {
		t.Run(resource, func(t *testing.T) {
			cluster := clitest.Serve(t, clitest.ShopSnapshot)
			cluster.Forbid(resource)
			pod, namespace := "pod/web-7c-2", "shop"
			if resource == "tenants" {
				pod, namespace = "pod/stray", "tenant-acme"
			}
			code, out, errs := clitest.Invoke(t, "", "why", pod, "-n", namespace, "--kubeconfig", cluster.Kubeconfig(t, ""))
			said := strings.Join(strings.Fields(out+errs), " ")
			if code != 4 || !strings.Contains(said, "could not ") || !strings.Contains(said, `resource "`+resource+`"`) {
				t.Errorf("exit code %d:\n%s%s", code, out, errs)
			}
		})
	}
}

func TestWhy_InvalidInput(t *testing.T) {
	t.Parallel()
	cluster := clitest.Serve(t, clitest.ShopSnapshot).Kubeconfig(t, "shop")
	for _, tt := range []struct {
		name, stdin string
		args        []string
		code        int
		stderr      string
	}{
		{"nothing", "", nil, 2, "specify an object"},
		{"an object without Pods suggests other commands", "", []string{"node/node-a"}, 2, "run affinityctl lineage node/node-a, or run affinityctl why KIND/NAME on its Pods or workloads"},
		{"unknown kind", "", []string{"gadget/a"}, 2, "no such kind: gadget"},
		{"both", "", []string{"pod/a", "-f", "x"}, 2, "not both"},
		{"missing object", "", []string{"pod/none"}, 1, "pod/none not found"},
		{"an object without Pods", "", []string{"node/node-a"}, 2, "has no Pod template"},
		{"files without Pods", "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}", []string{"-f", "-"}, 2, "nothing to evaluate"},
		{"files that cannot be read", "apiVersion: v1\nkind: Pod\nspec: {nodeSelector: [a]}\n", []string{"-f", "-"}, 2, "standard input: document 1, line 3"},
		{"unknown mode", "", []string{"pod/a", "--mode", "strict"}, 2, "must be one of"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			code, _, errs := clitest.Invoke(t, tt.stdin, append([]string{"why", "--kubeconfig", cluster}, tt.args...)...)
			if code != tt.code || !strings.Contains(errs, tt.stderr) {
				t.Errorf("exit code %d, stderr %q; want %d and %q", code, errs, tt.code, tt.stderr)
			}
		})
	}
}

func TestWhy_ExemptionNeedsCreator(t *testing.T) {
	t.Parallel()
	clitest.AssumeNoInjection(t)
	cluster := clitest.Serve(t, clitest.ShopSnapshot)
	cluster.Add(t, []byte(`{"apiVersion":"cozystack.io/v1alpha1","kind":"AffinityExemption","metadata":{"name":"a"},"spec":{"usernames":["jane"],"reason":"x"}}`))
	cluster.Add(t, []byte(`{"apiVersion":"v1","kind":"Pod","metadata":{"name":"bare","namespace":"shop","labels":{"helm.toolkit.fluxcd.io/name":"web"}}}`))
	flags := []string{"--mode", "deny", "--kubeconfig", cluster.Kubeconfig(t, "shop")}
	isDenied := hasVerdict(review.Denied, review.ContractBroken)

	for _, tt := range []struct {
		args string
		code int
		want string // a jq expression
	}{
		{"pod/web-7c-1", 1, isDenied}, // the Pod of a ReplicaSet is not created by jane
		{"pod/bare", 4, `.items[0].verdict == "Unknown" and ` + mentions("only if jane creates it")},
		{"pod/bare --creator jane", 0, hasVerdict(review.Allowed, review.Exempt) + " and " + mentions("AffinityExemption a")},
		{"pod/bare --creator joe", 1, isDenied},
	} {
		clitest.ExpectJSON(t, "", tt.code, tt.want, append(strings.Fields("why "+tt.args), flags...)...)
	}
}

func TestWhy_UnreadableExemptions(t *testing.T) {
	t.Parallel()
	clitest.AssumeNoInjection(t)
	cluster := clitest.Serve(t, clitest.ShopSnapshot)
	cluster.Forbid("affinityexemptions")
	kubeconfig := cluster.Kubeconfig(t, "shop")
	for _, args := range [][]string{{}, {"--creator", "jane"}} {
		args = append([]string{"why", "--mode", "deny", "--kubeconfig", kubeconfig}, args...)
		isUnknown := `.items[0].verdict == "Unknown" and ` + mentions("list affinityexemptions: ")
		clitest.ExpectJSON(t, "", 4, isUnknown, append(args, "pod/web-7c-1")...)

		const malformed = `{"apiVersion":"v1","kind":"Pod","metadata":{"name":"a","annotations":{"affinity.cozystack.io/binary":"{"}},"spec":{}}`
		clitest.ExpectJSON(t, malformed, 1, hasVerdict(review.Denied, review.BinaryMalformed), append(args, "-f", "-")...)
	}
}

func TestWhy_OperatorResourceField(t *testing.T) {
	t.Parallel()
	cluster := clitest.Serve(t, clitest.ShopSnapshot).Kubeconfig(t, "shop")
	const rollout = `{"apiVersion":"argoproj.io/v1alpha1","kind":"Rollout","metadata":{"name":"a","namespace":"tenant-acme"},"spec":{"template":{"spec":{}}}}`
	_, out, errs := clitest.Invoke(t, rollout, "why", "-f", "-", "--kubeconfig", cluster, "-o", "json")
	if !strings.Contains(out, `"field": "spec.template.spec.nodeSelector"`) {
		t.Errorf("%s%s", out, errs)
	}
}

// A Pod in a file lacks the affinity terms that the mutating webhook adds. It is evaluated as if it
// had them.
func TestWhy_BinaryAffinityInFile(t *testing.T) {
	t.Parallel()
	cluster := clitest.Serve(t, clitest.ShopSnapshot).Kubeconfig(t, "shop")
	const pod = "apiVersion: v1\nkind: Pod\nmetadata:\n  name: report\n  namespace: free\n  annotations:\n    affinity.cozystack.io/binary: '%s'\nspec: {containers: [{name: c}]}\n"
	for _, tt := range []struct {
		name, value string
		code        int
		want        string
	}{
		{"a preference is admitted", `{"prefer_with_tag":["ledger"]}`, 0, `[.conclusions[].result] == ["Runs"]`},
		{"an unsatisfied requirement is a conflict", `{"require_with_tag":["ledger"]}`, 1, hasVerdict(review.Denied, review.RequireUnsatisfied)},
		{"a malformed value is denied", `{"require_with_tag":"ledger"}`, 1, hasVerdict(review.Denied, review.BinaryMalformed)},
	} {
		t.Run(tt.name, func(t *testing.T) {
			file := strings.Replace(pod, "%s", tt.value, 1)
			if errs := clitest.ExpectJSON(t, file, tt.code, tt.want, "why", "-f", "-", "--mode", "deny", "--kubeconfig", cluster); errs != "" {
				t.Errorf("stderr: %s", errs)
			}
		})
	}
}

func TestWhy_Machine(t *testing.T) {
	t.Parallel()
	cluster := apiserver.New(t, clitest.RelabelledNodes).Kubeconfig(t, "shop")
	for name, want := range map[string]string{"vm": "why-machine.txt", "waits": "why-machine-waits.txt"} {
		code, out, errs := clitest.Invoke(t, "", "why", "machine/"+name, "--kubeconfig", cluster)
		if code != 1 || errs != "" { // a Machine has no verdict
			t.Errorf("%s: exit code %d, stderr %q", name, code, errs)
		}
		clitest.Golden(t, want, out)
	}
}

func TestWhy_ModeResolvesValuesFrom(t *testing.T) {
	t.Parallel()
	clitest.AssumeLabelledOnly(t)
	const unread = "the classes named by releases"
	for forbidden, want := range map[string]string{"": "dc1", "configmaps": unread, "helmreleases": unread} {
		cluster := clitest.Serve(t, "testdata/world/running.yaml")
		cluster.Forbid(forbidden)
		code, out, errs := clitest.Invoke(t, "", "why", "pod/ledger-1", "--mode", "deny", "--kubeconfig", cluster.Kubeconfig(t, "shop"))
		if code == 0 || !strings.Contains(out, want) {
			t.Errorf("without %q: exit code %d, want %q: %s%s", forbidden, code, want, out, errs)
		}
	}
}

func TestWhy_ModeKeepsTenantsUnread(t *testing.T) {
	t.Parallel()
	cluster := apiserver.New(t, "{apiVersion: v1, kind: Namespace, metadata: {name: tenant-x}}")
	cluster.Refuse(func(path string) *apierrors.StatusError {
		if !strings.Contains(path, "tenant-root/helmreleases") {
			return nil
		}
		return apierrors.NewForbidden(schema.GroupResource{Resource: "helmreleases"}, "", errors.New("no"))
	})
	clitest.ExpectJSON(t, clitest.PodInZone("tenant-x", "dc1"), exit.CodeUnavailable, hasVerdict(review.Unknown, review.ClassUnreadable),
		"why", "-f", "-", "--mode", "deny", "--tenant-source", "helmreleases", "--kubeconfig", cluster.Kubeconfig(t, ""))
}

// A file goes through the scheduling step too. The Pods that it replaces do not count against it.
func TestWhy_FileIsScheduled(t *testing.T) {
	t.Parallel()
	const web = `{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: web, namespace: shop, uid: web}, spec: {replicas: %d, template: {metadata: {labels: {app: web}},
  spec: {containers: [{name: c}], affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: zone, labelSelector: {matchLabels: {app: web}}}]}}}}}}`
	kubeconfig := apiserver.New(t, fmt.Sprintf(web, 1)+`
---
{apiVersion: v1, kind: Pod, metadata: {name: web-0, namespace: shop, labels: {app: web}, ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: web, uid: web, controller: true}]}, spec: {nodeName: a}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: a}, spec: {nodeSelector: {zone: a}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}, annotations: {affinity.cozystack.io/default-class: a}}}
---
{apiVersion: v1, kind: Node, metadata: {name: a, labels: {zone: a}}}
---
{apiVersion: v1, kind: Node, metadata: {name: b, labels: {zone: b}}}
`).Kubeconfig(t, "shop")
	for replicas, pending := range map[int]bool{1: false, 2: true} {
		code, out, errs := clitest.Invoke(t, fmt.Sprintf(web, replicas), "why", "-f", "-", "-o", "json", "--kubeconfig", kubeconfig)
		if code != 0 || strings.Contains(out, "PendingInClass") != pending {
			t.Errorf("%d replicas: exit code %d: %s%s", replicas, code, out, errs)
		}
	}
}
