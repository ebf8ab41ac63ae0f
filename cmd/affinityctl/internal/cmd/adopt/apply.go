package adopt

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// This file makes the cluster changes that turn on enforcement in a namespace.

// takeStep sets the labels of the next step, and reports that on standard error.
func takeStep(ctx context.Context, src *source.Source, cluster *source.Cluster, step *Report) error {
	writer, err := client.New(cluster.Config, client.Options{Mapper: cluster.Mapper})
	if err != nil {
		return exit.Unavailable(err)
	}

	namespace := step.Audit.Namespace
	if err := setLabels(ctx, writer, namespace, step.nextLabels()); err != nil {
		return err
	}

	if step.InjectNext {
		fmt.Fprintf(src.Stderr, "injection is on in namespace %s\n", namespace)
	}
	if step.changesMode() {
		fmt.Fprintf(src.Stderr, "namespace %s is in mode %s\n", namespace, step.Next)
	}
	return nil
}

// setLabels sets labels of a namespace in one request. A nil value removes a label.
func setLabels(ctx context.Context, c client.Client, namespace string, labels map[string]*string) error {
	object := &corev1.Namespace{}
	object.Name = namespace
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{"labels": labels}})
	if err == nil {
		err = c.Patch(ctx, object, client.RawPatch(types.MergePatchType, patch))
	}
	if err != nil {
		return exit.Unavailable(fmt.Errorf("change label %s of namespace %s: %w", strings.Join(slices.Sorted(maps.Keys(labels)), " and "), namespace, err))
	}
	return nil
}

// waitForReleases waits until every release has its class and has been upgraded with it. It returns
// false if no release made progress within the timeout.
func (o *Options) waitForReleases(ctx context.Context, src *source.Source, cluster *source.Cluster, namespaces []string) (bool, error) {
	line := output.NewProgress(src.Stderr)
	defer line.End()

	progressing := true
	firstPoll := true
	var fewestSteps int
	var lastProgress time.Time
	const pollImmediately = true
	err := wait.PollUntilContextCancel(ctx, time.Second, pollImmediately, func(ctx context.Context) (bool, error) {
		read, err := src.LoadPolicies(ctx, cluster, namespaces)
		if err != nil {
			return false, err
		}

		names, steps := pendingReleases(read, namespaces...)
		if firstPoll && steps > 0 {
			fmt.Fprintf(src.Stderr, "waiting until %d releases have their class and are upgraded with it\n", len(names))
		}
		// The timeout starts again whenever the number of remaining steps reaches a new low.
		if firstPoll || steps < fewestSteps {
			fewestSteps = steps
			lastProgress = time.Now()
		}
		firstPoll = false

		line.Say("waiting for %d releases: %s", len(names), output.Some(names, 3))
		progressing = time.Since(lastProgress) < o.Timeout
		return steps == 0 || !progressing, nil
	})
	return progressing, err
}

// pendingReleases returns the releases that still have to get their class or be upgraded with it,
// and the total number of steps that they have left. Getting the class is one step, and the upgrade another.
func pendingReleases(read *state.State, namespaces ...string) (names []string, steps int) {
	for _, release := range read.Releases().Releases(namespaces) {
		status := release.Release
		derived := policy.OfRelease(release) // the class that the server has recorded on the release

		// A release that no controller has reconciled is not upgrading.
		isReconciled := status.ObservedGeneration > 0
		isBehind := status.ObservedGeneration < status.Generation
		// After a failed or suspended upgrade, the server still admits Pods of the previous class. Their verdicts then say
		// nothing about the new class, so keep waiting.
		keepsPreviousClass := !status.Settled() && len(derived.Previous) > 0
		isUpgrading := isReconciled && (isBehind || keepsPreviousClass)
		// A release that deploys to another cluster, or is being deleted, will create no Pods here.
		createsPodsHere := !status.Remote && !status.Terminating

		willGetClass := read.Policy().Awaits(release)
		switch {
		case willGetClass:
			steps += 2
		case derived.Class != "" && isUpgrading && createsPodsHere:
			steps++
		default:
			continue
		}
		names = append(names, release.Name)
	}
	return names, steps
}
