package check

import (
	"context"
	"runtime"

	"k8s.io/client-go/util/workqueue"
)

// chunkSize is how many items a worker takes at once, since one verdict takes only microseconds.
const chunkSize = 64

// evaluateAll evaluates the items on all CPUs and returns the results in input order. If several items
// fail, it returns the error of the first.
func evaluateAll(ctx context.Context, items []Item, evaluate func(context.Context, *Item) ([]Result, error)) ([]Result, error) {
	found, errs := make([][]Result, len(items)), make([]error, len(items))
	workqueue.ParallelizeUntil(ctx, runtime.GOMAXPROCS(0), len(items), func(i int) {
		found[i], errs[i] = evaluate(ctx, &items[i])
	}, workqueue.WithChunkSize(chunkSize))
	var results []Result
	for i := range items {
		if errs[i] != nil {
			return nil, errs[i]
		}
		results = append(results, found[i]...)
	}
	return results, ctx.Err()
}
