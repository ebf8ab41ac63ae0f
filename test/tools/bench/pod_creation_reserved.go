package main

import (
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// This file measures what the chart value reservedNodes adds to a plain Pod in an ungoverned namespace.

// measureReservedNodes compares two ungoverned namespaces, of which the entries of reservedNodes select one.
// The difference is small, so it uses more Pods than the other setups.
func (c *creationCluster) measureReservedNodes(ctx context.Context, pods int) error {
	const reserving = "reserving"
	if err := c.createNamespace(ctx, reserving, nil); err != nil {
		return err
	}
	c.pods[reserving] = c.pods[noAdmission].DeepCopy()
	c.pods[reserving].Namespace = reserving

	var taints []string
	for _, classes := range []int{1, 50} {
		for len(taints) < classes {
			class := classOfZone(fmt.Sprint("pool-", len(taints)))
			class.Spec.Exclusive = &v1alpha1.Exclusive{Taints: []v1alpha1.ExclusiveTaint{{Key: class.Name, Effect: corev1.TaintEffectNoSchedule}}}
			if err := c.platform.Client.Create(ctx, class); err != nil {
				return err
			}
			taints = append(taints, class.Name)
		}
		if err := c.reserveNodes(ctx, reserving, taints); err != nil {
			return err
		}
		medians, err := c.timeCreations(ctx, []creationSetup{{name: noAdmission}, {name: reserving}}, 5*pods)
		if err != nil {
			return err
		}
		fmt.Printf("with reservedNodes and %d exclusive classes, an ungoverned Pod takes %.3f times as long (%s against %s, medians of %d)\n",
			classes, medians[reserving].Seconds()/medians[noAdmission].Seconds(), medians[reserving], medians[noAdmission], 5*pods)
	}
	return nil
}

// reserveNodes installs the webhook entries, and waits until they deny a Pod that tolerates the last taint.
func (c *creationCluster) reserveNodes(ctx context.Context, namespace string, taints []string) error {
	values := append([]string{platform.LabelledOnly, "excludedNamespaces={" + noAdmission + "}"}, platform.ReservedNodes(taints...)...)
	configurations, err := platform.Rendered(ctx, values, "webhook/validating.yaml")
	if err == nil {
		err = c.platform.Point(ctx, c.platform.URL, configurations...)
	}
	if err != nil {
		return err
	}
	intruder := c.pods[namespace].DeepCopy()
	intruder.Spec.NodeSelector, intruder.Spec.Tolerations = nil, []corev1.Toleration{{Key: taints[len(taints)-1], Operator: corev1.TolerationOpExists}}
	return retry(ctx, func() error {
		if _, err := createPod(ctx, c.clients, intruder); !apierrors.IsForbidden(err) {
			return errors.Join(errors.New("reservedNodes did not deny a Pod"), err)
		}
		return nil
	})
}
