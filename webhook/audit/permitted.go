package audit

import (
	"cmp"
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// asServer has reviews read no owner that the server may not.
func asServer(begin review.Begin, refusal func(schema.GroupKind) error) review.Begin {
	if refusal == nil {
		return begin
	}
	return func(namespace string) review.Reads {
		reads := begin(namespace)
		return permitted{reads, reads, refusal}
	}
}

// permitted are the reads of a review, but for the kinds that are refused.
type permitted struct {
	reads   review.Reads
	get     lineage.Getter
	refusal func(schema.GroupKind) error
}

func (p permitted) Live() lineage.Getter { return permitted{p.reads, p.reads.Live(), p.refusal} }

func (p permitted) Get(ctx context.Context, ref lineage.Ref) (*lineage.Object, error) {
	if err := p.refusal(ref.GroupKind); err != nil {
		return nil, serverRefusal{err}
	}
	return p.get.Get(ctx, ref)
}

// serverRefusal is an error that the server would get too.
type serverRefusal struct{ error }

func (e serverRefusal) Unwrap() error { return e.error }

// asSent is the request, unless it is about a template of such a kind: that walk would begin above
// the read that fails. Then it is about a Pod of it.
func (d *Evaluator) asSent(request *review.Request) *review.Request {
	if request.Template == nil || d.options.Refusal == nil || d.options.Refusal(request.Template.Owner.GroupKind) == nil {
		return request
	}
	of := request.Template.Owner
	sent := &review.Request{Namespace: request.Namespace, Pod: request.Pod, Mode: request.Mode, Now: request.Now, Creator: request.Creator}
	sent.Pod.Metadata.GenerateName = of.Name + "-"
	sent.Pod.Metadata.OwnerReferences = []metav1.OwnerReference{{ // of any version and uid: it is not read
		APIVersion: of.WithVersion("v1").GroupVersion().String(), Kind: of.Kind, Name: of.Name, UID: cmp.Or(of.UID, "new"), Controller: new(true),
	}}
	return sent
}
