package replay

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Text lists the other answers by Pod, for people; of those alike but for the time, one.
func (r *Report) Text(width int) string {
	var b strings.Builder
	times := map[string]int{}
	var lines []string
	for i := range r.Changed {
		c := &r.Changed[i]
		line := fmt.Sprintf("Pod %s/%s: %s, now %s: %s", c.Namespace, c.Pod, formatVerdict(&c.Then), formatVerdict(&c.Now),
			cmp.Or(c.Now.Message, strings.Join(c.Now.Warnings, "; "), "nothing is wrong with it"))
		if times[line]++; times[line] == 1 {
			lines = append(lines, line)
		}
	}
	for _, line := range lines {
		b.WriteString(output.Wrap(fmt.Sprintf("%d× %s", times[line], line), width, 2))
	}
	fmt.Fprintf(&b, "%d reviews answered again, %d otherwise\n", r.Reviews, len(r.Changed))
	if r.Lost > 0 {
		b.WriteString(output.Notes([]string{fmt.Sprintf("%d reviews between them were not recorded, since there were too many at once", r.Lost)}, width))
	}
	return b.String()
}

func formatVerdict(a *review.Answer) string {
	text := string(a.Verdict)
	if a.Code != 0 {
		text += fmt.Sprintf(" %d", a.Code)
	}
	return text + " " + string(a.Reason)
}
