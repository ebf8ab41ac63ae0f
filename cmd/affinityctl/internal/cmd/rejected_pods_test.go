package cmd_test

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

func TestRejectedPod_IsNotCalledPending(t *testing.T) {
	t.Parallel()
	const (
		otherPriority = "{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: low}, value: 1}"
		createIt      = "create PriorityClass high"
	)
	noPods := clitest.Object("v1", "ResourceQuota", "q", "", `spec: {hard: {pods: "0"}}, status: {hard: {pods: "0"}, used: {pods: "0"}}`)
	limitRange := clitest.Object("v1", "LimitRange", "small", "", "spec: {limits: [{type: Container, max: {cpu: 500m}}]}")
	deployment := func(replicas, podFields string) string {
		return clitest.Object("apps/v1", "Deployment", "web", "", "spec: {replicas: "+replicas+", selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, "+
			"spec: {"+podFields+`containers: [{name: a, resources: {limits: {cpu: "1"}}}]}}}`)
	}

	for name, tt := range map[string]struct {
		objects        []string
		podFields, fix string
	}{
		"a quota":                 {[]string{noPods}, "", "raise the quota"},
		"a missing PriorityClass": {[]string{otherPriority}, "priorityClassName: high, ", createIt},
		"a LimitRange":            {[]string{limitRange}, "", "container a needs a cpu request and limit of at most 500m"},
		"an empty pool that grows": {
			[]string{otherPriority, shopWithDefault("new")}, "priorityClassName: high, ", createIt,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			world := poolCase{objects: append(tt.objects, zonalClass("new", "new", "scalesFromZero: true"))}.world()
			wantsPod, idle := deployment("1", tt.podFields), deployment("0", tt.podFields)
			for _, run := range []struct {
				command, stored string
				code            int
			}{
				{"impact -f -", idle, 1},
				{"why deployment/web -n shop", wantsPod, 1},
				{"why deployment/web -n shop", idle, 1},
				{"status", wantsPod, 0},
			} {
				snapshot := clitest.WriteFile(t, joinDocuments(world, run.stored))
				code, out, errs := clitest.Invoke(t, wantsPod, append(strings.Fields(run.command), "--snapshot", snapshot)...)
				text := strings.Join(strings.Fields(out), " ")
				if code != run.code || !strings.Contains(text, "RejectedByAdmission") || !strings.Contains(text, tt.fix) || strings.Contains(text, "Pending") {
					t.Errorf("%s: exit status %d, want %d and a rejection with the fix %q:\n%s%s", run.command, code, run.code, tt.fix, out, errs)
				}
			}
		})
	}
}
