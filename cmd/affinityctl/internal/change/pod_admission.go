package change

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/version"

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
	// Version returns the version of Kubernetes. It is called for each Pod Security check, so it should cache its result.
	Version func() (*version.Version, error)
}

// AdmissionResult says why the API server would create no Pod. It is zero if the Pods are known to be admitted.
type AdmissionResult struct {
	Rejection advise.Advice
	// Unread names the missing input if the result is unknown, and Err explains that.
	Unread string
	Err    error
}

// Check evaluates a Pod or a built-in workload in a namespace that has the given labels. stored is the current version
// of the workload, or nil.
func (c *AdmissionChecker) Check(ctx context.Context, stored, applied *manifest.Document, namespaceLabels map[string]string) AdmissionResult {
	template := templateOf(applied)
	if template == nil {
		return AdmissionResult{}
	}

	security := c.checkSecurity(ctx, stored, applied, template, securityLevelOf(namespaceLabels))
	account := accountOf(template)
	if security.Rejection.Problem != "" || account == defaultAccount {
		return security
	}

	exists, err := c.hasAccount(ctx, applied.Object.Namespace, account)
	switch old := templateOf(stored); {
	case err != nil && (old == nil || accountOf(old) != account):
		unread := "ServiceAccount " + account
		return AdmissionResult{Unread: unread, Err: fmt.Errorf("cannot determine whether %s of %s exists: %w", unread, applied.Object, err)}
	case err == nil && !exists:
		return AdmissionResult{Rejection: advise.Advice{
			Problem: "the API server rejects a Pod whose ServiceAccount " + account + " does not exist",
			Fixes:   []fix.Fix{{Kind: fix.Correct, Actor: fix.User, Text: "correct serviceAccountName, or create ServiceAccount " + account}},
		}}
	}
	return security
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
	var pod corev1.Pod
	if _, err := state.Decode(podJSON(d), &pod); err != nil {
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

// podJSON returns the JSON of a Pod, or of the Pod template of a built-in workload. It returns nil for nil, and for another kind.
func podJSON(d *manifest.Document) []byte {
	switch {
	case d == nil:
		return nil
	case d.Object.GroupKind == state.Pod:
		return d.JSON
	}

	found, hasTemplate, _ := workload.Find(d.Object.GroupKind, d.JSON)
	if !hasTemplate {
		return nil
	}
	return found.JSON
}
