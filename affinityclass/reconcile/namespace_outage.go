package reconcile

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// This file maintains status.outage of the NamespaceAffinity objects.
//
// The leader never advances waitUntil itself, because it also runs while a firewall or an expired certificate keeps
// the API server from calling it. It sends an empty patch instead. The API server passes that patch to the webhook
// entry that mutates the Pods of the namespace, and the replica that answers sets the time.

const (
	// renewalManager is the field manager by which the chart's webhook entries recognize that patch.
	renewalManager = "affinity-webhook-renewal"

	renewalInterval = 5 * time.Minute
	// minTermForRenewal keeps a server that crashes soon after each start from making Pods wait for ever.
	minTermForRenewal = 2 * time.Minute
	// maxRenewalTime keeps a round of renewals from delaying the other writes. Each call to an unreachable webhook
	// can take its whole timeout.
	maxRenewalTime = 5 * time.Second
	// renewalRetryInterval is the pause after a failed renewal, for that namespace only.
	renewalRetryInterval = 30 * time.Second
)

var errNotRenewed = errors.New("the API server does not call the server for this namespace, or the NamespaceAffinity CRD is out of date")

type renewalFailure struct {
	at  time.Time
	err error
}

// wantedOutages returns the status.outage that each namespace should have.
func (v *Views) wantedOutages(ctx context.Context) (map[string]*v1alpha1.NamespaceOutage, error) {
	if v.Outages == nil {
		return nil, nil
	}

	wanted, err := v.Outages(ctx, v.outages)
	for namespace, outage := range wanted {
		if stored := v.outages[namespace]; stored != nil {
			outage.WaitUntil = stored.WaitUntil
		}
	}
	return wanted, err
}

// hasOutage reports whether a namespace already has this status.outage, which may be nil.
func (v *Views) hasOutage(namespace string, outage *v1alpha1.NamespaceOutage) bool {
	return equality.Semantic.DeepEqual(v.outages[namespace], outage)
}

// jsonWithoutOutage encodes the part of a status that a renewal does not change.
func jsonWithoutOutage(status v1alpha1.NamespaceAffinityStatus) (string, error) {
	status.Outage = nil

	// The API server sorts the keys of an exemption's spec, and so does the encoding of a map.
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(&status)
	if err != nil {
		return "", err
	}
	text, err := json.Marshal(fields)
	return string(text), err
}

// renewWaits renews the times that are due. It returns the same error for as long as that namespace fails.
func (v *Views) renewWaits(ctx context.Context, writer client.Client) error {
	// The namespaces that have failed come last, so that they cannot hold up the others.
	due := slices.DeleteFunc(slices.Collect(maps.Keys(v.outages)), func(namespace string) bool { return !v.needsRenewal(namespace) })
	slices.SortFunc(due, func(a, b string) int { return v.failures[a].at.Compare(v.failures[b].at) })

	start := time.Now()
	for _, namespace := range due {
		if time.Since(start) >= maxRenewalTime || time.Since(v.failures[namespace].at) < renewalRetryInterval {
			break
		}
		if err := v.renewWait(ctx, writer, namespace); err != nil {
			v.failures[namespace] = renewalFailure{time.Now(), err}
		}
	}

	maps.DeleteFunc(v.failures, func(namespace string, _ renewalFailure) bool { return !v.needsRenewal(namespace) })
	if len(v.failures) == 0 {
		return nil
	}
	first := slices.Min(slices.Collect(maps.Keys(v.failures)))
	return fmt.Errorf("renew status.outage.waitUntil in namespace %s: %w", first, v.failures[first].err)
}

func (v *Views) needsRenewal(namespace string) bool {
	outage := v.outages[namespace]
	if outage == nil {
		return false
	}

	// The time is in the future if a clock was wrong, which also needs a renewal.
	lastRenewal := outage.WaitUntil.Add(-v1alpha1.OutageWait)
	isOutdated := time.Since(lastRenewal).Abs() >= renewalInterval
	hasLedLongEnough := time.Since(v.started) >= minTermForRenewal
	return outage.WaitUntil.IsZero() || (isOutdated && hasLedLongEnough)
}

func (v *Views) renewWait(ctx context.Context, writer client.Client, namespace string) error {
	if err := v.limiter.Wait(ctx); err != nil {
		return err
	}

	object := &v1alpha1.NamespaceAffinity{}
	object.Namespace, object.Name = namespace, v1alpha1.NamespaceAffinityName
	err := writer.Patch(ctx, object, client.RawPatch(types.MergePatchType, []byte("{}")), client.FieldOwner(renewalManager))
	if client.IgnoreNotFound(err) != nil {
		return err
	}

	// If someone has changed or deleted the object, this makes the next sync write it again.
	before, after := v.outages[namespace], object.Status.Outage
	v.outages[namespace] = after
	if apierrors.IsNotFound(err) {
		return nil
	}

	if after == nil || after.WaitUntil.Equal(&before.WaitUntil) {
		return errNotRenewed
	}
	return nil
}
