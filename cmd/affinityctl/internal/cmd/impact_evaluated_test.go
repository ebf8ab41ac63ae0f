package cmd_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	autoscalingv2 "k8s.io/api/autoscaling/v2"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
	"github.com/cozystack/affinityclass/test/framework/harness/chains"
)

// This file checks that impact calls a change safe only if it has evaluated it, or knows it to be harmless.

const (
	enforcesBaseline = "pod-security.kubernetes.io/enforce: baseline"
	onHostNetwork    = "hostNetwork: true"
	requestsOneCPU   = "containers: [{name: a, resources: {requests: {cpu: 1}}}]"
)

// smallCluster returns the namespace shop with more labels, and the classes dc1 and dc2 with a node of 4 CPUs each. It also has
// an unrelated Pod, because a snapshot without Pods counts as incomplete.
func smallCluster(labels string, objects ...string) string {
	objects = append(objects, "{apiVersion: v1, kind: Namespace, metadata: {name: other}}", "{apiVersion: v1, kind: Pod, metadata: {name: a, namespace: other}, spec: {nodeName: n2}}")
	world := clitest.TwoZones(strings.TrimSuffix(clitest.Injecting+", "+labels, ", "), defaultDC1, objects...)
	for _, zone := range []string{"dc1", "dc2"} {
		world = strings.Replace(world, "labels: {zone: "+zone+"}}", "labels: {zone: "+zone+"}}, status: {allocatable: {cpu: 4, memory: 8Gi, pods: 110}}", 1)
	}
	return world
}

func shopWithLabels(labels string) string {
	return "{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {" + clitest.Injecting + ", " + labels + "}, annotations: {" + defaultDC1 + "}}}"
}

// databaseSet returns the StatefulSet db. It has a UID, so it replaces the stored version when it is applied.
func databaseSet(metadata string, replicas int, podSpec string) string {
	return clitest.Object("apps/v1", "StatefulSet", "db", metadata, fmt.Sprintf(
		"spec: {replicas: %d, selector: {matchLabels: {app: db}}, template: {metadata: {labels: {app: db}}, spec: {%s}}}, status: {replicas: 1, updatedReplicas: 1}", replicas, podSpec))
}

// databasePod returns the Pod of databaseSet, as injection has placed it in dc1.
func databasePod(podSpec string) string {
	const injected = `annotations: {affinity.cozystack.io/injected: '{"classes":["dc1"],"sources":{"dc1":"default"},"nodeSelector":{"zone":"dc1"}}'}`
	return clitest.Object("v1", "Pod", "db-0", "labels: {app: db}, "+injected+", "+clitest.OwnedBy("apps/v1", "StatefulSet", "db"),
		"spec: {nodeName: n1, nodeSelector: {zone: dc1}, "+podSpec+"}")
}

func runningDatabase(podSpec string) string {
	return joinDocuments(databaseSet("", 1, podSpec), databasePod(podSpec))
}

func serviceAccount(name string) string { return clitest.Object("v1", "ServiceAccount", name, "", "") }

