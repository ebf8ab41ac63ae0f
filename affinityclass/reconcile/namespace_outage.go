package reconcile

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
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
	// maxRenewalsPerSync keeps a round of renewals from delaying the other writes.
	maxRenewalsPerSync = 100
)

// outageKey makes a server of release 0.7.0 or older remove `status.outage` after a rollback.
//
// Such a leader replaces a status only if a field that it knows differs. A status.outage that stayed would apply
// again in the next upgrade, while the old replicas still admit Pods without marking them.
//
// Type: annotation. On: the status of a NamespaceAffinity. Set by: server.
//
//reference:table other-keys
const outageKey = "webhook.affinity.cozystack.io/outage"

var errNotRenewed = errors.New("status.outage.waitUntil was not renewed: the API server does not reach the server, or the NamespaceAffinity CRD is out of date")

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

func setOutage(status *v1alpha1.NamespaceAffinityStatus, outage *v1alpha1.NamespaceOutage) {
	status.Outage = outage
	if outage != nil {
		status.Annotations[outageKey] = "true"
	}
}

// jsonWithoutOutage encodes the part of a status that a renewal does not change.
func jsonWithoutOutage(status v1alpha1.NamespaceAffinityStatus) (string, error) {
	status.Outage = nil
	text, err := json.Marshal(status)
	return string(text), err
}

// renewWaits renews the times that are due. It stops at the first failure, because each call to an unreachable
// webhook can take its whole timeout. The order is random, so one namespace cannot hold up the others for long.
func (v *Views) renewWaits(ctx context.Context, writer client.Client) error {
	hasLedLongEnough := time.Since(v.started) >= minTermForRenewal
	renewed := 0
	for namespace, outage := range v.outages {
		if outage == nil {
			continue
		}

		// The time is in the future if a clock was wrong, which also needs a renewal.
		lastRenewal := outage.WaitUntil.Add(-v1alpha1.OutageWait)
		isOutdated := time.Since(lastRenewal).Abs() >= renewalInterval
		isDue := outage.WaitUntil.IsZero() || (isOutdated && hasLedLongEnough)
		if !isDue {
			continue
		}

		if err := v.renewWait(ctx, writer, namespace); err != nil {
			return err
		}
		renewed++
		if renewed == maxRenewalsPerSync {
			break
		}
	}
	return nil
}

func (v *Views) renewWait(ctx context.Context, writer client.Client, namespace string) error {
	if err := v.limiter.Wait(ctx); err != nil {
		return err
	}

	object := &v1alpha1.NamespaceAffinity{}
	object.Namespace, object.Name = namespace, v1alpha1.NamespaceAffinityName
	err := writer.Patch(ctx, object, client.RawPatch(types.MergePatchType, []byte("{}")), client.FieldOwner(renewalManager))
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("renew the NamespaceAffinity of %s: %w", namespace, err)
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
