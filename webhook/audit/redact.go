package audit

import (
	"strings"

	"github.com/cozystack/affinityclass/webhook/review"
)

// redact removes what the users of a namespace must not see. The message of an Unknown verdict can
// name accounts or quote an error from a read made with the auditor's permissions. A release in
// another namespace can be a parent of the release that deploys here, so its name is removed too.
func (r *Report) redact() {
	const redactedMessage = "run affinityctl why for details"
	for n := range r.Releases {
		release := &r.Releases[n]
		if !strings.HasPrefix(release.Release, release.Namespace+"/") {
			release.Release = ""
		}
		for i := range release.Findings {
			if f := &release.Findings[i]; f.Verdict == review.Unknown {
				f.Message = redactedMessage
			}
		}
		for i := range release.Workloads {
			if w := &release.Workloads[i]; w.Verdict == review.Unknown {
				w.Message = redactedMessage
			}
		}
	}
}
