package review

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// AffinityClass is the object of a ClassRequest.
type AffinityClass = v1alpha1.AffinityClass

// ClassRequest is a change of an AffinityClass: Object alone is a creation, Old
// alone a deletion.
type ClassRequest struct {
	Object, Old *AffinityClass
	DryRun      bool
}

// Referrers tells who uses a class, read live. It names up to limit of them,
// such as "HelmRelease shop/web", sorted, and counts them all.
type Referrers interface {
	Referrers(ctx context.Context, class string, limit int) (names []string, total int, err error)
}

// Class judges a change of an AffinityClass. What rules it has of its own the API
// server has held it to before it asks anybody, by the CustomResourceDefinition. A
// deletion is denied while the class is in use: a courtesy before the finalizer,
// which alone withstands races.
func (r *Reviewer) Class(ctx context.Context, req *ClassRequest) Verdict {
	if req.Object != nil {
		v := req.verdict(Allowed, ClassWellFormed)
		v.Warnings = r.onNoNode(req.Object)
		return v
	}
	return r.deletion(ctx, req)
}

func (req *ClassRequest) verdict(kind Kind, reason Reason) Verdict {
	class := req.Object
	if class == nil {
		class = req.Old
	}
	return Verdict{Kind: kind, Reason: reason, Facts: Facts{
		Subject: Subject{Kind: "AffinityClass", Name: class.Name}, DryRun: req.DryRun,
	}}
}

func (r *Reviewer) deletion(ctx context.Context, req *ClassRequest) Verdict {
	v := req.verdict(Allowed, ClassUnused)
	names, total, err := r.options.Referrers.Referrers(ctx, req.Old.Name, maxNamed)
	switch {
	case err != nil:
		return v.deny(&denial{kind: Unknown, reason: ClassUnreadable, code: http.StatusServiceUnavailable, err: err,
			what: "who uses it could not be read now", todo: "try again"})
	case total == 0:
		return v
	}
	d := &denial{kind: Denied, reason: ClassInUse, code: http.StatusConflict,
		what: "it is in use by " + bounded.JoinTruncated(names, maxNamed, total), todo: "have them name another class first"}
	for _, name := range names {
		d.causes = append(d.causes, metav1.StatusCause{Type: CauseReferrer, Message: name})
	}
	return v.deny(d)
}

// onNoNode warns of a class that no node belongs to now: its Pods will wait. Nothing is said
// where no node is known.
func (r *Reviewer) onNoNode(object *AffinityClass) []string {
	class, err := affinityclass.Compile(object)
	if err != nil || r.options.Nodes == nil {
		return nil
	}
	nodes := r.options.Nodes()
	if len(nodes) == 0 || slices.ContainsFunc(nodes, class.Has) {
		return nil
	}
	return []string{clip(fmt.Sprintf("AffinityClass %s: none of the %d nodes belongs to it, so its Pods will wait; mind the labels: %s",
		object.Name, len(nodes), object.Spec.Text()))}
}