func TestImpact_PodSecurity(t *testing.T) {
	const (
		privileged = "containers: [{name: a, securityContext: {privileged: true}}]"
		newImage   = ", containers: [{name: a, image: new}]"
	)
	isRejected := concludes("StatefulSet", "db", diagnose.ResultDenied)
	violating := smallCluster(enforcesBaseline, runningDatabase(onHostNetwork))
	mutated := smallCluster(enforcesBaseline, databaseSet("", 1, onHostNetwork), databasePod(""))
	nightly := clitest.Object("batch/v1", "CronJob", "nightly", "", "spec: {jobTemplate: {spec: {template: {spec: {"+onHostNetwork+"}}}}}")
	finished := clitest.Object("batch/v1", "Job", "once", "", "spec: {template: {spec: {"+onHostNetwork+"}}}, status: {conditions: [{type: Complete, status: 'True'}]}")
	newSysctl := "securityContext: {sysctls: [{name: net.ipv4.tcp_keepalive_time, value: '60'}]}" // allowed since 1.29

	runImpactCases(t, []impactCase{
		{"a new workload", smallCluster(enforcesBaseline), newDeployment("shop", onHostNetwork), "denied", concludes("Deployment", "web", diagnose.ResultDenied)},
		{"a level that only warns", smallCluster("pod-security.kubernetes.io/warn: baseline"), newDeployment("shop", onHostNetwork), "", ""},
		{"an unchanged workload", violating, databaseSet("", 1, onHostNetwork), "", ""},
		{"a new image for an old violation", violating, databaseSet("", 1, onHostNetwork+newImage), "denied", isRejected},
		{"a scale-up of an old violation", violating, databaseSet("", 2, onHostNetwork), "denied", isRejected},
		{"a violation that a webhook repairs", mutated, databaseSet("", 1, onHostNetwork+newImage), "", ""},
		{"a further violation", mutated, databaseSet("", 1, onHostNetwork+", hostPID: true, "+privileged), "denied", isRejected},
		{"a relaxed level", smallCluster(enforcesBaseline), joinDocuments(newDeployment("shop", onHostNetwork), shopWithLabels("pod-security.kubernetes.io/enforce: privileged")), "", ""},

		{"a new level", smallCluster("", runningDatabase(onHostNetwork)), shopWithLabels(enforcesBaseline), "denied", isRejected + " and (.conclusions | length == 1)"},
		{"a new level that is met", smallCluster("", runningDatabase(""), finished), shopWithLabels(enforcesBaseline), "", ""},
		{"a new level and an idle workload", smallCluster("", runningDatabase(""), nightly), shopWithLabels(enforcesBaseline), "denied", concludes("CronJob", "nightly", diagnose.ResultDenied)},
		{"a new level and an injected sidecar", smallCluster("", databaseSet("", 1, ""), databasePod(privileged)), shopWithLabels(enforcesBaseline), "denied", isRejected},
		{"a new level and the repair", smallCluster("", runningDatabase(onHostNetwork)), joinDocuments(shopWithLabels(enforcesBaseline), databaseSet("", 1, "")), "", ""},
		{"an unchanged level", violating, shopWithLabels(enforcesBaseline + ", team: a"), "", ""},
		{"an older version", smallCluster(enforcesBaseline, runningDatabase(newSysctl)), shopWithLabels(enforcesBaseline + ", pod-security.kubernetes.io/enforce-version: v1.28"), "denied", isRejected},
		{"a misspelled level", smallCluster("", runningDatabase("")), shopWithLabels("pod-security.kubernetes.io/enforce: basline"), "denied", ".rejected | length == 1"},
	})
}

// These fields pass the level baseline only in some versions of Kubernetes.
const (
	sysctlOf137   = "securityContext: {sysctls: [{name: net.ipv4.tcp_notsent_lowat, value: '1'}]}"
	probeUntil133 = "containers: [{name: a, livenessProbe: {tcpSocket: {host: example.com, port: 80}}}]"
)

// withKubelets gives the first nodes of a smallCluster the versions.
func withKubelets(world string, versions ...string) string {
	for _, version := range versions {
		world = strings.Replace(world, "status: {allocatable:", "status: {nodeInfo: {kubeletVersion: "+version+"}, allocatable:", 1)
	}
	return world
}

