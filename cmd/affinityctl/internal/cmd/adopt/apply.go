package adopt

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// setMode sets the mode of the namespace.
func setMode(ctx context.Context, src *source.Source, namespace string, mode policy.Mode) error {
	cluster, err := src.Connect()
	if err != nil {
		return err
	}
	writer, err := client.New(cluster.Config, client.Options{})
	if err != nil {
		return exit.Unavailable(err)
	}
	object := &corev1.Namespace{}
	object.Name = namespace
	patch := fmt.Appendf(nil, `{"metadata":{"labels":{%q:%q}}}`, policy.EnforceLabel, mode)
	if err := writer.Patch(ctx, object, client.RawPatch("application/merge-patch+json", patch)); err != nil {
		return exit.Unavailable(fmt.Errorf("set mode %s of namespace %s: %w", mode, namespace, err))
	}
	fmt.Fprintf(src.Stderr, "namespace %s is in mode %s\n", namespace, mode)
	return nil
}

// waitForReleases waits until every release has its class and was upgraded with it. It is patient as
// long as they get on; false when they did not for the time of --timeout.
func (o *Options) waitForReleases(ctx context.Context, src *source.Source, namespace string) (bool, error) {
	cluster, err := src.Connect()
	if err != nil {
		return false, err
	}
	line := output.NewProgress(src.Stderr)
	defer line.End()
	patient, least, since := true, -1, time.Now()
	err = wait.PollUntilContextCancel(ctx, time.Second, true, func(ctx context.Context) (bool, error) {
		read, err := src.LoadPolicies(ctx, cluster, namespace)
		if err != nil {
			return false, err
		}
		names, steps := pendingReleases(read, namespace)
		switch {
		case least < 0 && steps > 0:
			fmt.Fprintf(src.Stderr, "waiting until %d releases have their class and are upgraded with it\n", len(names))
			fallthrough
		case steps < least:
			least, since = steps, time.Now()
		}
		line.Say("waiting for %d releases: %s", len(names), output.Some(names, 3))
		patient = time.Since(since) < o.Timeout
		return steps == 0 || !patient, nil
	})
	return patient, err
}

// pendingReleases are the releases of a governed namespace that are being given their class, or are
// upgraded with it, and how many steps that is for all of them.
func pendingReleases(read *state.State, namespace string) (names []string, steps int) {
	for _, release := range read.Releases().Releases([]string{namespace}) {
		r, marks, left := release.Release, policy.OfRelease(release), 0
		// After an upgrade that failed Pods still pass by the class of before, and so tell nothing.
		upgrading := r.ObservedGeneration < r.Generation || !r.Ready && len(marks.Previous) > 0
		switch {
		case read.Policy().Awaits(release):
			left = 2
		case marks.Class != "" && 0 < r.ObservedGeneration && upgrading && !r.Remote && !r.Terminating:
			left = 1 // one that no controller ever looked at is not
		default:
			continue
		}
		names, steps = append(names, release.Name), steps+left
	}
	return names, steps
}
