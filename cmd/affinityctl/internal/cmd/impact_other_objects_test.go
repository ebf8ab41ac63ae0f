package cmd_test

import (
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/test/framework/harness/chains"
)

func joinDocuments(documents ...string) string { return strings.Join(documents, "\n---\n") }

// newDeployment returns the manifest of the Deployment web, with the given Pod spec fields.
func newDeployment(namespace, podSpec string) string {
	return "{apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: " + namespace + "}, spec: {template: {spec: {" + podSpec + "}}}}"
}

// newClaim returns the manifests of a claim with the given spec fields, and of a Deployment that mounts it.
func newClaim(spec string) string {
	return joinDocuments(
		"{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: new, namespace: shop}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, "+spec+"}}",
		newDeployment("shop", "volumes: [{name: data, persistentVolumeClaim: {claimName: new}}]"))
}

func storageClass(metadata, fields string) string {
	return "{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {" + metadata + "}, provisioner: example.com/disk, " + fields + "}"
}

const (
	bindsLate      = "volumeBindingMode: WaitForFirstConsumer"
	isDefaultClass = "annotations: {storageclass.kubernetes.io/is-default-class: 'true'}"
)

// worldWithStorage returns a cluster that has a bound claim and a default StorageClass.
func worldWithStorage(objects ...string) string {
	stored := []string{clitest.StatefulSet("", "", "", "n1"), clitest.VolumeIn("dc1"), storageClass("name: standard, "+isDefaultClass, bindsLate)}
	return clitest.TwoZones(clitest.Injecting, defaultDC1, append(stored, objects...)...)
}

func TestImpact_NewObjects(t *testing.T) {
	const (
		onlyDC2  = bindsLate + ", allowedTopologies: [{matchLabelExpressions: [{key: zone, values: [dc2]}]}]"
		static   = "storageClassName: '', volumeName: share"
		priority = "{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: high}, value: 10"

		perClass    = "fast.storageclass.storage.k8s.io/requests.storage"
		smallClaims = "{apiVersion: v1, kind: LimitRange, metadata: {name: small, namespace: shop}, spec: {limits: [{type: PersistentVolumeClaim, max: {storage: 1Mi}}]}}"
	)
	storageQuota := func(name, used string) string {
		return clitest.Object("v1", "ResourceQuota", "disks", "", "spec: {hard: {"+name+": 2Gi}}, status: {used: {"+name+": "+used+"}}")
	}
	volume := func(fields string) string {
		return "{apiVersion: v1, kind: PersistentVolume, metadata: {name: share}, spec: {accessModes: [ReadWriteOnce], " + fields + "}}"
	}
	quota := func(namespace, pods string) string {
		return "{apiVersion: v1, kind: ResourceQuota, metadata: {name: q, namespace: " + namespace + "}, spec: {hard: {pods: " + pods + "}}}"
	}
	runtimeClass := func(zone string) string {
		return joinDocuments(
			"{apiVersion: node.k8s.io/v1, kind: RuntimeClass, metadata: {name: sandbox}, handler: runsc, scheduling: {nodeSelector: {zone: "+zone+"}}}",
			newDeployment("shop", "runtimeClassName: sandbox"))
	}
	team := joinDocuments(
		"{apiVersion: v1, kind: Namespace, metadata: {name: team, labels: {"+clitest.Injecting+"}, annotations: {"+defaultDC1+"}}}",
		newDeployment("team", ""))
	world := worldWithStorage()

	runImpactCases(t, []impactCase{
		{"a claim of the default StorageClass", world, newClaim(""), "", ""},
		{"a claim of a missing StorageClass", world, newClaim("storageClassName: fast"), "pending", mentions("StorageClass fast")},
		{"a claim with its StorageClass", world, joinDocuments(newClaim("storageClassName: fast"), storageClass("name: fast", bindsLate)), "", ""},
		{"a StorageClass outside the class", world, joinDocuments(newClaim("storageClassName: fast"), storageClass("name: fast", onlyDC2)), "pending", ""},
		{"a claim that binds at once", world, joinDocuments(newClaim("storageClassName: fast"), storageClass("name: fast", "")), "unknown", ""},
		{"a copy of a snapshot", world, newClaim("dataSource: {kind: VolumeSnapshot, name: old}"), "unknown", mentions("PersistentVolumeClaim")},
		{"a claim with its volume", world, joinDocuments(newClaim(static), volume("capacity: {storage: 1Gi}")), "", ""},
		{"a volume that is too small", world, joinDocuments(newClaim(static), volume("capacity: {storage: 1Mi}")), "unknown", mentions("volume share")},
		{"a volume of another claim", worldWithStorage(volume("capacity: {storage: 1Gi}, claimRef: {namespace: shop, name: old}")), newClaim(static), "unknown", mentions("volume share")},
		{"a claim within its quota", worldWithStorage(storageQuota("requests.storage", "1Gi")), newClaim(""), "", ""},
		{"a claim over its quota", worldWithStorage(storageQuota("requests.storage", "1.5Gi")), newClaim(""), "unknown", mentions("ResourceQuota disks")},
		{"a quota of another StorageClass", worldWithStorage(storageQuota(perClass, "2Gi")), newClaim("storageClassName: standard"), "", ""},
		{"a claim over its LimitRange", worldWithStorage(smallClaims), newClaim(""), "unknown", mentions("LimitRange small")},
		{"a new default StorageClass", world, storageClass("name: fast, "+isDefaultClass, bindsLate), "unknown", mentions("StorageClass fast")},
		{"a PriorityClass", world, joinDocuments(priority+"}", newDeployment("shop", "priorityClassName: high")), "", ""},
		{"a default PriorityClass", world, priority + ", globalDefault: true}", "unknown", mentions("PriorityClass high")},
		{"a RuntimeClass inside the class", world, runtimeClass("dc1"), "", ""},
		{"a RuntimeClass outside the class", world, runtimeClass("dc2"), "denied", ""},
		{"a new namespace with its quota", world, joinDocuments(team, quota("team", "5")), "", ""},
		{"a new namespace that exceeds its quota", world, joinDocuments(team, quota("team", "0")), "denied", mentions("quota")},
		{"a quota for running workloads", world, quota("shop", "5"), "unknown", mentions("add its kind to the snapshot")},
	})
}

