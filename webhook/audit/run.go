package audit

import (
	"context"
	"errors"

	"k8s.io/client-go/rest"

	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Unread is the verdict reason, and the PolicyReport rule, for something that could not be read.
const Unread review.Reason = "Unread"

// Run audits the Pods, built-in workloads and operator resources in a namespace, or in all
// namespaces if it is empty. After each page it calls judged with the number of Pods evaluated so
// far.
func (a *Audit) Run(ctx context.Context, config *rest.Config, operatorResources []feed.Resource, namespace string, judged func(pods int)) (*Report, error) {
	var page []Pod
	flush := func() error {
		defer func() { page = page[:0]; judged(a.summary.Pods) }()
		return a.evaluatePage(ctx, page)
	}
	err := Pods(ctx, config, namespace, func(pod Pod) error {
		if err := a.reserveMemory(&pod.Pod); err != nil {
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
		err = a.evaluateWorkloads(ctx, config, operatorResources, namespace)
	}
	if err != nil {
		return nil, err
	}
	a.finish(namespace)
	return a.buildReport(namespace), nil
}

var errMemoryLimit = errors.New("the Pods exceed the server's memory limit for one audit or preview")

// reserveMemory counts a Pod against the memory limit, because parts of it may be kept until the
// audit ends.
func (a *Audit) reserveMemory(pod *review.Pod) error {
	if a.maxBytes == 0 {
		return nil
	}
	if a.usedBytes += estimateSize(pod); a.usedBytes > a.maxBytes {
		return errMemoryLimit
	}
	return nil
}
