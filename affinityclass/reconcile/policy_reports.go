package reconcile

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/go-logr/logr"
	"golang.org/x/time/rate"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policyreport"
)

// This file writes a PolicyReport to each namespace that is in audit, warn or deny mode.

// Reports maintains a PolicyReport in each governed namespace. No decision depends on the reports.
type Reports struct {
	// Audit calls its argument once per namespace, with the report and any error that made it
	// incomplete. The server uses ServerScanner.PolicyReports of package cmd/internal/scan.
	Audit  func(context.Context, func(*policyreport.Report, error)) error
	Reader client.Reader // must not be cached
	Every  time.Duration // the pause between audits
}

const (
	// auditRetryInterval is the delay before an audit that could not run is retried.
	auditRetryInterval = 5 * time.Second
	// reportListRetryInterval is the delay after the PolicyReports could not be listed, for example because
	// their CRD is missing.
	reportListRetryInterval = time.Minute
)

// Run audits and writes the reports periodically until ctx ends.
func (r *Reports) Run(ctx context.Context, writer client.Client, log logr.Logger) error {
	lastError := ""
	for {
		pause, err := r.sync(ctx, writer)
		// Log an error that repeats, such as a missing CRD, only once.
		isNewError := err != nil && err.Error() != lastError
		if isNewError && ctx.Err() == nil {
			log.Info("failed to sync PolicyReports; they may be incomplete or out of date", "error", err.Error())
		}
		lastError = fmt.Sprint(err) // "<nil>" after a success, so the next error is logged again

		select {
		case <-ctx.Done():
			return nil
		case <-time.After(pause):
		}
	}
}

// sync applies every report, overwriting changes by others, and deletes the reports of namespaces
// that are no longer governed. It returns the delay until the next sync.
func (r *Reports) sync(ctx context.Context, writer client.Client) (time.Duration, error) {
	existing := &metav1.PartialObjectMetadataList{}
	existing.SetGroupVersionKind(policyreport.GroupVersionKind)
	if err := r.Reader.List(ctx, existing, client.MatchingFields{"metadata.name": policyreport.Name}); err != nil {
		return min(r.Every, reportListRetryInterval), fmt.Errorf("list PolicyReports: %w", err)
	}

	// Carry on after a failure, and keep the first error.
	var firstErr error
	wanted := map[string]bool{}
	limiter := rate.NewLimiter(writesPerSecond, writesPerSecond)
	err := r.Audit(ctx, func(report *policyreport.Report, auditErr error) {
		wanted[report.Metadata.Namespace] = true
		waitErr := limiter.Wait(ctx)
		applyErr := applyReport(ctx, writer, report)
		firstErr = cmp.Or(firstErr, waitErr, applyErr, auditErr)
	})
	if err != nil {
		return min(r.Every, auditRetryInterval), err
	}

	for i := range existing.Items {
		old := &existing.Items[i]
		if !wanted[old.Namespace] {
			old.SetGroupVersionKind(policyreport.GroupVersionKind)
			deleteErr := writer.Delete(ctx, old)
			firstErr = cmp.Or(firstErr, client.IgnoreNotFound(deleteErr))
		}
	}
	return r.Every, firstErr
}

func applyReport(ctx context.Context, writer client.Client, report *policyreport.Report) error {
	object := &unstructured.Unstructured{}
	text, err := json.Marshal(report)
	if err == nil {
		err = object.UnmarshalJSON(text)
	}
	if err == nil {
		err = writer.Apply(ctx, client.ApplyConfigurationFromUnstructured(object), client.FieldOwner(policyreport.Name), client.ForceOwnership)
	}
	if err != nil && !isNamespaceGone(err) {
		return fmt.Errorf("write the PolicyReport of %s: %w", report.Metadata.Namespace, err)
	}
	return nil
}

// isNamespaceGone reports whether a write failed because its namespace is deleted or terminating.
func isNamespaceGone(err error) bool {
	deleted := apierrors.IsNotFound(err) && !meta.IsNoMatchError(err) // a NoMatch error means that the CRD is missing
	return deleted || apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause)
}