func TestImpact_PodSecurityVersionOfSnapshot(t *testing.T) {
	const newField = "hostCgroupNamespace: true"
	baseline := smallCluster(enforcesBaseline)
	pinned := func(version string) string {
		return smallCluster(enforcesBaseline + ", pod-security.kubernetes.io/enforce-version: " + version)
	}

	runImpactCases(t, []impactCase{
		{"a rule that was relaxed later", withKubelets(baseline, "v1.36.1"), newDeployment("shop", sysctlOf137), "denied", mentions("baseline:latest")},
		{"a rule that was added later", withKubelets(baseline, "v1.33.4-eks-a1b2"), newDeployment("shop", probeUntil133), "", ""},
		{"the first kubelet is the newest", withKubelets(baseline, "v1.37.0", "v1.36.1"), newDeployment("shop", sysctlOf137), "", ""},
		{"the last kubelet is the newest", withKubelets(baseline, "v1.36.1", "v1.37.0"), newDeployment("shop", sysctlOf137), "", ""},
		{"a label names a newer version", withKubelets(pinned("v1.37"), "v1.36.1"), newDeployment("shop", sysctlOf137), "denied", ""},
		{"a new level", withKubelets(smallCluster("", runningDatabase(sysctlOf137)), "v1.36.1"), shopWithLabels(enforcesBaseline), "denied", ""},

		{"no version", baseline, newDeployment("shop", sysctlOf137), "unknown", mentions("kubeletVersion")},
		{"no version and a new level", smallCluster("", runningDatabase(probeUntil133)), shopWithLabels(enforcesBaseline), "unknown", mentions("kubeletVersion")},

		{"a new field in a newer cluster", withKubelets(baseline, "v1.99.0"), newDeployment("shop", newField), "unknown", mentions("hostCgroupNamespace of Deployment")},
		{"known fields in a newer cluster", withKubelets(baseline, "v1.99.0"), newDeployment("shop", sysctlOf137), "", ""},
		{"a stored field in a newer cluster", withKubelets(smallCluster(enforcesBaseline, runningDatabase(newField)), "v1.99.0"), databaseSet("", 2, newField), "", ""},
		{"a new field under older rules", withKubelets(pinned("v1.37"), "v1.99.0"), newDeployment("shop", newField), "", ""},
		{"a new field without a level", withKubelets(smallCluster(""), "v1.99.0"), newDeployment("shop", newField), "", ""},
	})
}

func TestPodSecurity_UsesVersionOfAPIServer(t *testing.T) {
	t.Parallel()
	for version, wantCode := range map[string]int{
		`{"gitVersion": "v1.37.2"}`:                                                0,
		`{"gitVersion": "v1.36.5-gke.10"}`:                                         1,
		`{"gitVersion": "v1.37.2", "emulationMajor": "1", "emulationMinor": "36"}`: 1,
	} {
		cluster := clitest.ServeWithStorage(t, withKubelets(smallCluster(enforcesBaseline), "v1.35.0"))
		front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/version" {
				fmt.Fprint(w, version)
				return
			}
			cluster.ServeHTTP(w, r)
		}))
		t.Cleanup(front.Close)

		for _, command := range []string{"impact", "preview", "why"} {
			code, out, errs := clitest.Invoke(t, newDeployment("shop", sysctlOf137), command, "-f", "-", "--kubeconfig", (&apiserver.Server{Server: front}).Kubeconfig(t, "shop"))
			if code != wantCode || strings.Contains(out, "tcp_notsent_lowat") != (wantCode == 1) {
				t.Errorf("%s on %s: exit status %d, want %d:\n%s%s", command, version, code, wantCode, out, errs)
			}
		}
	}
}

func TestImpact_ServiceAccounts(t *testing.T) {
	const named = "serviceAccountName: db"
	runImpactCases(t, []impactCase{
		{"it exists", smallCluster("", serviceAccount("db")), newDeployment("shop", named), "", ""},
		{"it is missing", smallCluster("", serviceAccount("default")), newDeployment("shop", named), "denied", mentions("ServiceAccount db does not exist")},
		{"the deprecated field", smallCluster("", serviceAccount("default")), newDeployment("shop", "serviceAccount: db"), "denied", ""},
		{"an old snapshot and a new name", smallCluster("", runningDatabase("")), databaseSet("", 1, named), "unknown", mentions("add serviceaccounts")},
		{"an old snapshot and the same name", smallCluster("", runningDatabase(named)), databaseSet("", 2, named), "", ""},
	})
}

