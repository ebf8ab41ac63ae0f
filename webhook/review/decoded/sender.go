package decoded

import "context"

// Sender identifies who writes a workload. It is passed in the context, because the signature of
// review.Reviewer.MutateTemplate is released.
type Sender struct {
	User         Creator
	FieldManager string
}

type senderKey struct{}

// WithSender returns a context for the review of a request from that sender.
func WithSender(ctx context.Context, sender Sender) context.Context {
	return context.WithValue(ctx, senderKey{}, sender)
}

// SenderOf returns the sender of the request, which is zero if it is not known.
func SenderOf(ctx context.Context) Sender {
	sender, _ := ctx.Value(senderKey{}).(Sender)
	return sender
}
