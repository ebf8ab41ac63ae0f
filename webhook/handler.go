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
)

// endpoint decodes and answers one review.
type endpoint func(ctx context.Context, in *intake) (response, *failure)

// judging makes an endpoint of a judge of requests about objects of which T is
// the part judged. The judge's error says that this path does not judge such a
// request.
func judging[T any](judge func(context.Context, *request[T]) (response, error)) endpoint {
	return func(ctx context.Context, in *intake) (response, *failure) {
		req, err := decode[T](in.text.Bytes())
		if err != nil {
			return response{}, invalidRequest(req.UID, err)
		}
		if in.part, err = in.parts.enter(ctx, req.Namespace, &in.share); err != nil {
			return response{}, overloaded(req.UID, err)
		}
		req.size, req.body = in.share.held, in.text.Bytes()
		answer, err := judge(ctx, req)
		if err != nil {
			return response{}, invalidRequest(req.UID, err)
		}
		return answer, nil
	}
}

// handler is what every path has in common: bounds, and an answer whatever
// happens inside.
type handler struct {
	endpoint  endpoint
	onFailure failurePolicy
	config    *Config
	load      *Load
	intakes   *sync.Pool
}

func newHandler(config *Config, onFailure failurePolicy, endpoint endpoint) *handler {
	load := config.Load
	if load == nil {
		load = NewLoad(config.Limits)
	}
	return &handler{
		endpoint: endpoint, onFailure: onFailure, config: config, load: load,
		intakes: &sync.Pool{New: func() any { return &intake{share: share{budget: load.memory}, parts: load.parts} }},
	}
}

// ServeHTTP answers with a review wherever the request's uid can be told; with a
// plain HTTP error otherwise, which the API server treats as our failure.
func (h *handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !isJSON(r.Header.Get("Content-Type")) {
		h.config.Metrics.failed.WithLabelValues(failMalformed).Inc()
		http.Error(w, "send application/json", http.StatusUnsupportedMediaType)
		return
	}
	// Not the request's own end: at shutdown that comes at once, and the reviews
	// in flight are still to be answered.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), h.config.Limits.Deadline)
	defer cancel()
	in := h.intakes.Get().(*intake)
	defer in.end(h.intakes)
	answer, failed := h.evaluate(ctx, in, w, r)
	if failed != nil {
		answer = h.respondToFailure(failed, in.text.Bytes())
	}
	h.send(w, answer)
}

// evaluate reads a request and passes it to the endpoint. It turns a panic into a failure. It
// releases the request's slot before the response is written, because the client may read slowly.
func (h *handler) evaluate(ctx context.Context, in *intake, w http.ResponseWriter, r *http.Request) (_ response, failed *failure) {
	defer func() {
		if cause := recover(); cause != nil {
			h.config.Log.Error(nil, "panic in a review", "cause", cause, "stack", string(debug.Stack()))
			failed = &failure{why: failPanic, code: http.StatusInternalServerError, message: "the affinity webhook failed on this review"}
		}
	}()
	if err := h.read(ctx, in, w, r); err != nil {
		return response{}, readFailure(uidOf(in.text.Bytes()[:min(in.text.Len(), firstRead)]), err)
	}
	room()
	defer in.leave()
	return h.endpoint(ctx, in)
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
