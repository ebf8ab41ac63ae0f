package check_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

// podsOfClass returns Pods of the class dc1 with the given spec fields.
func podsOfClass(spec string, names ...string) (pods []string) {
	for _, name := range names {
		pods = append(pods, clitest.Object("v1", "Pod", name, "annotations: {affinity.cozystack.io/class: dc1}", fmt.Sprintf("spec: {containers: [{name: a, image: a}], %s}", spec)))
	}
	return pods
}

func TestCheck_TextAnswersFirstAndExplainsOnce(t *testing.T) {
	t.Parallel()
	pods := podsOfClass("nodeSelector: {zone: dc1}", "good")
	pods = append(pods, podsOfClass("nodeSelector: {zone: dc2}", "odd")...)
	pods = append(pods, podsOfClass("", "a", "b", "c")...)
	classes := clitest.WriteFile(t, clitest.Class("dc1", "nodeSelector: {zone: dc1}")+"\n---\n{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {"+clitest.DenyingWithoutInjection+"}}}")

	for golden, flag := range map[string]string{"check-shared-cause.txt": "--inject=false", "check-shared-injection.txt": "--inject"} {
		code, out, errs := clitest.Invoke(t, strings.Join(pods, "\n---\n"), "check", "-f", "-", "--classes", classes, flag)
		if code != 1 {
			t.Errorf("exit code %d: %s", code, errs)
		}
		clitest.Golden(t, golden, out)
	}
}
