package change

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file evaluates the deletion of an object that Pods need in order to start: a Namespace, ServiceAccount, ConfigMap or
// Secret.

// noteDeletedPods makes the report incomplete if a deleted Namespace has Pods. The scan evaluates only the loss of the
// Namespace's policy.
func (c *Change) noteDeletedPods(ctx context.Context, in *source.Inventory) {
	for _, namespace := range namespaceNames(c.policies) {
		pods := 0
		err := c.listWorkloads(ctx, state.Pod, namespace, func(d *manifest.Document) error {
			if _, isFinished, _ := inventory.ReadPodDocument(d); !isFinished { // the scan reports an invalid Pod
				pods++
			}
			return nil
		})

		if err != nil {
			in.Note(fmt.Sprintf("cannot determine whether Namespace %s has Pods: %v", namespace, err))
		} else if pods > 0 {
			in.Note(fmt.Sprintf("deleting Namespace %s also deletes %s; delete its workloads first", namespace, output.Plural(pods, "Pod")))
		}
	}
}

// checkDeletion returns the workloads whose Pods the API server would reject once an object is deleted. If Pods may
// fail later, in the kubelet, it adds a note instead. isUsed is true in both cases.
func (c *Change) checkDeletion(ctx context.Context, in *source.Inventory, object *lineage.Object) (found []rejection, isUsed bool) {
	isAccount := object.GroupKind == source.ServiceAccount
	if !isAccount && !isConfiguration(object.GroupKind) || isAccount && object.Name == defaultAccount {
		return nil, false
	}

	var users []*manifest.Document
	err := c.visitPodSources(ctx, object.Namespace, func(d *manifest.Document) {
		if template := templateOf(d); template != nil && needs(template, object) {
			users = append(users, d)
		}
	})

	switch {
	case err != nil:
		in.Note(fmt.Sprintf("cannot determine whether Pods need %s: %v", object, err))
	case users == nil:
		return nil, false
	case !isAccount:
		in.Note(fmt.Sprintf("the new Pods of %s may not start without %s", users[0].Object, object))
	default:
		for _, d := range users {
			found = append(found, rejection{inventory.ObjectOf(d), advise.Advice{
				Problem: "the API server rejects a Pod whose ServiceAccount " + object.Name + " is deleted",
				Fixes:   []fix.Fix{{Kind: fix.Correct, Actor: fix.User, Text: "first give the Pods another serviceAccountName"}},
			}})
		}
	}
	return found, true
}

// needs reports whether a template names a ServiceAccount, ConfigMap or Secret, and does not mark it as optional.
func needs(template *corev1.PodTemplateSpec, object *lineage.Object) (isNeeded bool) {
	add := func(kind, name string, optional *bool) {
		isNeeded = isNeeded || kind == object.Kind && name == object.Name && (optional == nil || !*optional)
	}
	const configMap, secret = "ConfigMap", "Secret"

	spec := &template.Spec
	add(source.ServiceAccount.Kind, accountOf(template), nil)
	for _, ref := range spec.ImagePullSecrets {
		add(secret, ref.Name, nil)
	}

	for _, container := range slices.Concat(spec.InitContainers, spec.Containers) {
		for _, from := range container.EnvFrom {
			if ref := from.ConfigMapRef; ref != nil {
				add(configMap, ref.Name, ref.Optional)
			}
			if ref := from.SecretRef; ref != nil {
				add(secret, ref.Name, ref.Optional)
			}
		}
		for _, variable := range container.Env {
			if from := variable.ValueFrom; from != nil && from.ConfigMapKeyRef != nil {
				add(configMap, from.ConfigMapKeyRef.Name, from.ConfigMapKeyRef.Optional)
			} else if from != nil && from.SecretKeyRef != nil {
				add(secret, from.SecretKeyRef.Name, from.SecretKeyRef.Optional)
			}
		}
	}

	for _, volume := range spec.Volumes {
		switch {
		case volume.ConfigMap != nil:
			add(configMap, volume.ConfigMap.Name, volume.ConfigMap.Optional)
		case volume.Secret != nil:
			add(secret, volume.Secret.SecretName, volume.Secret.Optional)
		case volume.CSI != nil && volume.CSI.NodePublishSecretRef != nil:
			add(secret, volume.CSI.NodePublishSecretRef.Name, nil)
		case volume.Projected != nil:
			for _, from := range volume.Projected.Sources {
				if ref := from.ConfigMap; ref != nil {
					add(configMap, ref.Name, ref.Optional)
				}
				if ref := from.Secret; ref != nil {
					add(secret, ref.Name, ref.Optional)
				}
			}
		}
	}
	return isNeeded
}
