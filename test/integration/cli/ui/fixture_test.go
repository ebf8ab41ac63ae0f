package ui

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"text/template"
	"time"
)

// fixtureTemplate describes the cluster that the tests and screenshots use: three zones, tenants
// with classes, a release whose Pods violate their class, and a namespace with injection in which one
// Deployment has no Pods.
const fixtureTemplate = `
{{- define "node"}}
---
apiVersion: v1
kind: Node
metadata:
  name: {{.Name}}
  labels: {kubernetes.io/hostname: {{.Name}}, topology.kubernetes.io/region: {{.Region}}, topology.kubernetes.io/zone: {{.Zone}}, disk: {{.Disk}}{{with .Taint}}, pool: {{.}}{{end}}}
spec: {unschedulable: {{.Cordoned}}{{if .Taint}}, taints: [{key: dedicated, value: {{.Taint}}, effect: NoSchedule}]{{end}}}
status:
  allocatable: {cpu: "{{.CPU}}", memory: {{.Memory}}Gi, pods: "110"}
  capacity: {cpu: "{{.CPU}}", memory: {{.Memory}}Gi, pods: "110"}
  addresses: [{type: InternalIP, address: {{.Address}}}]
  conditions: [{type: Ready, status: "{{.Ready}}", reason: KubeletReady, message: kubelet is posting ready status, lastTransitionTime: "2026-01-05T08:00:00Z"}]
{{- end}}
{{- define "spec"}}{{with .Keeps}}nodeSelector: {{.}}, {{end -}}
containers: [{name: main, image: example.com/{{.Name}}, resources: {requests: {cpu: {{.CPU}}, memory: {{.Memory}}}}}]
{{- end}}
{{- define "event"}}
---
apiVersion: v1
kind: Event
metadata: {name: {{.Name}}.{{len .Kind}}, namespace: {{.Namespace}}}
type: Warning
reason: {{.Reason}}
source: {component: affinity-webhook}
count: {{.Count}}
firstTimestamp: "{{ago 30}}"
lastTimestamp: "{{ago 12}}"
involvedObject: {apiVersion: {{if eq .Kind "HelmRelease"}}helm.toolkit.fluxcd.io/v2{{else}}apps/v1{{end}}, kind: {{.Kind}}, name: {{.Name}}, namespace: {{.Namespace}}}
message: '{{.Message}}'
{{- end}}
{{- define "application"}}
{{- if .Kind}}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: {{.Name}}
  namespace: {{.Namespace}}
  uid: hr-{{.Name}}
  labels: {apps.cozystack.io/affinity-class: {{.Class}}, apps.cozystack.io/application.group: apps.cozystack.io, apps.cozystack.io/application.kind: {{.Kind}}, apps.cozystack.io/application.name: {{.Name}}}
  annotations: {affinity.cozystack.io/class-source: {{.Source}}}
spec: {interval: 5m, chartRef: {kind: HelmChart, name: {{.Name}}}}
status: {conditions: [{type: Ready, status: "True"}]}
{{- end}}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{.Name}}
  namespace: {{.Namespace}}
  uid: d-{{.Name}}
  {{- if .Kind}}
  labels: {helm.toolkit.fluxcd.io/name: {{.Name}}, helm.toolkit.fluxcd.io/namespace: {{.Namespace}}}
  {{- else if .Class}}
  annotations: {affinity.cozystack.io/class: {{.Class}}}
  {{- end}}
spec:
  replicas: {{or (len .Pods) 2}}
  selector: {matchLabels: {app: {{.Name}}}}
  template: {metadata: {labels: {app: {{.Name}}}}, spec: { {{template "spec" .}} }}
status: {replicas: {{len .Pods}}, updatedReplicas: {{len .Pods}}}
{{- if .Pods}}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: {{.Name}}-5d8f, namespace: {{.Namespace}}, uid: rs-{{.Name}}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: {{.Name}}, uid: d-{{.Name}}, controller: true}]}
spec:
  replicas: {{len .Pods}}
  selector: {matchLabels: {app: {{.Name}}}}
  template: {metadata: {labels: {app: {{.Name}}}}, spec: { {{template "spec" .}} }}
status: {replicas: {{len .Pods}}}
{{- end}}
{{- $r := .}}{{range $i, $node := .Pods}}
---
apiVersion: v1
kind: Pod
metadata:
  name: {{$r.Name}}-5d8f-{{$i}}
  generateName: {{$r.Name}}-5d8f-
  namespace: {{$r.Namespace}}
  uid: p-{{$r.Name}}-{{$i}}
  labels: {app: {{$r.Name}}}
  ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: {{$r.Name}}-5d8f, uid: rs-{{$r.Name}}, controller: true}]
spec: { {{with $node}}nodeName: {{.}}, {{end}}{{with $r.Injected}}nodeSelector: {{.}}, {{end}}{{template "spec" $r}} }
status: {phase: {{if $node}}Running{{else}}Pending{{end}}}
{{- end}}
{{- end -}}
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: frankfurt}
spec:
  description: Either datacenter in Frankfurt
  nodeSelector: {topology.kubernetes.io/region: fra}
  topologySpread: [{topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: ScheduleAnyway}]
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: gpu}
spec:
  nodeSelector: {pool: gpu}
  tolerations: [{key: dedicated, value: gpu, effect: NoSchedule}]
  exclusive: {taints: [{key: dedicated, value: gpu, effect: NoSchedule}]}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: amsterdam}
spec:
  enforcementAction: Warn
  nodeSelector: {topology.kubernetes.io/region: ams}
  preferredNodeSelectorTerms: [{weight: 50, preference: {matchExpressions: [{key: disk, operator: In, values: [ssd]}]}}]
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: fast-disk}
spec:
  description: Local NVMe, for databases
  nodeSelectorTerms: [{matchExpressions: [{key: disk, operator: In, values: [nvme]}, {key: topology.kubernetes.io/zone, operator: NotIn, values: [ams1]}]}]
---
apiVersion: v1
kind: Namespace
metadata: {name: tenant-root, labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "false", affinity.cozystack.io/tenant: "true"}}
---
apiVersion: v1
kind: Namespace
metadata: {name: tenant-acme, labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "false", affinity.cozystack.io/tenant: "true"}}
---
apiVersion: v1
kind: Namespace
metadata: {name: tenant-acme-shop, labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "false", affinity.cozystack.io/tenant: "true"}}
---
apiVersion: v1
kind: Namespace
metadata: {name: tenant-globex, labels: {affinity.cozystack.io/enforce: warn, affinity.cozystack.io/inject: "false", affinity.cozystack.io/tenant: "true"}}
---
apiVersion: v1
kind: Namespace
metadata:
  name: analytics
  labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}
  annotations: {affinity.cozystack.io/default-class: frankfurt, affinity.cozystack.io/allowed-classes: "frankfurt,gpu"}
---
apiVersion: v1
kind: Namespace
metadata: {name: sandbox}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityExemption
metadata: {name: log-shippers}
spec: {reason: They run on every node, namespaces: [analytics], usernames: ["system:serviceaccount:kube-system:daemon-set-controller"], ownerKind: {group: apps, kind: DaemonSet}}
---
apiVersion: v1
kind: LimitRange
metadata: {name: defaults, namespace: sandbox}
spec: {limits: [{type: Container, defaultRequest: {cpu: 100m}}]}
---
apiVersion: v1
kind: ResourceQuota
metadata: {name: pods, namespace: sandbox}
spec: {hard: {pods: "10"}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: all, namespace: sandbox}
spec: {maxUnavailable: 1, selector: {}}
---
apiVersion: apps.cozystack.io/v1alpha1
kind: Tenant
metadata: {name: acme, namespace: tenant-root}
spec: {allowedAffinityClasses: [fast-disk, frankfurt], defaultAffinityClass: frankfurt}
---
apiVersion: apps.cozystack.io/v1alpha1
kind: Tenant
metadata: {name: shop, namespace: tenant-acme}
spec: {allowedAffinityClasses: [frankfurt]}
---
apiVersion: apps.cozystack.io/v1alpha1
kind: Tenant
metadata: {name: globex, namespace: tenant-root}
spec: {defaultAffinityClass: amsterdam}
{{- range .Nodes}}{{template "node" .}}{{end}}
{{- range .Applications}}{{template "application" .}}{{end}}
{{- range .Events}}{{template "event" .}}{{end}}
`

