package replay

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Text prints a line for each changed review. Identical lines are printed once, with a count.
func (r *Report) Text(width int) string {
	describe := func(c ChangedReview) string {
		return fmt.Sprintf("Pod %s/%s: %s, now %s: %s", c.Namespace, c.Pod, formatVerdict(&c.Then), formatVerdict(&c.Now),
			cmp.Or(c.Now.Message, strings.Join(c.Now.Warnings, "; "), "no violations"))
	}

	var b strings.Builder
	for _, same := range output.GroupBy(r.Changed, describe) {
		b.WriteString(output.Wrap(fmt.Sprintf("%d× %s", len(same), describe(same[0])), width, 2))
	}
	fmt.Fprintf(&b, "%d reviews replayed, %d changed\n", r.Reviews, len(r.Changed))
	if r.Lost > 0 {
		b.WriteString(output.Notes([]string{fmt.Sprintf("%d other reviews were not recorded because too many arrived at once", r.Lost)}, width))
	}
	return b.String()
}

func formatVerdict(a *review.Answer) string {
	text := conclusion.Verdict(a.Verdict)
	if a.Code != 0 {
		text += fmt.Sprintf(" %d", a.Code)
	}
	return text + " " + string(a.Reason)
}
