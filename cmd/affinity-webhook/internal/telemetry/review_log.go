package telemetry

import (
	"bytes"
	"context"
	"encoding/json"
	"sync/atomic"

	"github.com/go-logr/logr"
	"gopkg.in/natefinch/lumberjack.v2"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Limits of the review log. A review is dropped when the queue is full by count or by size.
const (
	maxQueuedRecordings = 1024
	maxQueuedBytes      = 32 << 20
	maxFileBytes        = 64 << 20 // a file is rotated and compressed at this size
	maxBackups          = 32
)

// ReviewLog writes recorded reviews to a file for affinityctl replay. It writes the policy before
// the first review and whenever it changes. Every replica has its own file.
type ReviewLog struct {
	out         *lumberjack.Logger
	policy      func() *policy.Snapshot
	basis       review.Basis // the server settings that a replay needs; prepareFile adds the policy to a copy
	log         logr.Logger
	queue       chan queuedRecording
	queuedBytes atomic.Int64
	lost        atomic.Int64 // recordings that were dropped, and that no queued line reports yet

	writtenPolicy *policy.Snapshot // the last policy written to the current file
	writtenBytes  int              // size of the current file
	mustRotate    bool             // the file ends in a partial line, or belongs to an earlier process
	buffer        bytes.Buffer     // the line being written
}

type queuedRecording struct {
	review.Line
	policy *policy.Snapshot
}

// NewReviewLog returns a ReviewLog that writes to file. policy returns the current policy, and basis
// holds the server settings that a replay needs.
func NewReviewLog(file string, policy func() *policy.Snapshot, basis review.Basis, log logr.Logger) *ReviewLog {
	// MaxSize is twice our own limit, so that lumberjack does not rotate first. prepareFile must do that,
	// because each file has to start with the policy.
	const maxSizeMiB = (2 * maxFileBytes) >> 20
	return &ReviewLog{
		out:    &lumberjack.Logger{Filename: file, MaxSize: maxSizeMiB, MaxBackups: maxBackups, Compress: true},
		policy: policy, basis: basis, log: log, queue: make(chan queuedRecording, maxQueuedRecordings), mustRotate: true,
	}
}

// Record queues a recording, or counts it as lost if the queue is full. It is called during a
// review, so it does not block and leaves the encoding to the writer goroutine.
func (r *ReviewLog) Record(recording *review.Recording) {
	// Take the count of earlier losses, to write it with this recording, and reserve the recording's bytes.
	// Both are given back below if the recording cannot be queued.
	lost := r.lost.Swap(0)
	queuedBefore := r.queuedBytes.Add(recording.Size) - recording.Size
	if queuedBefore < maxQueuedBytes {
		line := review.Line{Review: recording, Lost: int(lost)}
		select {
		case r.queue <- queuedRecording{Line: line, policy: r.policy()}:
			return
		default:
		}
	}

	// The queue is full. The next recording that fits reports the losses.
	r.queuedBytes.Add(-recording.Size)
	r.lost.Add(lost + 1)
}

// NeedLeaderElection returns false, because every replica records its own reviews.
func (r *ReviewLog) NeedLeaderElection() bool { return false }

// Start writes queued recordings until ctx ends, and then flushes the queue.
func (r *ReviewLog) Start(ctx context.Context) error {
	for {
		select {
		case next := <-r.queue:
			r.write(next)
		case <-ctx.Done():
			for len(r.queue) > 0 {
				r.write(<-r.queue)
			}
			return r.out.Close()
		}
	}
}

// write appends a recording, or counts it as lost if that fails.
func (r *ReviewLog) write(next queuedRecording) {
	defer r.queuedBytes.Add(-next.Review.Size)

	err := r.prepareFile(next.policy)
	if err == nil {
		err = r.writeLine(next.Line)
	}
	if err != nil {
		// Count this recording, and the earlier losses that its line would have reported.
		r.lost.Add(int64(next.Lost) + 1)
		r.log.Info("could not write a review to the review log", "file", r.out.Filename, "error", err.Error())
	}
}

// prepareFile rotates the file if that is due, and writes the policy unless the file already has it. Each file
// thus starts with the policy, so that it can be replayed alone.
func (r *ReviewLog) prepareFile(policies *policy.Snapshot) error {
	if r.mustRotate || r.writtenBytes > maxFileBytes {
		err := r.out.Rotate()
		r.writtenPolicy = nil
		r.writtenBytes = 0
		r.mustRotate = err != nil
		if err != nil {
			return err
		}
	}

	if r.writtenPolicy == policies {
		return nil
	}
	basis := r.basis
	basis.Policy = policies.Basis()
	if err := r.writeLine(review.Line{Basis: &basis}); err != nil {
		return err
	}
	r.writtenPolicy = policies
	return nil
}

func (r *ReviewLog) writeLine(line review.Line) error {
	r.buffer.Reset()
	if err := json.NewEncoder(&r.buffer).Encode(line); err != nil {
		return err
	}

	n, err := r.out.Write(r.buffer.Bytes())
	r.writtenBytes += n
	r.mustRotate = 0 < n && n < r.buffer.Len() // the file ends in a partial line
	return err
}
