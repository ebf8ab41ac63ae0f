package advice_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/webhook/review"
)

// developer has only the edit role in one namespace.
const developer = "developer"

// pendingCase is a cause for which the Pod app-0 or app-1 is Pending.
type pendingCase struct {
	name, apply string
	then        string // an admin runs it once the Pod is Pending
	fix         string // a part of the developer's first fix
	follow      string // how the developer follows that fix
	// adminFix is a part of the first fix that an admin gets from the command in the developer's last fix.
	adminFix string
}

func pendingCases() []pendingCase {
	const (
		deletePending = "kubectl delete pods -n $NS --field-selector status.phase=Pending"
		lowerRequests = "kubectl set resources -n $NS statefulset app --requests=cpu=1m && " + awaitController
		huge          = "containers: [{name: main, image: app, resources: {requests: {cpu: 9999}}}]"
		apart         = "affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: pool, labelSelector: {matchLabels: {app: app}}}]}}"
	)
	return []pendingCase{
		{name: "empty-class", apply: statefulSet(names("empty")), fix: "as an admin, correct the selector of the class, or add a node with pool=empty"},
		{name: "outdated-injection", apply: statefulSet(names("empty")), then: "kubectl annotate --overwrite -n $NS statefulset app " + prefix + "class=dc2",
			fix: "delete the Pending Pods", follow: deletePending},
		{name: "corrected-template", apply: statefulSet(names("dc2"), huge), then: lowerRequests, fix: "delete the Pending Pods", follow: deletePending},
		{name: "large-request", apply: statefulSet(names("dc2"), huge), fix: "lower its requests, and delete the Pending Pods", follow: lowerRequests + " && " + deletePending},
		{name: "missing-claim", apply: statefulSet(names("dc2"), mountsData), then: "echo '" + volumePart(0) + "' | " + applyCommand,
			fix: "create its PersistentVolumeClaim", follow: "echo '" + volumePart(1) + "' | " + applyCommand},
		{name: "anti-affinity", apply: statefulSet(names("dc2"), apart), fix: "run fewer replicas", follow: "kubectl scale -n $NS statefulset app --replicas=1"},
		{name: "missing-toleration", apply: "{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: $NS}, spec: {nodeSelector: {pool: east}}}\n---\n" + statefulSet(names("$NS")),
			fix: "add the toleration", adminFix: "tolerat"},
		{name: "own-selector", apply: statefulSet(names("dc1"), onSSD), fix: "matches its nodeSelector", adminFix: "remove disk from its nodeSelector"},
		{name: "volume-elsewhere", apply: volumeInDC2 + statefulSet(names("dc1"), mountsData), fix: "choose a class that includes the volume", adminFix: "(dc2)"},
		{name: "device-elsewhere", apply: statefulSet(names("dc1"), wantsGPU), fix: "name a class that has such nodes", adminFix: "(gpu)"},
	}
}

const awaitController = "kubectl wait -n $NS statefulset/app --for=jsonpath={.status.observedGeneration}=2"

// volumePart returns the volume (0) or the claim (1) of volumeInDC2, for use between single quotes in a shell.
func volumePart(index int) string {
	return "---\n" + strings.ReplaceAll(strings.Split(volumeInDC2, "---")[index], "$NS", "'$NS'")
}

func TestDeveloper_GetsFixOrRequestForAdmin(t *testing.T) {
	var err error
	kubeconfigs[developer], err = installed.Kubeconfig(developer, developer)
	objects.Must(t, err)

	for _, c := range pendingCases() {
		t.Run(c.name, func(t *testing.T) {
			n := &namespace{t, "developer-" + c.name}
			objects.Must(t, cp.CreateNamespace(t.Context(), n.name, nil))
			n.run(admin, "kubectl create rolebinding -n $NS edit --clusterrole=edit --user="+developer+" && "+applyCommand, c.apply)
			defer n.run(admin, "kubectl delete -n $NS --ignore-not-found --wait=false statefulset/app affinityclass/$NS", "")
			n.awaitPending()
			if c.then != "" {
				n.run(admin, c.then, "")
			}

			const why = "affinityctl why statefulset/app -n $NS"
			fixes := n.awaitFirstFix(developer, why, c.fix)
			text, err := shell(t.Context(), developer, n.name, why, "")
			t.Logf("%s", text)
			if count := strings.Count(string(text), "the scheduler reports:") + strings.Count(string(text), "scheduler: "); err != nil || count != 1 {
				t.Errorf("the scheduler's message appears %d times: %v", count, err)
			}

			if c.adminFix != "" {
				t.Log(n.awaitFirstFix(admin, fixes[len(fixes)-1].Command, c.adminFix))
			}
			if c.follow != "" {
				n.run(developer, c.follow, "")
				n.run(developer, "kubectl rollout status -n $NS statefulset app --timeout=60s", "")
				harness.Holds(t, "every Pod has a node", func() bool {
					return !slices.ContainsFunc(n.pods("app"), func(pod corev1.Pod) bool { return pod.Spec.NodeName == "" })
				})
			}
		})
	}
}

// A developer cannot read the nodes and Pods that decide a required tag, so only the server's denial has the cause.
func TestDeveloper_GetsOnlyTheDenialIfTheVerdictIsUnknown(t *testing.T) {
	var err error
	kubeconfigs[developer], err = installed.Kubeconfig(developer, developer)
	objects.Must(t, err)

	n := &namespace{t, "developer-missing-tag"}
	objects.Must(t, cp.CreateNamespace(t.Context(), n.name, nil))
	n.run(admin, "kubectl create rolebinding -n $NS edit --clusterrole=edit --user="+developer+" && "+applyCommand, `
{apiVersion: apps/v1, kind: Deployment, metadata: {name: app}, spec: {selector: {matchLabels: {app: app}}, template: {
  metadata: {labels: {app: app}, annotations: {affinity.cozystack.io/binary: '{"require_with_tag":["cache"]}'}},
  spec: {containers: [{name: main, image: app}]}}}}`)
	defer n.run(admin, "kubectl delete -n $NS deployment/app", "")

	harness.Eventually(t, func() error {
		out, err := shell(t.Context(), developer, n.name, "affinityctl why deployment/app -n $NS", "")
		text := string(out)
		if !strings.Contains(text, "last denial was") || strings.Contains(text, "template passes") || strings.Contains(text, "another webhook") {
			return errors.Join(err, fmt.Errorf("want only the denial:\n%s", text))
		}
		return nil
	})
}

// awaitFirstFix runs affinityctl why until its first fix contains a text, and returns all its fixes.
func (n *namespace) awaitFirstFix(actor, command, want string) (fixes []review.Fix) {
	n.t.Helper()
	harness.Eventually(n.t, func() error {
		var report struct{ Conclusions []finding }
		out, err := shell(n.t.Context(), actor, n.name, command+" -o json", "")
		if err := errors.Join(err, json.Unmarshal(out, &report)); err != nil {
			return err
		}

		found := report.Conclusions[0]
		if len(found.Fixes) == 0 || !strings.Contains(found.Fixes[0].Instruction(), want) {
			return fmt.Errorf("the first fix for the %s lacks %q: %+v", actor, want, found)
		}
		fixes = found.Fixes
		return nil
	})
	return fixes
}