type fixtureNode struct {
	Name, Region, Zone, Disk, Taint, Address, Ready string
	Cordoned                                        bool
	CPU, Memory                                     int
}

// fixtureApplication is a Deployment. It belongs to a HelmRelease if Kind is set.
type fixtureApplication struct {
	Namespace, Name, Kind, Class, Source, Keeps, CPU, Memory string
	Pods                                                     []string // the node of each Pod; empty if it is pending
	Injected                                                 string   // the node selector that injection gave its Pods
}

type fixtureEvent struct {
	Namespace, Kind, Name, Reason, Message string
	Count                                  int
}

func fixtureText(t testing.TB) string {
	t.Helper()
	var data struct {
		Nodes        []fixtureNode
		Applications []fixtureApplication
		Events       []fixtureEvent
	}
	for _, n := range []struct{ zone, region, letters string }{{"fra1", "fra", "abcd"}, {"fra2", "fra", "abc"}, {"ams1", "ams", "abcd"}} {
		for i, letter := range n.letters {
			node := fixtureNode{Name: n.zone + "-" + string(letter), Region: n.region, Zone: n.zone, Disk: "ssd", Ready: "True", CPU: 16, Memory: 64,
				Address: "10." + map[string]string{"fra1": "1", "fra2": "2", "ams1": "3"}[n.zone] + ".0." + string(rune('1'+i))}
			if letter == 'a' {
				node.Disk, node.CPU, node.Memory = "nvme", 32, 128
			}
			data.Nodes = append(data.Nodes, node)
		}
	}
	data.Nodes[3].Taint, data.Nodes[6].Cordoned, data.Nodes[10].Ready = "gpu", true, "Unknown"
	fra, ams := "{topology.kubernetes.io/region: fra}", "{topology.kubernetes.io/region: ams}"
	data.Applications = []fixtureApplication{
		{"tenant-acme", "postgres", "Postgres", "fast-disk", "explicit", "{disk: nvme, topology.kubernetes.io/zone: fra1}", `"8"`, "32Gi", []string{"fra1-a", "fra1-a"}, ""},
		{"tenant-acme", "reports", "Report", "frankfurt", "default", "", `"2"`, "8Gi", []string{"fra1-b", "ams1-b", ""}, ""},
		{"tenant-acme-shop", "cart", "Web", "frankfurt", "default", fra, `"3"`, "6Gi", []string{"fra1-b", "fra1-c", "fra2-b"}, ""},
		{"tenant-acme-shop", "checkout", "Web", "frankfurt", "explicit", fra, `"4"`, "12Gi", []string{"fra1-c", "fra2-a", "fra2-b", "fra1-b"}, ""},
		{"tenant-globex", "mail", "Mail", "amsterdam", "default", ams, `"5"`, "10Gi", []string{"ams1-a", "ams1-b", "ams1-c"}, ""},
		{"tenant-globex", "wiki", "Web", "amsterdam", "default", "", `"1"`, "4Gi", []string{"ams1-c"}, ""},
		{"analytics", "notebook", "", "gpu", "", "", `"14"`, "48Gi", []string{"fra1-d"}, "{pool: gpu}"},
		{"analytics", "crawler", "", "", "", ams, `"1"`, "2Gi", nil, ""},
	}
	const reports = `Pod tenant-acme/reports-5d8f-* (Report reports): it lacks nodeSelector topology.kubernetes.io/region=fra of class "frankfurt"`
	data.Events = []fixtureEvent{
		{"tenant-acme", "HelmRelease", "reports", "FenceBroken", reports, 14},
		{"tenant-acme", "Deployment", "reports", "FenceBroken", reports, 14},
		{"tenant-acme-shop", "Deployment", "cart", "ContractBroken", `Pod tenant-acme-shop/cart-77c4-*: it lacks nodeSelector topology.kubernetes.io/region=fra of class "frankfurt"`, 3},
		{"tenant-globex", "Deployment", "wiki", "ContractBroken", `admitted with a warning: Pod tenant-globex/wiki-5d8f-*: it lacks nodeSelector topology.kubernetes.io/region=ams of class "amsterdam"`, 1},
	}
	ago := func(minutes int) string {
		return time.Now().Add(-time.Duration(minutes) * time.Minute).UTC().Format(time.RFC3339)
	}
	var text bytes.Buffer
	if err := template.Must(template.New("").Funcs(template.FuncMap{"ago": ago}).Parse(fixtureTemplate)).Execute(&text, data); err != nil {
		t.Fatal(err)
	}
	return text.String()
}

// fixtureFile writes the fixture to a snapshot file.
func fixtureFile(t testing.TB) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "town.yaml")
	if err := os.WriteFile(file, []byte(fixtureText(t)), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}
