package clitest

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file holds the sample manifests and cluster snapshots that the command tests share.

// RelabelledNodes has nodes whose labels and taints changed after Pods were scheduled on them.
const RelabelledNodes = `
apiVersion: v1
kind: Namespace
metadata: {name: shop}
---
apiVersion: v1
kind: Node
metadata: {name: n1, labels: {zone: b}}
---
apiVersion: v1
kind: Node
metadata: {name: n2, labels: {zone: a}}
spec: {taints: [{key: broken, effect: NoExecute}, {key: full, effect: NoSchedule}]}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: dc1}
spec: {nodeSelector: {zone: a}}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: web, namespace: shop, labels: {apps.cozystack.io/affinity-class: dc1}}
---
apiVersion: v1
kind: Pod
metadata:
  name: web-1
  namespace: shop
  labels: {helm.toolkit.fluxcd.io/name: web, apps.cozystack.io/application.kind: App, apps.cozystack.io/application.name: web}
spec: {nodeName: n1, nodeSelector: {zone: a}, containers: [{name: a}]}
---
apiVersion: v1
kind: Pod
metadata: {name: free, namespace: shop, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: free-1, uid: "1", controller: true}]}
spec: {nodeName: n2, containers: [{name: a}]}
---
apiVersion: v1
kind: Pod
metadata: {name: good, namespace: shop}
spec: {nodeName: n2, tolerations: [{key: broken, operator: Exists}], containers: [{name: a}]}
---
apiVersion: kairon.zyvor.dev/v1alpha1
kind: Machine
metadata: {name: vm, namespace: shop}
spec: {nodeName: n1, placement: {architecture: arm64}}
---
apiVersion: kairon.zyvor.dev/v1alpha1
kind: Machine
metadata: {name: waits, namespace: shop}
spec: {placement: {nodeSelector: {zone: c}}}
`

// ServePaged starts a stand-in API server that returns one object per page. It has the given
// objects, and the namespaces "shop" and "empty".
func ServePaged(t *testing.T, objects ...string) *apiserver.Server {
	t.Helper()
	cluster := apiserver.New(t, "")
	for _, namespace := range []string{"shop", "empty"} {
		cluster.Add(t, fmt.Appendf(nil, `{"apiVersion":"v1","kind":"Namespace","metadata":{"name":%q}}`, namespace))
	}
	for _, object := range objects {
		cluster.Add(t, []byte(object))
	}
	cluster.Page(1)
	return cluster
}

// PodWithBinaryValue returns the JSON of a Pod template with a binary affinity annotation, without
// the closing brace.
func PodWithBinaryValue(value string) string {
	return `{"metadata":{"name":"a","annotations":{"affinity.cozystack.io/binary":` + strconv.Quote(value) + `}},"spec":{}`
}

// OperatorsDir has a good and a bad manifest for each known operator kind.
const OperatorsDir = "../../test/testdata/operators"

// DependentsSnapshot has Pods that require one another as neighbours.
const DependentsSnapshot = "testdata/world/depends.yaml"

// Inputs for drains.
const (
	DrainSnapshot = "testdata/drain/dump.yaml"
	DrainClasses  = "testdata/drain/classes.yaml"
)

// ChangeManifest is a policy change for ShopSnapshot.
const ChangeManifest = "testdata/world/change.yaml"

// ValuesFromRelease is a namespace that is not governed. It has a release that names its class in a
// ConfigMap, and a Pod that violates the class.
const ValuesFromRelease = `{apiVersion: v1, kind: Namespace, metadata: {name: late}}
---
{apiVersion: v1, kind: Node, metadata: {name: n1}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: dc1}, spec: {nodeSelector: {zone: dc1}}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: values, namespace: late}, data: {values.yaml: "affinityClass: dc1"}}
---
{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: web, namespace: late}, spec: {valuesFrom: [{kind: ConfigMap, name: values}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: p, namespace: late, labels: {helm.toolkit.fluxcd.io/name: web}}}
`

