package cmd_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

// These tests cover denied Pods that leave only an Event. Their objects are stand-ins for those of cert-manager, Flux
// and the server.

const poolDenial = "its nodeSelector conflicts with its default class"

// denialEvent returns the server's Event about a denied Pod of an owner.
func denialEvent(apiVersion, kind, name string, age time.Duration) string {
	const fields = "involvedObject: {apiVersion: %s, kind: %s, name: %s}, source: {component: affinity-webhook}, " +
		"type: Warning, reason: ContractBroken, message: %s, lastTimestamp: %q"
	return clitest.Object("v1", "Event", "denial", "", fmt.Sprintf(fields, apiVersion, kind, name, poolDenial, time.Now().Add(-age).Format(time.RFC3339)))
}

// cert-manager waits up to 30 minutes between two attempts to create a solver.
func TestStatus_ShowsDenialUntilTheNextAttempt(t *testing.T) {
	t.Parallel()
	for age, want := range map[time.Duration]bool{30 * time.Minute: true, 40 * time.Minute: false} {
		_, out, errs := clitest.Invoke(t, batchPool("", denialEvent("cert-manager.io/v1", "Certificate", "www", age)), "status", "--snapshot", "-")
		if strings.HasPrefix(out, "Pods were denied recently") != want || strings.Contains(out, "Certificate shop/www") != want {
			t.Errorf("after %s, want the denial shown: %t\n%s%s", age, want, out, errs)
		}
	}
}

func TestStatus_ShowsDeniedHelper(t *testing.T) {
	t.Parallel()
	const spec = "{containers: [{name: a}], nodeSelector: {%s}}"
	driver := clitest.Object("v1", "Pod", "app", "", "spec: {containers: [{name: a}], nodeName: plain}")
	machine := func(metadata, selector string) string {
		return clitest.Object("kubevirt.io/v1", "VirtualMachine", "app", metadata, "spec: {template: {spec: "+fmt.Sprintf(spec, selector)+"}}")
	}
	deployment := clitest.Object("apps/v1", "Deployment", "app", "", "spec: {replicas: 0, template: {spec: "+fmt.Sprintf(spec, "")+"}}")

	for name, tt := range map[string]struct {
		owner, apiVersion, kind string
		isOnOwner, want         bool
	}{
		"the executor of a driver":       {driver, "v1", "Pod", true, true},
		"an earlier Pod of that name":    {driver, "v1", "Pod", false, false},
		"the importer of a machine":      {machine("", ""), "kubevirt.io/v1", "VirtualMachine", true, true},
		"the template shows the denial":  {machine("annotations: {affinity.cozystack.io/class: pool}", "pool: other"), "kubevirt.io/v1", "VirtualMachine", true, false},
		"a Deployment that lacks no Pod": {deployment, "apps/v1", "Deployment", true, false},
	} {
		event := denialEvent(tt.apiVersion, tt.kind, "app", 0)
		if tt.isOnOwner {
			uid := regexp.MustCompile(`uid: [^,}]+`).FindString(tt.owner)
			event = strings.Replace(event, "involvedObject: {", "involvedObject: {"+uid+", ", 1)
		}

		world := poolWorld("", sizedNode("plain", "pool: p", ""), tt.owner, event)
		_, out, errs := clitest.Invoke(t, world, "status", "--snapshot", "-")
		if strings.Contains(out, "PodsDenied") != tt.want || strings.HasPrefix(out, "Pods were denied recently") != tt.want || out == "" {
			t.Errorf("%s: want the denial shown: %t\n%s%s", name, tt.want, out, errs)
		}
	}
}

func TestWhy_ShowsDenialOfOwnerWithoutPods(t *testing.T) {
	t.Parallel()
	world := batchPool("",
		clitest.Object("cert-manager.io/v1", "Certificate", "www", "", "spec: {}"),
		clitest.Object("cert-manager.io/v1", "Certificate", "other", "", "spec: {}"),
		clitest.Object("acme.cert-manager.io/v1", "Challenge", "www-1", clitest.OwnedBy("cert-manager.io/v1", "Certificate", "www"), "spec: {}"),
		denialEvent("cert-manager.io/v1", "Certificate", "www", 0))

	for object, want := range map[string]bool{"certificate/www": true, "challenge/www-1": true, "certificate/other": false} {
		code, out, errs := clitest.Invoke(t, world, "why", object, "-n", "shop", "--snapshot", "-")
		if code != 1 || strings.Contains(out, "the server denied one of its Pods") != want {
			t.Errorf("%s: exit status %d, want 1 and the denial shown: %t\n%s%s", object, code, want, out, errs)
		}
	}
}

// The Event about a hook that is a bare Pod is only on its release.
func TestStatus_ShowsDeniedHookOfFailedRelease(t *testing.T) {
	t.Parallel()
	deniedJob := clitest.Object("batch/v1", "Job", "migrate", clitest.InRelease, "spec: {template: {spec: {nodeSelector: {pool: other}}}}")
	for name, tt := range map[string]struct {
		ready   string
		objects []string
		want    bool
	}{
		"the release has failed":      {ready: "False", want: true},
		"the release has recovered":   {ready: "True"},
		"a workload shows the denial": {ready: "False", objects: []string{deniedJob}},
	} {
		release := clitest.Object("helm.toolkit.fluxcd.io/v2", "HelmRelease", "app", "generation: 1, annotations: {affinity.cozystack.io/class: pool}",
			fmt.Sprintf("spec: {}, status: {observedGeneration: 1, conditions: [{type: Ready, status: %q, observedGeneration: 1}]}", tt.ready))
		world := poolWorld("", append(tt.objects, release, sizedNode("p1", "pool: p", ""), denialEvent("helm.toolkit.fluxcd.io/v2", "HelmRelease", "app", 0))...)

		for _, command := range []string{"status", "why helmrelease/app"} {
			_, out, errs := clitest.Invoke(t, world, strings.Fields(command+" -n shop --snapshot -")...)
			if strings.Contains(out, "the server denied one of its Pods") != tt.want || strings.HasPrefix(out, "No problems") && tt.want {
				t.Errorf("%s: %s: want the denial shown: %t\n%s%s", name, command, tt.want, out, errs)
			}
		}
	}
}

func TestWhy_NamesSchedulingGates(t *testing.T) {
	t.Parallel()
	const restore = "{name: affinity.cozystack.io/restore}"
	for gates, want := range map[string]string{
		restore:                     "for the scheduling gate affinity.cozystack.io/restore",
		"{name: queue}, " + restore: "for the scheduling gates affinity.cozystack.io/restore, queue",
	} {
		spec := "schedulingGates: [" + gates + "]"
		world := batchPool("", setWithPod("", spec, "", spec))
		for _, object := range []string{"pod/app-0", "statefulset/app"} {
			_, out, errs := clitest.Invoke(t, world, "why", object, "-n", "shop", "--snapshot", "-")
			if text := strings.Join(strings.Fields(out), " "); !strings.Contains(text, want) || !strings.Contains(text, "remove the gate") {
				t.Errorf("%s: want %q and the fix:\n%s%s", object, want, out, errs)
			}
		}
	}
}
