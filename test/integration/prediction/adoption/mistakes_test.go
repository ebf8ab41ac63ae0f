package adoption_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/harness"
)

// awaitWarning repeats a kubectl dry run until the server warns about it with the text. The webhooks
// that only warn have a timeout of one second, which a busy machine may miss.
func (n namespace) awaitWarning(text, stdin string, args ...string) {
	n.t.Helper()
	harness.Eventually(n.t, func() error {
		if code, _, errs := n.run("kubectl", stdin, append(args, "--dry-run=server")...); code != 0 || !strings.Contains(errs, "Warning: ") || !strings.Contains(errs, text) {
			return fmt.Errorf("kubectl %v exits with %d, and no warning has %q: %s", args, code, text, errs)
		}
		return nil
	})
}

func TestMistakes_WarnOnApply(t *testing.T) {
	const prefix = "affinity.cozystack.io/"
	n := newNamespace(t, "mistyped")
	n.apply(deployment("", "", ""))
	n.apply(release("charts/examples/web", "dc1", "suspend: true"))

	n.awaitWarning(prefix+"allowed-classes", "", "annotate", "namespace", n.name, prefix+"allowed-class=dc1")
	n.awaitWarning(prefix+"enforce", "", "label", "namespace", "default", prefix+"enfore=deny")
	n.awaitWarning("nowhere", "", "annotate", "namespace", n.name, prefix+"default-class=nowere")
	n.awaitWarning(prefix+"class", "", "annotate", "deployment", "web", prefix+"klass=dc1")
	n.awaitWarning(prefix+"class", "", "label", "deployment", "web", prefix+"class=dc1")
	n.awaitWarning(prefix+"class", "", "annotate", "deployment", "web", "cozystack.io/class=dc1")
	n.awaitWarning(prefix+"default-class", "", "annotate", "namespace", n.name, "affinity.cozystak.io/default-class=dc1")
	n.awaitWarning(prefix+"delivery", "", "annotate", "helmrelease", "app", prefix+"delivry=pod")
	n.awaitWarning(prefix+"class", pod("bare", "annotations: {"+prefix+"klass: dc1}", ""), "create", "-f", "-")
	n.awaitWarning(prefix+"class", "{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, metadata: {name: pg, annotations: {"+prefix+"klass: dc1}}, spec: {instances: 1}}", "create", "-f", "-")
	n.awaitWarning("spec.namespaces", `{apiVersion: cozystack.io/v1alpha1, kind: AffinityExemption, metadata: {name: everything},
spec: {reason: r, usernames: ["system:serviceaccount:kube-system:replicaset-controller"], ownerKind: {group: apps, kind: ReplicaSet}}}`, "create", "-f", "-")
}
