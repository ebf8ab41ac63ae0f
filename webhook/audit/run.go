package audit

import (
	"context"
	"errors"

	"k8s.io/client-go/rest"

	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Unread is the reason of a verdict, and the rule of a result, about what could not be read.
const Unread review.Reason = "Unread"

// Run reads and judges what is in a namespace, or with "" in all: Pods, workloads, and the
// resources of operators. judged hears how many Pods were so far.
func (a *Audit) Run(ctx context.Context, config *rest.Config, operated []feed.Resource, namespace string, judged func(pods int)) (*Report, error) {
	var page []Pod
	flush := func() error {
		defer func() { page = page[:0]; judged(a.summary.Pods) }()
		return a.page(ctx, page)
	}
	err := Pods(ctx, config, namespace, func(pod Pod) error {
		if err := a.hold(&pod.Pod); err != nil {
			return err
		}
		if page = append(page, pod); len(page) < feed.Page {
			return nil
		}
		return flush()
	})
	if err == nil {
		err = flush()
	}
	if err == nil {
		err = a.workloads(ctx, config, operated, namespace)
	}
	if err != nil {
		return nil, err
	}
	a.end(namespace)
	return a.report(namespace), nil
}

var errTooMuch = errors.New("the Pods exceed the server's memory limit for one audit or preview")

// hold counts a Pod, of which something may be kept until the audit ends.
func (a *Audit) hold(pod *review.Pod) error {
	if a.most == 0 {
		return nil
	}
	if a.held += weight(pod); a.held > a.most {
		return errTooMuch
	}
	return nil
}
