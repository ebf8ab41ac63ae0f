package e2e_test

import (
	"fmt"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/harness"
)

// The first Job can take up to a minute to start, so the other tests run in the meantime.
func TestCronJob_ScheduledPodsAreEvaluated(t *testing.T) {
	ns := governed(t, "nightly")
	log := openAuditLog(t)
	good := deploy(t, release{ns, "good", "dc1"}).inZone("dc1")
	bad := deploy(t, release{ns, "bad", "dc1"})
	create(t, good.cronJob("* * * * *"), bad.cronJob("* * * * *"))
	t.Cleanup(func() { remove(t, good.cronJob(""), bad.cronJob("")) })
	t.Parallel()

	harness.Eventually(t, func() error {
		if len(podsOf(t, ns, good.name)) == 0 {
			return fmt.Errorf("no Pod of CronJob %s", good.name)
		}
		return nil
	})
	expectRunningInZone(t, good, "dc1")
	expectAuditedAsAllowed(t, log, good.release)
	expectDenialReported(t, log, controllerCase{kind: "CronJob", podOwnerKind: "Job"}, bad)
}
