package cmd_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

func TestStatus_DenialOfPerNodeOwnerEndsWithItsNextPod(t *testing.T) {
	t.Parallel()
	const kruise, kubevirt = "apps.kruise.io/v1alpha1", "kubevirt.io/v1"
	for name, tt := range map[string]struct {
		apiVersion, kind string
		podAges          []time.Duration // the denial is ten minutes old
		wantDenial       bool
	}{
		"a DaemonSet with a later Pod":       {kruise, "DaemonSet", []time.Duration{time.Hour, time.Minute}, false},
		"a BroadcastJob with a later Pod":    {kruise, "BroadcastJob", []time.Duration{time.Minute}, false},
		"a DaemonSet with an earlier Pod":    {kruise, "DaemonSet", []time.Duration{time.Hour}, true},
		"a DaemonSet without Pods":           {kruise, "DaemonSet", nil, true},
		"an owner that may have helper Pods": {kubevirt, "VirtualMachine", []time.Duration{time.Minute}, true},
	} {
		t.Run(name, func(t *testing.T) {
			event := denialEvent(tt.apiVersion, tt.kind, "app", 10*time.Minute)
			objects := []string{
				sizedNode("p1", "pool: p", ""),
				clitest.Object(tt.apiVersion, tt.kind, "app", "", "spec: {template: {spec: {containers: [{name: a}], "+inPool+"}}}"),
				strings.Replace(event, "involvedObject: {", "involvedObject: {uid: app, ", 1),
			}
			for i, age := range tt.podAges {
				metadata := fmt.Sprintf("creationTimestamp: %q, %s", time.Now().Add(-age).Format(time.RFC3339), clitest.OwnedBy(tt.apiVersion, tt.kind, "app"))
				objects = append(objects, clitest.Object("v1", "Pod", fmt.Sprint("app-", i), metadata, "spec: {containers: [{name: a}], nodeName: p1, "+inPool+"}"))
			}

			for _, command := range []string{"status", "why " + strings.ToLower(tt.kind) + "." + strings.Split(tt.apiVersion, "/")[0] + "/app"} {
				code, out, errs := clitest.Invoke(t, poolWorld("", objects...), strings.Fields(command+" -n shop --snapshot -")...)
				if code != 0 || strings.Contains(out, "PodsDenied") != tt.wantDenial {
					t.Errorf("%s: exit status %d, want 0 and the denial shown: %t\n%s%s", command, code, tt.wantDenial, out, errs)
				}
			}
		})
	}
}