func TestPreview_PodSecurityAndServiceAccounts(t *testing.T) {
	t.Parallel()
	const named = "serviceAccountName: db"
	for name, tt := range map[string]struct {
		world, manifest string
		code            int
		want            string
	}{
		"a new workload":       {smallCluster(enforcesBaseline), newDeployment("shop", onHostNetwork), 1, "Pod Security level"},
		"a Pod":                {smallCluster(enforcesBaseline), "{apiVersion: v1, kind: Pod, metadata: {name: a, namespace: shop}, spec: {hostPID: true}}", 1, "Pod Security level"},
		"an edit":              {smallCluster(enforcesBaseline, runningDatabase("")), databaseSet("", 1, onHostNetwork), 1, "Pod Security level"},
		"a missing account":    {smallCluster("", serviceAccount("default")), newDeployment("shop", named), 1, "ServiceAccount db does not exist"},
		"a new account":        {smallCluster(""), joinDocuments(newDeployment("shop", named), serviceAccount("db")), 0, ""},
		"an unread account":    {smallCluster(""), newDeployment("shop", named), 1, "add serviceaccounts"},
		"an unchanged account": {smallCluster("", runningDatabase(named)), databaseSet("", 2, named), 0, ""},
		"an autoscaler":        {smallCluster(""), joinDocuments(newDeployment("shop", requestsOneCPU), autoscalerOf("Deployment", "web", 5)), 3, "4 of"},
		"too many processors":  {smallCluster(""), newDeployment("shop", "containers: [{name: a, resources: {requests: {cpu: '1e16'}}}]"), 1, "cpu"},
		"too much memory":      {smallCluster(""), newDeployment("shop", "containers: [{name: a, resources: {requests: {memory: '1e19'}}}]"), 1, "memory"},
		"a huge quota":         {smallCluster("", clitest.Object("v1", "ResourceQuota", "q", "", "spec: {hard: {cpu: '1e16'}}")), newDeployment("shop", requestsOneCPU), 0, ""},
	} {
		code, out, errs := clitest.Invoke(t, "---\n"+tt.manifest, "preview", "-f", "-", "--snapshot", clitest.WriteFile(t, tt.world))
		if code != tt.code || !strings.Contains(out, tt.want) {
			t.Errorf("%s: exit code %d, want %d and %q:\n%s%s", name, code, tt.code, tt.want, out, errs)
		}
	}
}

func autoscalerOf(kind, name string, minimum int) string {
	return clitest.Object("autoscaling/v2", "HorizontalPodAutoscaler", "scaler", "",
		fmt.Sprintf("spec: {scaleTargetRef: {apiVersion: apps/v1, kind: %s, name: %s}, minReplicas: %d, maxReplicas: 50}", kind, name, minimum))
}

func TestImpact_AutoscalerMinimum(t *testing.T) {
	world := smallCluster("", runningDatabase(requestsOneCPU))
	stopped := smallCluster("", databaseSet("", 0, requestsOneCPU))
	keda := clitest.Object("keda.sh/v1alpha1", "ScaledObject", "scaler", "", "spec: {scaleTargetRef: {kind: StatefulSet, name: db}, minReplicaCount: 5}")
	vertical := func(mode string) string {
		return clitest.Object("autoscaling.k8s.io/v1", "VerticalPodAutoscaler", "scaler", "", "spec: {updatePolicy: {updateMode: '"+mode+"'}}")
	}

	runImpactCases(t, []impactCase{
		{"it fits", world, autoscalerOf("StatefulSet", "db", 4), "", ""},
		{"it does not fit", world, autoscalerOf("StatefulSet", "db", 5), "pending", ""},
		{"the target is in the change", world, joinDocuments(autoscalerOf("Deployment", "web", 5), newDeployment("shop", requestsOneCPU)), "pending", ""},
		{"the target is scaled to zero", stopped, autoscalerOf("StatefulSet", "db", 5), "", ""},
		{"KEDA", world, keda, "pending", ""},
		{"a vertical autoscaler", world, vertical("Recreate"), "unknown", ""},
		{"a vertical autoscaler that only recommends", world, vertical("Off"), "", ""},
	})
}

// requestsThreeCPUs lets one Pod of databaseSet fit in its class, but not two.
const requestsThreeCPUs = "containers: [{name: a, resources: {requests: {cpu: 3}}}]"

// twoReplicas returns databaseSet with two running Pods.
func twoReplicas(metadata string) string {
	return joinDocuments(databaseSet(metadata, 2, requestsOneCPU), databasePod(requestsOneCPU), strings.ReplaceAll(databasePod(requestsOneCPU), "db-0", "db-1"))
}

