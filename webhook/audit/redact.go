package audit

import (
	"strings"

	"github.com/cozystack/affinityclass/webhook/review"
)

// redact leaves what the people of a namespace may be told. Why something could not be
// told names accounts, and has the words of a read that was made with the rights of who audits. A release
// of another namespace may be one above that which deploys here.
func (r *Report) redact() {
	const untold = "run affinityctl why for details"
	for n := range r.Releases {
		release := &r.Releases[n]
		if !strings.HasPrefix(release.Release, release.Namespace+"/") {
			release.Release = ""
		}
		for i := range release.Findings {
			if f := &release.Findings[i]; f.Verdict == review.Unknown {
				f.Message = untold
			}
		}
		for i := range release.Workloads {
			if w := &release.Workloads[i]; w.Verdict == review.Unknown {
				w.Message = untold
			}
		}
	}
}