// ExemptedRelease has a release whose Pod and CronJob violate their class.
const ExemptedRelease = SingleNode + `{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: dc1}, spec: {nodeSelector: {zone: a}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {affinity.cozystack.io/enforce: deny}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: cdi}}
---
{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: web, namespace: shop, labels: {apps.cozystack.io/affinity-class: dc1}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: importer, namespace: shop, labels: {helm.toolkit.fluxcd.io/name: web, app: importer}}}
---
{apiVersion: batch/v1, kind: CronJob, metadata: {name: backup, namespace: shop, labels: {helm.toolkit.fluxcd.io/name: web}}, spec: {jobTemplate: {spec: {template: {spec: {}}}}}}
---
`

// Exemptions for ExemptedRelease.
const (
	ImportersExemption = `{apiVersion: cozystack.io/v1alpha1, kind: AffinityExemption, metadata: {name: importers},
  spec: {usernames: ["system:serviceaccount:cdi:controller"], podSelector: {matchLabels: {app: importer}}, reason: r}}` + "\n---\n"
	JobsExemption = `{apiVersion: cozystack.io/v1alpha1, kind: AffinityExemption, metadata: {name: jobs},
  spec: {usernames: ["system:serviceaccount:kube-system:job-controller"], ownerKind: {group: batch, kind: Job}, reason: r}}` + "\n---\n"
)

// ShopSnapshot is the cluster that most tests read.
const ShopSnapshot = "testdata/world/shop.yaml"

// RackSnapshot is a cluster for maintenance plans.
const RackSnapshot = "testdata/maintain/rack.yaml"

// RecordsSnapshot holds placement records.
const RecordsSnapshot = "testdata/world/records.yaml"

// Inputs for previews.
const (
	PreviewSnapshot       = "testdata/preview/dump.yaml"
	WebManifest           = "testdata/preview/web.yaml"
	UnschedulableManifest = "testdata/preview/nowhere.yaml"

	TagsSnapshot       = "testdata/preview/tags.yaml" // additional objects for PreviewSnapshot
	BinaryPodsManifest = "testdata/preview/binary.yaml"
	RequiredManifest   = "testdata/preview/required.yaml"
)

// KaironSnapshot is a cluster with Machines.
const KaironSnapshot = "testdata/preview/kairon.yaml"

// WriteRecording writes a recording of one review, in which a Pod satisfies class dc1, and returns
// its path. The recording also says that three earlier reviews were lost.
func WriteRecording(t *testing.T) string {
	t.Helper()
	class := &v1alpha1.AffinityClass{ObjectMeta: metav1.ObjectMeta{Name: "dc1"}}
	class.Spec.NodeSelector = map[string]string{"topology.kubernetes.io/zone": "dc1"}
	snapshot := policy.New(class).WithNamespace("shop", policy.Namespace{Mode: policy.Deny})
	hop := lineage.Ref{GroupKind: lineage.HelmRelease, Namespace: "shop", Name: "web", UID: "hr"}
	pod := review.Pod{Metadata: review.Metadata{Name: "web-0", OwnerReferences: []metav1.OwnerReference{{APIVersion: "helm.toolkit.fluxcd.io/v2", Kind: "HelmRelease", Name: "web", UID: "hr"}}}}
	pod.Spec.NodeSelector = class.Spec.NodeSelector
	rec := &review.Recording{Namespace: "shop", Pod: pod, Mode: policy.Deny, Now: time.Unix(0, 0).UTC(), Hops: []review.RecordedRead{{Ref: hop, Object: &lineage.Object{
		GroupKind: lineage.HelmRelease, Namespace: "shop", Name: "web", UID: "hr", Labels: map[string]string{policy.ClassLabel: "dc1"}, Release: &lineage.Release{}}}}}

	// Record the answer that the review really gets, so that a replay under the same policy finds no change.
	verdict := rec.Replay(t.Context(), snapshot, review.Options{})
	rec.Answer = verdict.Answer()
	if rec.Answer.Reason != review.ContractKept {
		t.Fatalf("got %+v", rec.Answer)
	}

	var b strings.Builder
	for _, line := range []review.Line{{Basis: &review.Basis{Policy: snapshot.Basis()}}, {Review: rec, Lost: 3}} {
		if err := json.NewEncoder(&b).Encode(line); err != nil {
			t.Fatal(err)
		}
	}
	return WriteFile(t, b.String())
}