func TestImpact_StoredAutoscaler(t *testing.T) {
	const (
		scaled      = "managedFields: [{manager: kube-controller-manager, operation: Update, apiVersion: apps/v1, subresource: scale}]"
		lastApplied = `annotations: {kubectl.kubernetes.io/last-applied-configuration: '{"spec": {"replicas": %d}}'}`
	)
	keepsTwo := autoscalerOf("StatefulSet", "db", 2)
	withStatus := func(condition string) string {
		return strings.Replace(autoscalerOf("StatefulSet", "db", 0), "spec: {", "status: {conditions: [{type: ScaledToZero, status: '"+condition+"'}]}, spec: {", 1)
	}
	ofKEDA := func(minimum int) string {
		return strings.Replace(autoscalerOf("StatefulSet", "db", minimum), "metadata: {", "metadata: {"+clitest.OwnedBy("keda.sh/v1alpha1", "ScaledObject", "keda")+", ", 1)
	}
	keda := clitest.Object("keda.sh/v1alpha1", "ScaledObject", "keda", "", "spec: {scaleTargetRef: {kind: StatefulSet, name: db}, minReplicaCount: 1}")
	running, stopped := twoReplicas(""), databaseSet("", 0, requestsOneCPU)
	larger := databaseSet("", 1, requestsThreeCPUs)
	tooLarge := "containers: [{name: a, resources: {requests: {cpu: 5}}}]"

	runImpactCases(t, []impactCase{
		{"it restores a replica", smallCluster("", running, keepsTwo), larger, "pending", ""},
		{"it has another target", smallCluster("", twoReplicas(scaled), autoscalerOf("StatefulSet", "other", 2)), larger, "", ""},
		{"the change lowers its minimum", smallCluster("", running, keepsTwo), joinDocuments(larger, autoscalerOf("StatefulSet", "db", 1)), "", ""},
		{"its target is new", smallCluster("", autoscalerOf("Deployment", "web", 5)), newDeployment("shop", requestsOneCPU), "pending", ""},
		{"its target is paused", smallCluster("", running, keepsTwo), databaseSet("", 0, requestsThreeCPUs), "", ""},

		{"KEDA wakes its target", smallCluster("", running, ofKEDA(2)), databaseSet("", 0, requestsThreeCPUs), "pending", ""},
		{"KEDA may allow zero", smallCluster("", databaseSet("", 0, tooLarge), ofKEDA(1)), databaseSet("labels: {a: b}", 0, tooLarge), "", ""},
		{"the change lowers KEDA's minimum", smallCluster("", running, ofKEDA(2)), joinDocuments(larger, keda), "", ""},
		{"it has scaled to zero", smallCluster("", stopped, withStatus("True")), autoscalerOf("StatefulSet", "db", 5), "pending", ""},
		{"a person has scaled to zero", smallCluster("", stopped, withStatus("False")), autoscalerOf("StatefulSet", "db", 5), "", ""},

		{"none in the snapshot", smallCluster("", twoReplicas(fmt.Sprintf(lastApplied, 2))), larger, "", ""},
		{"none, but the replicas differ from the manifest", smallCluster("", twoReplicas(fmt.Sprintf(lastApplied, 1))), larger, "unknown", mentions("add horizontalpodautoscalers")},
		{"none, but the workload was scaled", smallCluster("", twoReplicas(scaled)), larger, "unknown", mentions("add horizontalpodautoscalers")},
	})
}

