package reconcile

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/go-logr/logr"
	"golang.org/x/time/rate"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// This file stores the records of where Pods were scheduled in ConfigMaps, and deletes expired
// records. Placements.Bound adds a record to p.pending each time that a Pod is bound to a node.

const (
	maxRecordsPerConfigMap = 500     // a ConfigMap holds 1 MiB
	maxStoredRecords       = 100_000 // in total; the oldest are deleted first
	finalFlushTimeout      = 5 * time.Second
)

// Run enables recording, and periodically stores new records and deletes expired ones. When ctx
// ends, it stores the remaining records and returns.
func (p *Placements) Run(ctx context.Context, writer client.Client, log logr.Logger) error {
	p.setWorkTime(newWorkTimeLimiter()) // enable recording: Bound needs a time budget

	write := time.NewTicker(p.Every)
	defer write.Stop()
	expire := time.NewTicker(min(p.Keep, time.Hour))
	defer expire.Stop()

	for {
		var err error
		select {
		case <-ctx.Done():
			p.setWorkTime(nil) // stop recording
			flushCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), finalFlushTimeout)
			defer cancel()
			return p.flush(flushCtx, writer)
		case <-write.C:
			err = p.flush(ctx, writer)
		case <-expire.C:
			err = p.deleteExpired(ctx, writer)
		}
		if err != nil && ctx.Err() == nil {
			log.Info("failed to store or expire placement records; will retry", "error", err.Error())
		}
	}
}

// newWorkTimeLimiter returns a token bucket of microseconds that allows a fifth of one goroutine's
// time.
func newWorkTimeLimiter() *rate.Limiter { return rate.NewLimiter(workMicrosPerSecond, workMicrosBurst) }

func (p *Placements) setWorkTime(limiter *rate.Limiter) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.workTime = limiter
}

// flush stores the pending records in immutable ConfigMaps. Records that cannot be stored stay
// pending. Each ConfigMap also reports how many Pods were lost, which means that Bound could not record them.
func (p *Placements) flush(ctx context.Context, writer client.Client) error {
	for {
		p.mu.Lock()
		batch := p.pending[:min(len(p.pending), maxRecordsPerConfigMap)]
		lost := p.lost
		p.mu.Unlock()
		if len(batch) == 0 && lost == 0 {
			return nil
		}

		if err := writer.Create(ctx, p.newConfigMap(batch, lost)); err != nil {
			return fmt.Errorf("store %d placement records: %w", len(batch), err)
		}

		// Keep what Bound added during the write.
		p.mu.Lock()
		p.pending = slices.Clone(p.pending[len(batch):])
		p.lost -= lost
		p.mu.Unlock()
	}
}

func (p *Placements) newConfigMap(lines []string, lost int) *corev1.ConfigMap {
	return &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: p.Namespace, GenerateName: "placements-",
			Labels: map[string]string{placement.RecordsLabel: "true"},
			Annotations: map[string]string{
				placement.RecordsAnnotation: strconv.Itoa(len(lines)), placement.LostAnnotation: strconv.Itoa(lost),
			},
		},
		Immutable: new(true),
		Data:      map[string]string{placement.RecordsKey: strings.Join(lines, "\n")},
	}
}

// deleteExpired deletes the ConfigMaps that are older than Keep or exceed maxStoredRecords.
func (p *Placements) deleteExpired(ctx context.Context, writer client.Client) error {
	list := &metav1.PartialObjectMetadataList{}
	list.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("ConfigMapList"))
	if err := p.Reader.List(ctx, list, client.InNamespace(p.Namespace), client.MatchingLabels{placement.RecordsLabel: "true"}); err != nil {
		return fmt.Errorf("list placement records: %w", err)
	}

	// Count the records from the newest ConfigMap to the oldest.
	slices.SortFunc(list.Items, func(a, b metav1.PartialObjectMetadata) int {
		return b.CreationTimestamp.Compare(a.CreationTimestamp.Time)
	})
	total := 0
	for i := range list.Items {
		item := &list.Items[i]
		count, _ := strconv.Atoi(item.Annotations[placement.RecordsAnnotation]) // 0 for a ConfigMap that someone else wrote
		total += count
		if total <= maxStoredRecords && time.Since(item.CreationTimestamp.Time) < p.Keep {
			continue
		}

		expired := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: item.Namespace, Name: item.Name}}
		if err := writer.Delete(ctx, expired); client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("delete placement records: %w", err)
		}
	}
	return nil
}
