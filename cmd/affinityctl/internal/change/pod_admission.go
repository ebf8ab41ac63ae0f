package change

import (
	"cmp"
	"context"
	"errors"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// AdmissionChecker predicts whether the admission plugins PodSecurity and ServiceAccount reject the Pods of the
// workloads in one change. The API server accepts such a workload, and rejects its Pods only after the controller may
// have deleted the old ones.
//
// Package podmodel has the other default plugins. These two need the whole Pod template, of which a scan keeps only the
// fields that affect scheduling.
type AdmissionChecker struct {
	// Accounts has the stored ServiceAccounts. If it is a snapshot without any, they count as not read.
	Accounts inventory.Objects
	// ListPods is called only for a stored template that violates Pod Security.
	ListPods source.WorkloadLister
	// Applied has the objects of the change, which may create ServiceAccounts.
	Applied []manifest.Document
}

// AdmissionResult says why the API server would create no Pod. It is zero if the Pods are known to be admitted.
type AdmissionResult struct {
	Rejection advise.Advice
	// UnreadAccount is a newly named ServiceAccount that may not exist, and Err says why it was not read.
	UnreadAccount string
	Err           error
}

// Check evaluates a Pod or a built-in workload in a namespace that has the given labels. stored is the current version
// of the workload, or nil.
func (c *AdmissionChecker) Check(ctx context.Context, stored, applied *manifest.Document, namespaceLabels map[string]string) AdmissionResult {
	template := templateOf(applied)
	if template == nil {
		return AdmissionResult{}
	}

	if rejection := c.checkSecurity(ctx, stored, template, securityLevelOf(namespaceLabels)); rejection.Problem != "" {
		return AdmissionResult{Rejection: rejection}
	}

	account := accountOf(template)
	if account == defaultAccount {
		return AdmissionResult{}
	}

	exists, err := c.hasAccount(ctx, applied.Object.Namespace, account)
	switch old := templateOf(stored); {
	case err != nil && (old == nil || accountOf(old) != account):
		return AdmissionResult{UnreadAccount: account, Err: err}
	case err == nil && !exists:
		return AdmissionResult{Rejection: advise.Advice{
			Problem: "the API server rejects a Pod whose ServiceAccount " + account + " does not exist",
			Fixes:   []fix.Fix{{Kind: fix.Correct, Actor: fix.User, Text: "correct serviceAccountName, or create ServiceAccount " + account}},
		}}
	}
	return AdmissionResult{}
}

// hasAccount reports whether a ServiceAccount exists after the change.
func (c *AdmissionChecker) hasAccount(ctx context.Context, namespace, name string) (bool, error) {
	for i := range c.Applied {
		if o := c.Applied[i].Object; o.GroupKind == source.ServiceAccount && o.Namespace == namespace && o.Name == name {
			return true, nil
		}
	}

	if files, isSnapshot := c.Accounts.(inventory.FileObjects); isSnapshot && len(files[source.ServiceAccount]) == 0 {
		return false, errors.New("the snapshot has no ServiceAccounts; add serviceaccounts to it")
	}
	account, err := c.Accounts.Get(ctx, source.ServiceAccount, namespace, name)
	return account != nil, err
}

// defaultAccount is the ServiceAccount that a controller keeps in every namespace.
const defaultAccount = "default"

// accountOf returns the name of the ServiceAccount of a template.
func accountOf(template *corev1.PodTemplateSpec) string {
	return cmp.Or(template.Spec.ServiceAccountName, template.Spec.DeprecatedServiceAccount, defaultAccount)
}

// templateOf returns the Pod template of a built-in workload, or the metadata and spec of a Pod. It returns nil for nil,
// for another kind, and for an invalid object, which the scan and the preview report.
func templateOf(d *manifest.Document) *corev1.PodTemplateSpec {
	if d == nil {
		return nil
	}

	text := d.JSON
	if kind := d.Object.GroupKind; kind != state.Pod {
		found, hasTemplate, _ := workload.Find(kind, d.JSON)
		if !hasTemplate {
			return nil
		}
		text = found.JSON
	}

	var pod corev1.Pod
	if _, err := state.Decode(text, &pod); err != nil {
		return nil
	}
	pod.Namespace = d.Object.Namespace

	// The API server turns a volume without a source into an emptyDir.
	for i := range pod.Spec.Volumes {
		if volume := &pod.Spec.Volumes[i]; volume.VolumeSource == (corev1.VolumeSource{}) {
			volume.EmptyDir = &corev1.EmptyDirVolumeSource{}
		}
	}
	return &corev1.PodTemplateSpec{ObjectMeta: pod.ObjectMeta, Spec: pod.Spec}
}
