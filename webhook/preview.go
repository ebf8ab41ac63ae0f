package webhook

import (
	"context"
	"errors"
	"runtime/debug"
	"time"

	"github.com/go-json-experiment/json/jsontext"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Access says what a user may see. It must not block longer than ctx.
type Access interface {
	// MayListCluster says whether the user may list the nodes and Pods of the whole
	// cluster; false also when that could not be told.
	MayListCluster(ctx context.Context, user User) bool
}

// User is who sent a request, with all that the API server authorizes by.
type User struct {
	Username string              `json:"username"`
	UID      string              `json:"uid"`
	Groups   []string            `json:"groups"`
	Extra    map[string][]string `json:"extra"`
}

// mostWarnings is how many warnings one answer has.
const mostWarnings = 8

// previewing is judging, and to a dry run that is let in it adds where the Pods could
// land. The answer is complete before: a preview cannot change a verdict, and of a real
// request nothing here is read. An update of a Pod is none: where it lands was decided.
// O is what the whole object is decoded into, once, for a preview: nothing else needs it.
func previewing[T, O any](config *Config, judge func(context.Context, *request[T]) (response, error), draft func(O) *review.Draft) endpoint {
	return func(ctx context.Context, in *intake) (response, *failure) {
		previewed := false
		answer, failed := judging(func(ctx context.Context, req *request[T]) (response, error) {
			previewed = req.DryRun && (req.Resource != pods || req.Operation == opCreate)
			return judge(ctx, req)
		})(ctx, in)
		if previewed && answer.Allowed && config.Access != nil {
			room := max(0, mostWarnings-len(answer.Warnings))
			previews := config.preview(ctx, func() []string { return land(ctx, config, in.text.Bytes(), draft) })
			answer.Warnings = append(answer.Warnings, previews[:min(room, len(previews))]...)
		}
		return answer, failed
	}
}

func podDraft(pod corev1.Pod) *review.Draft { return &review.Draft{Pod: &pod} }

func workloadDraft(object jsontext.Value) *review.Draft { return &review.Draft{Workload: object} }

// preview is what a dry run is told beside its answer. That answer stands whatever
// happens here, and is not late for it: a preview is left out when a review has taken
// most of its time, and one that panics is told and counted.
func (c *Config) preview(ctx context.Context, land func() []string) (told []string) {
	defer func() {
		if cause := recover(); cause != nil {
			c.Log.Error(nil, "panic in a preview", "cause", cause, "stack", string(debug.Stack()))
			c.Metrics.failed.WithLabelValues(failPreview).Inc()
			told = []string{"preview: not to be had: the affinity webhook failed on it"}
		}
	}()
	if end, ok := ctx.Deadline(); ok && time.Until(end) < c.Limits.Deadline/3 {
		return []string{"preview: not to be had now: the review itself took long"}
	}
	return land()
}

// land reads the review once more, for the whole object.
func land[O any](ctx context.Context, c *Config, body []byte, draft func(O) *review.Draft) []string {
	var in struct {
		Request struct {
			Namespace string `json:"namespace"`
			UserInfo  User   `json:"userInfo"`
			Object    O      `json:"object"`
		} `json:"request"`
	}
	if bounded.SlowQuantity(body) {
		return []string{"preview: not to be had: the object has too large a quantity"}
	}
	err := bounded.Unmarshal(body, &in, objectDepth)
	var many *bounded.TooMany
	switch {
	case errors.As(err, &many):
		return []string{"preview: not to be had: the object has too many fields and elements"}
	case err != nil:
		return []string{"preview: not to be had: the object cannot be read"}
	}
	d := draft(in.Request.Object)
	d.Namespace, d.All = in.Request.Namespace, c.Access.MayListCluster(ctx, in.Request.UserInfo)
	ctx, end := context.WithTimeout(ctx, c.Limits.Deadline/3) // reviews of others may have to wait for it
	defer end()
	d.Done = ctx.Done()
	return c.Reviewer.Preview(d)
}