func TestImpact_ValuesOfReleases(t *testing.T) {
	release := strings.Replace(clitest.Release("dc1", "", clitest.Ready), "spec: {chart:", "spec: {valuesFrom: [{kind: ConfigMap, name: values}], chart:", 1)
	configMap := func(name string) string {
		return "{apiVersion: v1, kind: ConfigMap, metadata: {name: " + name + ", namespace: shop}, data: {a: b}}"
	}

	runImpactCases(t, []impactCase{
		{"a ConfigMap that a release reads", worldWithStorage(release), configMap("values"), "unknown", mentions("ConfigMap values")},
		{"another ConfigMap", worldWithStorage(release), configMap("settings"), "", mentions("ConfigMap settings")},
	})
}

// From a cluster, StorageClasses are read only when they are first needed.
func TestImpact_NewClaimInCluster(t *testing.T) {
	t.Parallel()
	cluster := clitest.ServeWithStorage(t, clitest.TwoZones(clitest.Injecting, defaultDC1))
	cluster.Serve(chains.Kind{GroupVersionKind: state.StorageClass.WithVersion("v1"), Resource: "storageclasses", ClusterScoped: true})
	class, err := yaml.YAMLToJSON([]byte(storageClass("name: standard, "+isDefaultClass, bindsLate)))
	if err != nil {
		t.Fatal(err)
	}
	cluster.Add(t, class)

	var report scan.ImpactReport
	code := clitest.InvokeJSON(t, newClaim(""), &report, "impact", "-f", "-", "--kubeconfig", cluster.Kubeconfig(t, ""))
	if code != 0 || len(report.Changes) != 1 {
		t.Errorf("exit code %d, want 0 and one change: %+v", code, report)
	}
}

func TestImpact_KeyWarningsMatchCheck(t *testing.T) {
	t.Parallel()
	const misplaced = "labels: {affinity.cozystack.io/class: dc1}"
	snapshot := clitest.WriteFile(t, worldWithStorage())

	for name, change := range map[string]string{
		"Namespace":    shop("labels: {" + clitest.Injecting + ", " + defaultDC1 + "}"),
		"workload":     "{apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: shop, " + misplaced + "}, spec: {template: {}}}",
		"Pod template": "{apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: shop}, spec: {template: {metadata: {" + misplaced + "}}}}",
		"HelmRelease":  "{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: app, namespace: shop, " + misplaced + "}, spec: {interval: 5m}}",
	} {
		t.Run(name, func(t *testing.T) {
			var checked struct{ Warnings []string }
			clitest.InvokeJSON(t, change, &checked, "check", "-f", "-", "--classes", snapshot)
			aboutKeys := slices.DeleteFunc(checked.Warnings, func(warning string) bool { return !strings.Contains(warning, "affinity.cozystack.io/") })
			if len(aboutKeys) == 0 {
				t.Fatal("check gives no warning about a key")
			}

			_, _, errs := clitest.Invoke(t, change, "impact", "-f", "-", "--snapshot", snapshot)
			for _, warning := range aboutKeys {
				if strings.Count(errs, warning) != 1 {
					t.Errorf("impact must warn once %q, but printed:\n%s", warning, errs)
				}
			}
		})
	}
}