// SingleNode is the start of a manifest stream with one node.
const SingleNode = `{apiVersion: v1, kind: Node, metadata: {name: n1}, status: {allocatable: {cpu: "4", pods: "9"}}}` + "\n---\n"

// CrossNamespaceRelease has release shop/web with a valid Pod. In namespace far it has a Pod of the
// child release shop/part that violates the class, and a Pod that requires that Pod's tag. Tests add
// the child release.
const CrossNamespaceRelease = `{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: dc1}, spec: {nodeSelector: {zone: a}}}
---
{apiVersion: v1, kind: Node, metadata: {name: n1, labels: {zone: a, kubernetes.io/hostname: n1}}, status: {allocatable: {pods: "9"}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {affinity.cozystack.io/enforce: deny}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: far, labels: {affinity.cozystack.io/enforce: deny}}}
---
{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: web, namespace: shop, labels: {apps.cozystack.io/affinity-class: dc1}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: good, namespace: shop, uid: g, labels: {helm.toolkit.fluxcd.io/name: web}}, spec: {nodeName: n1, nodeSelector: {zone: a}}}
---
{apiVersion: v1, kind: Pod, spec: {nodeName: n1},
  metadata: {name: cache, namespace: far, uid: c, labels: {helm.toolkit.fluxcd.io/name: part, helm.toolkit.fluxcd.io/namespace: shop, tag.affinity.cozystack.io/cache: ""}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: user, namespace: far, uid: u, annotations: {affinity.cozystack.io/binary: '{"require_with_tag":["cache"]}'}}, spec: {nodeName: n1}}
---
`

// InvokeOnRunningShop runs a command on namespace shop of testdata/world/running.yaml, with
// additional objects. It returns the exit status and the output with whitespace collapsed.
func InvokeOnRunningShop(t *testing.T, command string, more ...string) (int, string) {
	t.Helper()
	cluster := Serve(t, "testdata/world/running.yaml")
	for _, object := range more {
		cluster.Add(t, []byte(object))
	}
	args := append(strings.Fields(command), "--kubeconfig", cluster.Kubeconfig(t, "shop"))
	if command == "adopt" {
		args = append(args, "shop")
	}
	code, out, errs := Invoke(t, "", args...)
	if errs != "" {
		t.Errorf("stderr: %s", errs)
	}
	return code, strings.Join(strings.Fields(out), " ")
}

// Exemption returns an AffinityExemption with the given JSON fields in its spec.
func Exemption(name, spec string) string {
	return `{"apiVersion":"cozystack.io/v1alpha1","kind":"AffinityExemption","metadata":{"name":"` + name + `"},"spec":{"reason":"ours",` + spec + `}}`
}

// Additions for InvokeOnRunningShop.
const (
	GovernedShop           = `{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"shop","labels":{"affinity.cozystack.io/enforce":"audit"}}}`
	DaemonSetExemptionSpec = `"usernames":["system:serviceaccount:kube-system:daemon-set-controller"],"ownerKind":{"group":"apps","kind":"DaemonSet"}`
	DatabaseExemptionSpec  = `"usernames":["system:serviceaccount:cnpg:manager"],"ownerKind":{"group":"postgresql.cnpg.io","kind":"Cluster"}`
)

// PodInZone returns a Pod whose nodeSelector names a zone.
func PodInZone(namespace, zone string) string {
	return fmt.Sprintf("---\n{apiVersion: v1, kind: Pod, metadata: {name: in-%s, namespace: %s}, spec: {nodeSelector: {zone: %[1]s}}}\n", zone, namespace)
}