func TestStoredAutoscaler_InCluster(t *testing.T) {
	t.Parallel()
	larger := databaseSet("", 1, requestsThreeCPUs)
	for _, tt := range []struct {
		name, change string
		isForbidden  bool
		fails        bool
	}{
		{"the minimum lacks room", larger, false, true},
		{"the unread minimum may lack room", larger, true, true},
		{"only a scale-down", databaseSet("", 1, requestsOneCPU), true, false},
		{"a scale to zero", databaseSet("", 0, requestsThreeCPUs), true, false},
		{"no scale-down", databaseSet("", 2, requestsOneCPU+", subdomain: db"), true, false},
	} {
		cluster := clitest.ServeWithStorage(t, "")
		cluster.Serve(chains.Kind{GroupVersionKind: autoscalingv2.SchemeGroupVersion.WithKind("HorizontalPodAutoscaler"), Resource: "horizontalpodautoscalers"})
		clitest.AddAll(t, cluster, smallCluster("", twoReplicas(""), autoscalerOf("StatefulSet", "db", 2)))
		if tt.isForbidden {
			cluster.Forbid("horizontalpodautoscalers")
		}

		for _, command := range []string{"impact", "preview"} {
			code, out, errs := clitest.Invoke(t, tt.change, command, "-f", "-", "--kubeconfig", cluster.Kubeconfig(t, "shop"))
			isPreviewOfNothing := command == "preview" && tt.name == "a scale to zero" // it never passes
			if (code != 0) != tt.fails && !isPreviewOfNothing || strings.Contains(out, "may restore") != (tt.fails && tt.isForbidden) {
				t.Errorf("%s, %s: exit status %d, want a failure: %t:\n%s%s", tt.name, command, code, tt.fails, out, errs)
			}
		}
	}
}

func TestImpact_OperatorResources(t *testing.T) {
	published := clitest.SettingsConfigMap(t, clitest.DefaultInstallationSettings()) // without the policy that rejects unlisted kinds
	const namesDC2 = "annotations: {affinity.cozystack.io/class: dc2}"
	unlisted := func(metadata, spec string) string {
		return clitest.Object("db.example.com/v1", "Database", "main", metadata, "spec: {"+spec+"}")
	}
	owning := func(owner, podSpec string) string {
		return smallCluster("", published, owner, databaseSet(clitest.OwnedBy("db.example.com/v1", "Database", "main"), 1, podSpec), databasePod(podSpec))
	}
	world := owning(unlisted("", "size: 1"), requestsOneCPU)
	filler := "{apiVersion: v1, kind: Pod, metadata: {name: filler, namespace: other}, spec: {nodeName: n2, containers: [{name: a, resources: {requests: {cpu: 4}}}]}}"
	withDefault := owning(unlisted("", "pools: [{size: 1, port: 5432}]"), requestsOneCPU)
	rule := func(expression string) string {
		return clitest.Object("monitoring.coreos.com/v1", "PrometheusRule", "alerts", "", "spec: {expr: "+expression+"}")
	}

	runImpactCases(t, []impactCase{
		{"a class that has room", world, unlisted(namesDC2, "size: 1"), "outside", movesToDC2},
		{"a class that is full", joinDocuments(world, filler), unlisted(namesDC2, "size: 1"), "outside,pending", movesToDC2},
		{"another field", world, unlisted("", "size: 2"), "unknown", mentions("spec.size of Database shop/main")},
		{"a label", world, unlisted("labels: {team: a}", "size: 1"), "", ""},
		{"an annotation of the operator", world, unlisted("annotations: {example.com/hibernate: 'on'}", "size: 1"), "unknown", mentions("example.com/hibernate")},
		{"a new toleration", world, unlisted("", "size: 1, tolerations: [{key: a}]"), "", ""},
		{"a lost toleration", owning(unlisted("", "tolerations: [{key: a}]"), ""), unlisted("", "tolerations: []"), "unknown", mentions("spec.tolerations")},
		{"a default in a list", withDefault, unlisted("", "pools: [{size: 1}]"), "", ""},
		{"an edit in a list", withDefault, unlisted("", "pools: [{size: 2}]"), "unknown", mentions("spec.pools[0].size of")},
		{"a resource without Pods", joinDocuments(world, rule("a")), rule("b"), "", ""},
	})
}

