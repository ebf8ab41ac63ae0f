package page

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"text/template"
)

// fixtureTemplate describes the cluster that the tests and screenshots use: three zones, tenants
// with classes, and an application whose Pods violate their class.
const fixtureTemplate = `
{{- define "node"}}
---
apiVersion: v1
kind: Node
metadata:
  name: {{.Name}}
  labels: {kubernetes.io/hostname: {{.Name}}, topology.kubernetes.io/region: {{.Region}}, topology.kubernetes.io/zone: {{.Zone}}, disk: {{.Disk}}}
spec: {unschedulable: {{.Cordoned}}{{if .Taint}}, taints: [{key: dedicated, value: {{.Taint}}, effect: NoSchedule}]{{end}}}
status:
  allocatable: {cpu: "{{.CPU}}", memory: {{.Memory}}Gi, pods: "110"}
  capacity: {cpu: "{{.CPU}}", memory: {{.Memory}}Gi, pods: "110"}
  addresses: [{type: InternalIP, address: {{.Address}}}]
  conditions: [{type: Ready, status: "{{.Ready}}", reason: KubeletReady, message: kubelet is posting ready status, lastTransitionTime: "2026-01-05T08:00:00Z"}]
{{- end}}
{{- define "release"}}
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
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: {{.Name}}, namespace: {{.Namespace}}, uid: d-{{.Name}}, labels: {helm.toolkit.fluxcd.io/name: {{.Name}}, helm.toolkit.fluxcd.io/namespace: {{.Namespace}}}}
spec:
  replicas: {{len .Pods}}
  selector: {matchLabels: {app: {{.Name}}}}
  template:
    metadata: {labels: {app: {{.Name}}}}
    spec: {{"{"}}{{if .Keeps}}nodeSelector: {{.Keeps}}, {{end}}containers: [{name: main, image: example.com/{{.Name}}, resources: {requests: {cpu: {{.CPU}}, memory: {{.Memory}}}}}]}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: {{.Name}}-5d8f, namespace: {{.Namespace}}, uid: rs-{{.Name}}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: {{.Name}}, uid: d-{{.Name}}, controller: true}]}
spec:
  selector: {matchLabels: {app: {{.Name}}}}
  template: {metadata: {labels: {app: {{.Name}}}}, spec: {containers: [{name: main, image: example.com/{{.Name}}}]}}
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
spec: {{"{"}}{{if $node}}nodeName: {{$node}}, {{end}}{{if $r.Keeps}}nodeSelector: {{$r.Keeps}}, {{end}}containers: [{name: main, image: example.com/{{$r.Name}}, resources: {requests: {cpu: {{$r.CPU}}, memory: {{$r.Memory}}}}}]}
status: {phase: {{if $node}}Running{{else}}Pending{{end}}}
{{- end}}
{{- end -}}
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: frankfurt}
spec: {description: Either datacenter in Frankfurt, nodeSelector: {topology.kubernetes.io/region: fra}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: amsterdam}
spec: {enforcementAction: Warn, nodeSelector: {topology.kubernetes.io/region: ams}}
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
metadata: {name: tenant-root, labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/tenant: "true"}}
---
apiVersion: v1
kind: Namespace
metadata: {name: tenant-acme, labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/tenant: "true"}}
---
apiVersion: v1
kind: Namespace
metadata: {name: tenant-acme-shop, labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/tenant: "true"}}
---
apiVersion: v1
kind: Namespace
metadata: {name: tenant-globex, labels: {affinity.cozystack.io/enforce: warn, affinity.cozystack.io/tenant: "true"}}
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
{{- range .Releases}}{{template "release" .}}{{end}}
---
apiVersion: v1
kind: Event
metadata: {name: reports.1, namespace: tenant-acme}
type: Warning
reason: ContractBroken
source: {component: affinity-webhook}
count: 14
firstTimestamp: "2026-01-12T08:58:00Z"
lastTimestamp: "2026-01-12T09:12:00Z"
involvedObject: {apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, name: reports, namespace: tenant-acme}
message: 'Pod tenant-acme/reports-5d8f-* (Report reports): AffinityClass "frankfurt" requires nodeSelector topology.kubernetes.io/region=fra (found none); set it in spec.nodeSelector of the Pods of Deployment reports'
---
apiVersion: v1
kind: Event
metadata: {name: reports.2, namespace: tenant-acme}
type: Warning
reason: ContractBroken
source: {component: affinity-webhook}
count: 14
firstTimestamp: "2026-01-12T08:58:00Z"
lastTimestamp: "2026-01-12T09:12:00Z"
involvedObject: {apiVersion: apps/v1, kind: Deployment, name: reports, namespace: tenant-acme}
message: 'Pod tenant-acme/reports-5d8f-* (Report reports): AffinityClass "frankfurt" requires nodeSelector topology.kubernetes.io/region=fra (found none); set it in spec.nodeSelector of the Pods of Deployment reports'
`

type fixtureNode struct {
	Name, Region, Zone, Disk, Taint, Address, Ready string
	Cordoned                                        bool
	CPU, Memory                                     int
}

type fixtureRelease struct {
	Namespace, Name, Kind, Class, Source, Keeps, CPU, Memory string
	Pods                                                     []string // the node of each Pod; empty if it is pending
}

func fixtureText(t testing.TB) string {
	t.Helper()
	var data struct {
		Nodes    []fixtureNode
		Releases []fixtureRelease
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
	data.Releases = []fixtureRelease{
		{"tenant-acme", "postgres", "Postgres", "fast-disk", "explicit", "{disk: nvme, topology.kubernetes.io/zone: fra1}", `"8"`, "32Gi", []string{"fra1-a", "fra1-a"}},
		{"tenant-acme", "reports", "Report", "frankfurt", "default", "", `"2"`, "8Gi", []string{"fra1-b", "ams1-b", ""}},
		{"tenant-acme-shop", "cart", "Web", "frankfurt", "default", fra, `"3"`, "6Gi", []string{"fra1-b", "fra1-c", "fra2-b"}},
		{"tenant-acme-shop", "checkout", "Web", "frankfurt", "explicit", fra, `"4"`, "12Gi", []string{"fra1-c", "fra2-a", "fra2-b", "fra1-b"}},
		{"tenant-globex", "mail", "Mail", "amsterdam", "default", ams, `"5"`, "10Gi", []string{"ams1-a", "ams1-b", "ams1-c"}},
		{"tenant-globex", "wiki", "Web", "amsterdam", "default", "", `"1"`, "4Gi", []string{"ams1-c"}},
	}
	var text bytes.Buffer
	if err := template.Must(template.New("").Parse(fixtureTemplate)).Execute(&text, data); err != nil {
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
