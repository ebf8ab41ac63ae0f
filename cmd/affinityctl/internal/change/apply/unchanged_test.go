package apply

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
)

func TestIsUnchanged_ComparesWithStoredObject(t *testing.T) {
	const (
		quota    = "apiVersion: v1, kind: ResourceQuota"
		limits   = "apiVersion: v1, kind: LimitRange"
		volume   = "apiVersion: v1, kind: PersistentVolume"
		storage  = "apiVersion: storage.k8s.io/v1, kind: StorageClass"
		webhooks = "apiVersion: admissionregistration.k8s.io/v1, kind: MutatingWebhookConfiguration"
		custom   = "apiVersion: example.com/v1, kind: Batch"

		storedLimits = "spec: {limits: [{type: Container, max: {cpu: '2'}, min: {memory: 1Mi}, default: {cpu: '2'}, defaultRequest: {cpu: '2', memory: 1Mi}}]}"
		storedVolume = "spec: {hostPath: {path: /d, type: ''}, volumeMode: Filesystem, persistentVolumeReclaimPolicy: Retain, claimRef: {name: a, uid: u}}"
	)
	for _, tt := range []struct {
		name, kind, stored, file string
		want                     bool
	}{
		{"quantities in another form", quota, "spec: {hard: {pods: '20', cpu: 500m, memory: 1Gi}}", "spec: {hard: {pods: 20, cpu: 0.5, memory: 1073741824}}", true},
		{"a rounded quantity", quota, "spec: {hard: {cpu: 1m}}", "spec: {hard: {cpu: 0.0001}}", true},
		{"another quantity", quota, "spec: {hard: {memory: 1Gi}}", "spec: {hard: {memory: 1G}}", false},
		{"a limit that may be removed", quota, "spec: {hard: {pods: '1', cpu: '1'}}", "spec: {hard: {pods: 1}}", false},
		{"a field that the type lacks", quota, "spec: {future: 1}", "spec: {future: 2}", false},
		{"a new label", quota, "spec: {}", "metadata: {labels: {team: a}}, spec: {}", true},
		{"defaults of a LimitRange", limits, storedLimits, "spec: {limits: [{type: Container, max: {cpu: 2}, min: {memory: 1024Ki}}]}", true},
		{"another default request", limits, storedLimits, "spec: {limits: [{type: Container, max: {cpu: 2}, min: {memory: 1Mi}, defaultRequest: {cpu: 1}}]}", false},
		{"a bound volume", volume, storedVolume, "spec: {hostPath: {path: /d}}", true},
		{"a volume for another claim", volume, storedVolume, "spec: {hostPath: {path: /d}, claimRef: {name: b}}", false},
		{"a StorageClass becomes the default", storage, "provisioner: a", "metadata: {annotations: {storageclass.kubernetes.io/is-default-class: 'true'}}, provisioner: a", false},
		{"an explicit zero value", "apiVersion: scheduling.k8s.io/v1, kind: PriorityClass", "value: 1, preemptionPolicy: PreemptLowerPriority", "value: 1, globalDefault: false", true},
		{
			"defaults of a CSIDriver", "apiVersion: storage.k8s.io/v1, kind: CSIDriver",
			"spec: {attachRequired: true, podInfoOnMount: true, storageCapacity: false, requiresRepublish: false, seLinuxMount: false, " +
				"fsGroupPolicy: ReadWriteOnceWithFSType, volumeLifecycleModes: [Persistent]}",
			"spec: {podInfoOnMount: true}", true,
		},
		{
			"defaults of a device request", "apiVersion: resource.k8s.io/v1, kind: ResourceClaimTemplate",
			"spec: {spec: {devices: {requests: [{name: a, exactly: {deviceClassName: gpu, allocationMode: ExactCount, count: 1}}]}}}",
			"spec: {spec: {devices: {requests: [{name: a, exactly: {deviceClassName: gpu}}]}}}", true,
		},
		{"defaults of a webhook", webhooks, "webhooks: [{name: a, timeoutSeconds: 10, rules: [{resources: [pods], scope: '*'}]}]", "webhooks: [{name: a, rules: [{resources: [pods]}]}]", true},
		{"the text form of a Secret", "apiVersion: v1, kind: Secret", "type: Opaque, data: {a: Yg==}", "stringData: {a: b}", true},
		{"a new chart version", custom, "metadata: {labels: {helm.sh/chart: a-1}}, spec: {}", "metadata: {labels: {helm.sh/chart: a-2}}, spec: {}", true},
		{"a new label of a custom resource", custom, "spec: {}", "metadata: {labels: {team: a}}, spec: {}", false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			documents, err := manifest.Read(tt.name, strings.NewReader("{"+tt.kind+", "+tt.stored+"}\n---\n{"+tt.kind+", "+tt.file+"}"))
			if err != nil {
				t.Fatal(err)
			}

			if got := IsUnchanged(documents[0].JSON, &documents[1]); got != tt.want {
				t.Errorf("IsUnchanged() = %t, want %t", got, tt.want)
			}
		})
	}
}
