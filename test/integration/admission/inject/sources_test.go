package inject_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/harness"
)

func TestInjection_PlacesEveryWorkloadByEachSource(t *testing.T) {
	createZoneClasses(t)
	const named = `{"affinity.cozystack.io/class":"dc1"}`
	for name, tt := range map[string]struct {
		prepare func(t *testing.T) (namespace string)
		values  string
	}{
		// The stand-in operator has no field for the annotations of its Pods.
		"Pod":   {func(t *testing.T) string { return govern(t, "by-pod", true) }, `podAnnotations=` + named + `,database=false`},
		"owner": {func(t *testing.T) string { return govern(t, "by-owner", true, policy.DefaultClassAnnotation+"=dc2") }, `annotations=` + named},
		"Namespace": {func(t *testing.T) string {
			return govern(t, "by-namespace", true, policy.DefaultClassAnnotation+"=dc1", policy.AllowedClassesAnnotation+"=dc1")
		}, `labels={}`},
		"Tenant": {func(t *testing.T) string {
			mustRun(t, `{apiVersion: v1, kind: Namespace, metadata: {name: tenant-root}}`, "kubectl", "apply", "--server-side", "-f", "-")
			apply(t, "tenant-root", `{apiVersion: apps.cozystack.io/v1alpha1, kind: Tenant, metadata: {name: acme}, spec: {defaultAffinityClass: dc1}}`)
			return govern(t, "tenant-acme", true)
		}, `labels={}`},
		// The chart's objects get the label that Flux would add.
		"HelmRelease": {func(t *testing.T) string {
			namespace := govern(t, "by-release", false)
			apply(t, namespace, `{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease,
				metadata: {name: app, annotations: {affinity.cozystack.io/class: dc1, affinity.cozystack.io/delivery: pod}},
				spec: {interval: 5m, chartRef: {kind: HelmChart, name: app}}}`)
			return namespace
		}, `labels={"helm.toolkit.fluxcd.io/name":"app"}`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			namespace := tt.prepare(t)
			mustRun(t, "", "helm", "install", "app", "testdata/workloads", "-n", namespace, "--set-json", tt.values)
			mustRun(t, "", "kubectl", "create", "job", "now", "--from=cronjob/cronjob", "-n", namespace)
			pods := 2 + 2 + 1 + 1 // Deployment, StatefulSet, CronJob, hook
			if !strings.Contains(tt.values, "database=false") {
				pods += 1 + 2 // the operator's Job and instances
			}
			awaitPlacement(t, namespace, nil, zone, map[string]int{"dc1": pods})
			awaitPlacement(t, namespace, client.MatchingLabels{policy.ClassLabel: "dc1"}, zone, map[string]int{"dc1": pods})

			var stored appsv1.Deployment
			if err := installed.Client.Get(t.Context(), client.ObjectKey{Namespace: namespace, Name: "deployment"}, &stored); err != nil {
				t.Fatal(err)
			}
			if spec := stored.Spec.Template.Spec; spec.NodeSelector != nil || spec.Affinity != nil {
				t.Errorf("the template was changed: %+v", spec)
			}
		})
	}
}

func TestInjection_ClassChangeNeedsNoOutage(t *testing.T) {
	createZoneClasses(t)
	namespace := govern(t, "change", true)
	apply(t, namespace, deployment("web", "dc1", 2, "10m"))
	awaitPlacement(t, namespace, nil, zone, map[string]int{"dc1": 2})

	if out := apply(t, namespace, deployment("web", "dc2", 2, "10m")); strings.Count(out, "Warning") != 1 || !strings.Contains(out, "until you restart it") {
		t.Errorf("want only the warning about the restart, got: %s", out)
	}
	mustRun(t, "", "kubectl", "rollout", "restart", "deployment/web", "-n", namespace)
	awaitPlacement(t, namespace, nil, zone, map[string]int{"dc2": 2})

	// The ReplicaSet is now old, and its replacement Pods follow the Deployment's class.
	apply(t, namespace, deployment("web", "dc1", 2, "10m"))
	awaitReplacementIn(t, namespace, "dc1")
}

func TestValidation_WarnsAboutClassChangeWithoutInjection(t *testing.T) {
	createZoneClasses(t)
	namespace := govern(t, "validated", false)
	placed := func(class string) string {
		return deployment("web", class, 1, "10m") + "      nodeSelector: {" + zone + ": " + class + "}\n"
	}
	apply(t, namespace, placed("dc1"))
	awaitPlacement(t, namespace, nil, zone, map[string]int{"dc1": 1})
	if out := apply(t, namespace, placed("dc2")); !strings.Contains(out, "applies at once") {
		t.Errorf("the change gives no warning: %s", out)
	}
	awaitPlacement(t, namespace, nil, zone, map[string]int{"dc2": 1})
}

func TestInjection_LeavesContradictionsToValidation(t *testing.T) {
	createZoneClasses(t)
	namespace := govern(t, "denied", true, policy.DefaultClassAnnotation+"=dc1")
	for spec, want := range map[string]string{
		"nodeSelector: {" + zone + ": dc2}": `conflicts with default class "dc1" (` + zone + "=dc1); remove " + zone + " from spec.nodeSelector; or set the annotation " + policy.ClassAnnotation + "=dc2",
		"nodeName: dc2":                     "pinned to node dc2",
	} {
		if out, err := run(t, pod("p", spec), "kubectl", "apply", "-n", namespace, "-f", "-"); err == nil || !strings.Contains(out, want) {
			t.Errorf("%s: got %v: %s", spec, err, out)
		}
	}
}

func pod(name, spec string) string {
	return `{apiVersion: v1, kind: Pod, metadata: {name: ` + name + `}, spec: {containers: [{name: main, image: none}], ` + spec + `}}`
}

// awaitReplacementIn deletes the namespace's Pods until their replacements are in a zone.
func awaitReplacementIn(t *testing.T, namespace, want string) {
	t.Helper()
	harness.Eventually(t, func() error {
		var pods corev1.PodList
		if err := installed.Client.List(t.Context(), &pods, client.InNamespace(namespace)); err != nil {
			return err
		}
		for i := range pods.Items {
			switch pod := &pods.Items[i]; {
			case nodes[pod.Spec.NodeName][zone] == want:
				return nil
			case pod.Status.Phase == corev1.PodRunning && time.Since(pod.CreationTimestamp.Time) > 2*time.Second:
				if err := client.IgnoreNotFound(installed.Client.Delete(t.Context(), pod, client.GracePeriodSeconds(0))); err != nil {
					return err
				}
			}
		}
		return fmt.Errorf("no Pod is in %s", want)
	})
}