func TestImpact_ObjectsThatMayStopPods(t *testing.T) {
	world := smallCluster("", runningDatabase(""))
	webhookFor := func(group, resource string) string {
		return fmt.Sprintf("{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration, metadata: {name: check}, webhooks: [{name: a, rules: [{operations: [CREATE], apiGroups: [%q], resources: [%q]}]}]}", group, resource)
	}
	policyFor := func(resource, action string) string {
		const prefix = "{apiVersion: admissionregistration.k8s.io/v1, metadata: {name: check}, kind: ValidatingAdmissionPolicy"
		return joinDocuments(
			prefix+", spec: {matchConstraints: {resourceRules: [{operations: [CREATE], apiGroups: [''], resources: ["+resource+"]}]}}}",
			prefix+"Binding, spec: {policyName: check, validationActions: ["+action+"]}}")
	}

	runImpactCases(t, []impactCase{
		{"a webhook for Pods", world, webhookFor("", "pods"), "unknown", ""},
		{"an unchanged webhook for Pods", joinDocuments(world, strings.Replace(webhookFor("", "pods"), "operations:", "scope: '*', operations:", 1)), webhookFor("", "pods"), "", ""},
		{"a webhook for an operator's resources", world, webhookFor("example.com", "*"), "", ""},
		{"a policy for Pods", world, policyFor("pods", "Deny"), "unknown", mentions("ValidatingAdmissionPolicyBinding")},
		{"a policy for Services", world, policyFor("services", "Deny"), "", ""},
		{"a kind that is not listed as harmless", world, clitest.Object("v1", "Binding", "web", "", "target: {name: n1}"), "unknown", ""},
		{"a new scheduling gate", world, databaseSet("", 1, "schedulingGates: [{name: example.com/wait}]"), "unknown", mentions("example.com/wait")},
	})
}

func TestImpact_Deletions(t *testing.T) {
	t.Parallel()
	const uses = "serviceAccountName: db, containers: [{name: a, envFrom: [{secretRef: {name: login}}, {configMapRef: {name: extra, optional: true}}]}]"
	idle := "{apiVersion: v1, kind: Namespace, metadata: {name: idle}}"
	busy := "{apiVersion: v1, kind: Namespace, metadata: {name: busy}}"
	pod := "{apiVersion: v1, kind: Pod, metadata: {name: a, namespace: busy}, spec: {nodeName: n2}}"
	snapshot := clitest.WriteFile(t, smallCluster("", runningDatabase(uses), idle, busy, pod))

	for object, want := range map[string]string{ // "" if the deletion is safe
		serviceAccount("db"):                               "ServiceAccount db is deleted",
		serviceAccount("other"):                            "",
		clitest.Object("v1", "Secret", "login", "", ""):    "StatefulSet shop/db may not start",
		clitest.Object("v1", "ConfigMap", "login", "", ""): "",
		clitest.Object("v1", "ConfigMap", "extra", "", ""): "",
		clitest.Object("v1", "ResourceQuota", "q", "", ""): "",
		clitest.Object("v1", "Service", "db", "", ""):      "",
		busy: "also deletes 1 Pod",
		idle: "",
		"{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: databases.example.com}}": "not evaluated",
	} {
		code, out, errs := clitest.Invoke(t, object, "impact", "--delete", "-f", "-", "--snapshot", snapshot)
		if code != min(1, len(want)) || !strings.Contains(out, want) {
			t.Errorf("%s: exit code %d, want %q:\n%s%s", object, code, want, out, errs)
		}
	}
}

// From a cluster, quotas are read only when they are first needed.
func TestImpact_RaisedQuotaInCluster(t *testing.T) {
	t.Parallel()
	quota := func(pods int) string {
		return clitest.Object("v1", "ResourceQuota", "q", "", fmt.Sprintf("spec: {hard: {pods: %d}}, status: {hard: {pods: 1}, used: {pods: 1}}", pods))
	}
	kubeconfig := clitest.ServeWithStorage(t, smallCluster("", runningDatabase(""), quota(1))).Kubeconfig(t, "")

	for pods, want := range map[int]int{2: 1, 3: 0} {
		if code, out, errs := clitest.Invoke(t, joinDocuments(quota(pods), databaseSet("", 3, "")), "impact", "-f", "-", "--kubeconfig", kubeconfig); code != want {
			t.Errorf("a quota of %d Pods: exit code %d, want %d:\n%s%s", pods, code, want, out, errs)
		}
	}
}
