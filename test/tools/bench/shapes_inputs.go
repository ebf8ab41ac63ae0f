package main

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// This file writes the snapshot of a generated cluster, and the other inputs of the measured commands.

const snapshotFile = "snapshot.json"

// shapeCommand is a measured command. It runs in the directory of the inputs, on the snapshot there.
type shapeCommand struct {
	name string
	args []string
}

// readCommand only reads the snapshot, so it is the unit for the others.
var readCommand = shapeCommand{"tenants", []string{"tenants"}}

// writeInputs writes the files into a directory, and returns the commands that read them.
func (c *shapedCluster) writeInputs(dir string) ([]shapeCommand, error) {
	node := c.nodes[0].DeepCopy()
	node.Labels[poolLabel] = poolName(1)

	class := c.classList[0].object.DeepCopy()
	class.Spec.NodeSelectorTerms = c.avoidRacks(1)

	workload, _ := c.sample.DeepCopyObject().(client.Object)
	templateOf(workload).Spec.Containers[0].Image += "-new"

	const unusedNumber = 1_000_000 // which scaleDeployment gives an anti-affinity
	added := scaleDeployment(c.sample.GetNamespace(), unusedNumber)
	added.APIVersion, added.Kind = appsv1.SchemeGroupVersion.String(), "Deployment"

	err := errors.Join(
		writeList(dir, snapshotFile, c.objects...),
		writeList(dir, "node.json", node), writeList(dir, "class.json", class), writeList(dir, "workload.json", workload), writeList(dir, "new.json", added),
	)
	sample := c.sample.GetObjectKind().GroupVersionKind().Kind + "/" + c.sample.GetName()
	return []shapeCommand{
		{"status", []string{"status"}},
		{"why", []string{"why", sample, "-n", c.sample.GetNamespace()}},
		{"classes", []string{"classes"}},
		{"drain", []string{"drain", node.Name}},
		{"preview", []string{"preview", "-f", "new.json"}},
		{"impact-node", []string{"impact", "-f", "node.json"}},
		{"impact-class", []string{"impact", "-f", "class.json"}},
		{"impact-workload", []string{"impact", "-f", "workload.json"}},
		{"maintain-zone", []string{"maintain", "-l", corev1.LabelTopologyZone + "=" + zoneName(0), "--parallel", "3", "--rolling"}},
	}, err
}

func templateOf(workload client.Object) *corev1.PodTemplateSpec {
	if set, isStateful := workload.(*appsv1.StatefulSet); isStateful {
		return &set.Spec.Template
	}
	deployment, _ := workload.(*appsv1.Deployment)
	return &deployment.Spec.Template
}

// writeList writes objects as a List in compact JSON.
func writeList(dir, name string, items ...client.Object) error {
	text, err := json.Marshal(map[string]any{"apiVersion": "v1", "kind": "List", "items": items})
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, name), text, 0o600)
}
