package webhook

import (
	"context"
	"errors"
	"io"
	"mime"
	"net/http"
	"runtime"
	"runtime/debug"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// endpoint decodes and answers one review.
type endpoint func(ctx context.Context, in *intake) response

// judging makes an endpoint of a judge of requests about objects of which T is
// the part judged. The judge's error says that this path does not judge such a
// request.
func judging[T any](config *Config, judge func(context.Context, *request[T]) (response, error)) endpoint {
	return func(ctx context.Context, in *intake) response {
		req, err := decode[T](in.text.Bytes())
		if err != nil {
			return malformed(config, req.UID, err)
		}
		if in.part, err = in.parts.enter(ctx, req.Namespace, &in.share); err != nil {
			return overloaded(config, req.UID, err.Error())
		}
		req.size = in.share.held
		answer, err := judge(ctx, req)
		if err != nil {
			return malformed(config, req.UID, err)
		}
		return answer
	}
}

// malformed refuses what cannot be read, and what is not read for its size.
func malformed(config *Config, uid types.UID, err error) response {
	why, code, reason := failMalformed, int32(http.StatusBadRequest), metav1.StatusReasonBadRequest
	var many *bounded.TooMany
	if errors.As(err, &many) {
		why, code, reason = failTooLarge, http.StatusRequestEntityTooLarge, metav1.StatusReasonRequestEntityTooLarge
	}
	config.Metrics.failed.WithLabelValues(why).Inc()
	message := bounded.Shorten(err.Error(), longestError)
	config.Log.Info("review refused", "uid", uid, "error", message)
	return refuse(uid, code, reason, message)
}

// overloaded answers a review for which there is no room now.
func overloaded(config *Config, uid types.UID, message string) response {
	config.Metrics.failed.WithLabelValues(failOverload).Inc()
	return refuse(uid, http.StatusServiceUnavailable, metav1.StatusReasonServiceUnavailable, "the affinity webhook has "+message+"; try again")
}

// handler is what every path has in common: bounds, and an answer whatever
// happens inside.
type handler struct {
	endpoint endpoint
	config   *Config
	load     *Load
	intakes  *sync.Pool
}

func newHandler(config *Config, endpoint endpoint) *handler {
	load := config.Load
	if load == nil {
		load = NewLoad(config.Limits)
	}
	return &handler{
		endpoint: endpoint, config: config, load: load,
		intakes: &sync.Pool{New: func() any { return &intake{share: share{budget: load.memory}, parts: load.parts} }},
	}
}

// ServeHTTP answers with a review wherever the request's uid can be told; with a
// plain HTTP error otherwise, which the API server treats as our failure.
func (h *handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	defer h.recover(w)
	if !isJSON(r.Header.Get("Content-Type")) {
		h.fail(w, failMalformed, http.StatusUnsupportedMediaType, "send application/json")
		return
	}
	// Not the request's own end: at shutdown that comes at once, and the reviews
	// in flight are still to be answered.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), h.config.Limits.Deadline)
	defer cancel()
	in := h.intakes.Get().(*intake)
	defer in.end(h.intakes)
	if err := h.read(ctx, in, w, r); err != nil {
		h.send(w, h.unreadable(uidOf(in.text.Bytes()[:min(in.text.Len(), firstRead)]), err))
		return
	}
	room()
	h.send(w, h.answer(ctx, in))
}

// room has the stack grow at once to what a review takes. Over HTTP/2 each request has a
// goroutine of its own, whose stack would else be copied at each doubling. It is called once
// the review is there: of who sends none, no more is kept than of any idle stream.
//
//go:noinline
func room() {
	var stack [8 << 10]byte
	runtime.KeepAlive(&stack)
}

const inJSON = "application/json"

func isJSON(contentType string) bool {
	if contentType == inJSON {
		return true
	}
	media, _, err := mime.ParseMediaType(contentType)
	return err == nil && media == inJSON
}

// read takes the body, within its bound and within the review's deadline, and memory
// for it and for what will be made of it. Of a sender that stalls nothing is held but
// what it sent, and no longer than that.
func (h *handler) read(ctx context.Context, in *intake, w http.ResponseWriter, r *http.Request) error {
	stop, err := h.end(ctx, w, r)
	if err != nil {
		return err
	}
	defer stop()
	if r.ContentLength > h.config.Limits.Body {
		_, _ = in.text.ReadFrom(io.LimitReader(r.Body, firstRead)) // for its uid
		return &http.MaxBytesError{Limit: h.config.Limits.Body}
	}
	return in.fill(ctx, http.MaxBytesReader(w, r.Body, h.config.Limits.Body), max(0, r.ContentLength))
}

// end has the body end with the review, unless it is stopped before. Over HTTP/2 a deadline
// is a message to the connection's own goroutine, which the review would wait behind; to
// close the body is none.
func (h *handler) end(ctx context.Context, w http.ResponseWriter, r *http.Request) (stop func() bool, err error) {
	if r.ProtoMajor == 2 {
		return context.AfterFunc(ctx, func() { _ = r.Body.Close() }), nil
	}
	err = http.NewResponseController(w).SetReadDeadline(time.Now().Add(h.config.Limits.Deadline))
	if errors.Is(err, http.ErrNotSupported) {
		err = nil
	}
	return func() bool { return true }, err
}

func (h *handler) unreadable(uid types.UID, err error) response {
	if errors.Is(err, errOverload) {
		return overloaded(h.config, uid, errNoPlace.Error())
	}
	var tooLarge *http.MaxBytesError
	if errors.As(err, &tooLarge) {
		h.config.Metrics.failed.WithLabelValues(failTooLarge).Inc()
		return refuse(uid, http.StatusRequestEntityTooLarge, metav1.StatusReasonRequestEntityTooLarge, "the review is larger than the server's bound")
	}
	h.config.Metrics.failed.WithLabelValues(failMalformed).Inc()
	return refuse("", http.StatusBadRequest, metav1.StatusReasonBadRequest, "the review could not be read") // no fault of the object
}

// answer holds no place beyond the judging: who asked may be slow to take the answer.
func (h *handler) answer(ctx context.Context, in *intake) response {
	defer in.leave()
	return h.endpoint(ctx, in)
}

// send writes an answer; one without a uid is no review, and becomes an HTTP error.
func (h *handler) send(w http.ResponseWriter, r response) {
	if r.UID == "" {
		http.Error(w, r.Status.Message, int(r.Status.Code))
		return
	}
	if err := write(w, r); err != nil {
		h.config.Log.Error(err, "answer not written", "uid", r.UID)
	}
}

func (h *handler) fail(w http.ResponseWriter, why string, code int, message string) {
	h.config.Metrics.failed.WithLabelValues(why).Inc()
	http.Error(w, message, code)
}

// recover keeps the server alive through a panic in one review, and admits
// nothing by it.
func (h *handler) recover(w http.ResponseWriter) {
	cause := recover()
	if cause == nil {
		return
	}
	h.config.Log.Error(nil, "panic in a review", "cause", cause, "stack", string(debug.Stack()))
	h.fail(w, failPanic, http.StatusInternalServerError, "the affinity webhook failed on this review")
}
