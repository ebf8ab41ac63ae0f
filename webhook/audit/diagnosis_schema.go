package audit

import (
	"fmt"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// addClosedSchema reports a release that failed because its chart's values schema rejects the values
// that carry its class. Such a release may have no Pod or workload that would show the problem.
func (d *Diagnosis) addClosedSchema(group groupKey, release *lineage.Object) {
	var steps []string
	for _, key := range release.Release.RejectedValues {
		switch key {
		case "affinityClass":
			steps = append(steps, fmt.Sprintf("replace the value %s with the annotation %s=%s", key, policy.ClassAnnotation, group.class))
		case delivery.SchedulingKey:
			steps = append(steps, fmt.Sprintf("set the annotation %s=%s", delivery.FormAnnotation, delivery.Pod))
		default:
			steps = append(steps, fmt.Sprintf("remove the entry of spec.valuesFrom that sets %s", key))
		}
	}
	keys, object := strings.Join(release.Release.RejectedValues, ", "), releaseObject(release)
	d.add(group, SchemaClosed, advise("the release has failed, because its chart's values schema rejects "+keys,
		fix.Fix{Kind: fix.Correct, Actor: fix.User, Text: "in the HelmRelease, " + strings.Join(steps, ", and "), Object: object.fixObject()},
		fix.Fix{Kind: fix.Correct, Actor: fix.User, Text: "allow " + keys + " in the chart's values.schema.json"}), object)
}
