package main

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// census describes a generated cluster. The first fields come from the report of status, and the others from its objects.
type census struct {
	Pods        struct{ Total, Denied, Warned, Unknown, Outside int }
	Conclusions []struct {
		Object struct{ Namespace, Name string }
		Result string
	}

	kinds                          map[string]int
	pending                        sets.Set[string] // workloads, as NAMESPACE/NAME
	namespaces                     sets.Set[string] // that have Pods, other than those of DaemonSets
	daemonPods, constrained, pools int
	cpuShare                       float64
}

func takeCensus(t *testing.T, s shape) *census {
	t.Helper()
	program, err := controlplane.Binary("affinityctl")
	objects.Must(t, err)
	cluster, err := newShapedCluster(s, minNodes, 1)
	objects.Must(t, err)
	dir := t.TempDir()
	_, err = cluster.writeInputs(dir)
	objects.Must(t, err)
	_, err = shapeCommand{"status", []string{"status", "-o", "json"}}.run(t.Context(), program, dir)
	objects.Must(t, err)
	report, err := os.ReadFile(filepath.Join(dir, "status.out"))
	objects.Must(t, err)

	c := &census{kinds: map[string]int{}, pending: sets.New[string](), namespaces: sets.New[string]()}
	objects.Must(t, json.Unmarshal(report, c))
	pools := sets.New[string]()
	var requested, allocatable int64
	for _, object := range cluster.objects {
		c.kinds[object.GetObjectKind().GroupVersionKind().Kind]++
		switch o := object.(type) {
		case *corev1.Node:
			pools.Insert(o.Labels[poolLabel])
			allocatable += o.Status.Allocatable.Cpu().MilliValue()
		case *appsv1.Deployment:
			spec := &o.Spec.Template.Spec
			if spec.Affinity.NodeAffinity != nil && (spec.Affinity.PodAntiAffinity != nil || spec.TopologySpreadConstraints != nil) {
				c.constrained++
			}
		case *corev1.Pod:
			if o.Spec.NodeName == "" {
				c.pending.Insert(o.Namespace + "/" + o.Labels["app.kubernetes.io/name"])
				continue
			}
			requested += o.Spec.Containers[0].Resources.Requests.Cpu().MilliValue()
			if metav1.GetControllerOf(o).Kind == "DaemonSet" {
				c.daemonPods++
			} else {
				c.namespaces.Insert(o.Namespace)
			}
		}
	}
	c.pools, c.cpuShare = pools.Len(), float64(requested)/float64(allocatable)
	return c
}

// concluded returns the workloads for which status reports a result.
func (c *census) concluded(result string) sets.Set[string] {
	names := sets.New[string]()
	for _, conclusion := range c.Conclusions {
		if conclusion.Result == result {
			names.Insert(conclusion.Object.Namespace + "/" + conclusion.Object.Name)
		}
	}
	return names
}

// A cluster that affinityctl cannot evaluate, or that lacks the property in its name, would be measured all the same.
func TestShapes_HaveWhatTheirNamesSay(t *testing.T) {
	properties := map[string]func(*census) bool{
		"healthy":        func(c *census) bool { return c.concluded("Runs").Len() == len(c.Conclusions) },
		"volumes":        func(c *census) bool { return c.kinds["VolumeAttachment"] == c.Pods.Total-c.daemonPods },
		"pending":        func(c *census) bool { return c.pending.Len() > len(c.Conclusions)/10 },
		"affinity":       func(c *census) bool { return c.constrained == c.kinds["Deployment"] },
		"pools":          func(c *census) bool { return c.pools == 40 && c.kinds["AffinityClass"] == 200 },
		"namespaces":     func(c *census) bool { return c.namespaces.Len() > 10*minNodes },
		"one-namespace":  func(c *census) bool { return c.namespaces.Len() == 1 },
		"huge-workloads": func(c *census) bool { return c.Pods.Total-c.daemonPods > minNodes/5*c.kinds["Deployment"] },
		"daemonsets":     func(c *census) bool { return c.daemonPods > c.Pods.Total*3/4 },
		"tenants": func(c *census) bool {
			return c.kinds["Tenant"] == c.namespaces.Len() && c.kinds["HelmRelease"] == c.kinds["Deployment"]+c.kinds["StatefulSet"]
		},
		"stale": func(c *census) bool { return c.Pods.Outside > c.Pods.Total/10 },
		"full":  func(c *census) bool { return c.cpuShare > 0.85 },
		"idle":  func(c *census) bool { return c.Pods.Total == c.daemonPods && c.kinds["Deployment"] == minNodes },
	}

	for _, s := range allShapes() {
		t.Run(s.name, func(t *testing.T) {
			c := takeCensus(t, s)
			if has := properties[s.name]; has == nil || !has(c) {
				t.Errorf("the cluster lacks its property: Pods %+v, objects %v, CPU share %.2f", c.Pods, c.kinds, c.cpuShare)
			}

			if c.Pods.Total != c.kinds["Pod"] || c.Pods.Denied+c.Pods.Warned+c.Pods.Unknown > 0 {
				t.Errorf("status reports the Pods %+v, want %d that are admitted", c.Pods, c.kinds["Pod"])
			}
			if unknown := c.concluded("Unknown"); unknown.Len() > 0 {
				t.Errorf("status could not evaluate %v", sets.List(unknown))
			}
			if diff := cmp.Diff(sets.List(c.pending), sets.List(c.concluded("Pending"))); diff != "" {
				t.Errorf("Pending workloads (-generated +reported):\n%s", diff)
			}
			if s.name != "stale" && c.Pods.Outside > 0 {
				t.Errorf("%d Pods run outside their class", c.Pods.Outside)
			}
		})
	}
}

func TestMeasureShapes_RunsEveryCommand(t *testing.T) {
	program, err := controlplane.Binary("affinityctl")
	objects.Must(t, err)
	var out bytes.Buffer

	objects.Must(t, measureShapes(t.Context(), &out, shapeOptions{names: "idle", sizes: "80,90", program: program}))

	for _, command := range []string{"status", "why", "classes", "drain", "preview", "impact-node", "impact-class", "impact-workload", "maintain-zone"} {
		if worst := regexp.MustCompile(`(?m)^` + command + ` +90( +[0-9.]+ idle){3}$`); !worst.Match(out.Bytes()) {
			t.Errorf("the summary lacks %s:\n%s", command, &out)
		}
	}
}

func TestShapeCommand_FailsWithoutReport(t *testing.T) {
	program, err := controlplane.Binary("affinityctl")
	objects.Must(t, err)
	cluster, err := newShapedCluster(allShapes()[slices.IndexFunc(allShapes(), func(s shape) bool { return s.name == "idle" })], minNodes, 1)
	objects.Must(t, err)
	dir := t.TempDir()
	_, err = cluster.writeInputs(dir)
	objects.Must(t, err)

	_, err = shapeCommand{"drain", []string{"drain", "missing-node"}}.run(t.Context(), program, dir)

	if err == nil || !strings.Contains(err.Error(), "missing-node") {
		t.Errorf("got the error %v, want one about the missing node", err)
	}
}
