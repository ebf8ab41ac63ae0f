package status

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file checks the replicas of the server's Deployment.

// minReadyTime is less than a replica needs to become ready and to fail its probe three times. The kubelet can report that
// a new container is not ready a moment after it has started.
const minReadyTime = 10 * time.Second

// maxStartTime is longer than a replica needs to load a large cluster.
const maxStartTime = 2 * time.Minute

// checkReplicas returns the server check for an installation that has a Deployment.
func (in *installation) checkReplicas(ctx context.Context, cluster *source.Cluster) Check {
	ready := in.deployment.Status.AvailableReplicas
	wanted := *cmp.Or(in.deployment.Spec.Replicas, new(int32(1)))
	c := newCheck("server", OK, "%d of %s available in namespace %s, version %s", ready, output.Plural(int(wanted), "replica"), in.namespace, cmp.Or(in.server().Version, "unknown"))

	replicas, err := in.listReplicas(ctx, cluster.Reader)
	switch {
	case wanted == 0:
		c.add(Finding{Result: Problem, Reason: reasonServerDown, Message: "the server is scaled to zero",
			Fix: fmt.Sprintf("scale Deployment %s in namespace %s to 2 replicas", in.deployment.Name, in.namespace)})
	case ready == 0:
		c.add(in.unavailableFinding(Problem, reasonServerDown, "no replica of the server is available", replicas))
	case ready < wanted, slices.ContainsFunc(replicas, isStuck): // the old replicas can keep a stuck rollout available
		c.add(in.unavailableFinding(Warning, reasonServerDegraded, "some replicas of the server are not available", replicas))
	case err != nil:
		c.add(spreadUnread(err))
	default:
		in.addSharedNode(ctx, &c, cluster, replicas)
	}
	return c
}

// listReplicas returns the Pods of the Deployment that run, and are not being deleted.
func (in *installation) listReplicas(ctx context.Context, reader client.Reader) ([]corev1.Pod, error) {
	var pods corev1.PodList
	err := reader.List(ctx, &pods, client.InNamespace(in.namespace), client.MatchingLabels(in.deployment.Spec.Selector.MatchLabels))
	return slices.DeleteFunc(pods.Items, func(pod corev1.Pod) bool {
		return pod.Status.Phase != corev1.PodRunning || pod.DeletionTimestamp != nil
	}), err
}

func (in *installation) unavailableFinding(result Result, reason, message string, replicas []corev1.Pod) Finding {
	if slices.ContainsFunc(replicas, hasStoppedBeingReady) {
		return in.withRestart(Finding{Result: result, Reason: reason,
			Message: message + "; a replica stops being ready if it cannot reach the API server, or its token is no longer valid"})
	}
	describe := fmt.Sprintf("kubectl -n %s describe deployment,pods -l %s", in.namespace, labels.FormatLabels(in.deployment.Spec.Selector.MatchLabels))
	return Finding{Result: result, Reason: reason, Message: message, command: describe}
}

// unreadySince returns when a Pod was created or stopped being ready, and false if it is not known to be unready.
func unreadySince(pod *corev1.Pod) (time.Time, bool) {
	for _, c := range pod.Status.Conditions {
		if c.Type == corev1.PodReady && c.Status == corev1.ConditionFalse {
			return c.LastTransitionTime.Time, true
		}
	}
	return time.Time{}, false
}

func isStuck(pod corev1.Pod) bool {
	since, isUnready := unreadySince(&pod)
	return isUnready && time.Since(since) > maxStartTime
}

// hasStoppedBeingReady reports whether a Pod has been ready since its containers last started, and no longer is. The
// server's other readiness checks keep passing once they have passed.
func hasStoppedBeingReady(pod corev1.Pod) bool {
	since, isUnready := unreadySince(&pod)
	if !isUnready || len(pod.Status.ContainerStatuses) == 0 {
		return false
	}
	return !slices.ContainsFunc(pod.Status.ContainerStatuses, func(c corev1.ContainerStatus) bool {
		return c.State.Running == nil || since.Sub(c.State.Running.StartedAt.Time) < minReadyTime
	})
}

// withRestart gives a finding the fix that replaces the replicas. The new ones get new tokens, and are spread over the
// nodes. The rollout removes a ready replica only once its successor is ready.
func (in *installation) withRestart(f Finding) Finding {
	name := "affinity-webhook"
	if server := in.server(); server != nil {
		name = server.Name
	}
	f.command = output.ShellWords("kubectl", "rollout", "restart", "-n", in.namespace, "deployment/"+name)
	f.Fixes = []fix.Fix{{Kind: fix.RepairInstallation, Actor: fix.Admin, Text: "replace the server's replicas", Command: f.command}}
	return f
}

// addSharedNode warns if all replicas run on one node, although another could take one. The chart only prefers to spread
// them, and nothing moves a replica after a drain or a cold start.
func (in *installation) addSharedNode(ctx context.Context, c *Check, cluster *source.Cluster, replicas []corev1.Pod) {
	if len(replicas) < 2 || slices.ContainsFunc(replicas, func(pod corev1.Pod) bool { return pod.Spec.NodeName != replicas[0].Spec.NodeName }) {
		return
	}

	switch fits, err := fitsOnAnotherNode(ctx, cluster, &replicas[0]); {
	case err != nil:
		c.add(spreadUnread(err))
	case fits:
		c.add(in.withRestart(Finding{Result: Warning, Reason: reasonReplicasOnOneNode,
			Message: "all replicas of the server run on node " + replicas[0].Spec.NodeName + ", so losing that node would be an outage"}))
	}
}

// fitsOnAnotherNode reports whether a new Pod like this one could be scheduled on another node.
func fitsOnAnotherNode(ctx context.Context, cluster *source.Cluster, replica *corev1.Pod) (bool, error) {
	st := state.New(state.Options{Extent: state.Previews})
	if err := cluster.List(ctx, st, "", feed.Placed()...); err != nil {
		return false, err
	}
	if unread := st.Unread("", feed.Placed()...); unread != nil {
		return false, unread
	}

	next := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: replica.Namespace, GenerateName: replica.GenerateName, Labels: replica.Labels}, Spec: replica.Spec}
	next.Spec.NodeName = ""
	request, err := placement.FromPod(next)
	if err != nil {
		return false, err
	}
	isOtherNode := func(c placement.Candidate) bool { return c.Node != replica.Spec.NodeName }
	return slices.ContainsFunc(st.Placement().Preview(request, placement.Options{}).Candidates, isOtherNode), nil
}

func spreadUnread(err error) Finding {
	const subject = "whether the replicas run on different nodes: "
	if apierrors.IsForbidden(err) {
		return Finding{Result: NotChecked, Reason: reasonUnread, Message: subject + "you may not read the Pods or the nodes"}
	}
	return Finding{Result: Unknown, Reason: reasonUnread, Message: subject + err.Error(), Fix: "try again"}
}
