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

// This file validates writes and deletions of AffinityClasses.

// AffinityClass is the object of a ClassRequest.
type AffinityClass = v1alpha1.AffinityClass

// ClassRequest is a change to an AffinityClass. Old is nil for a create, and Object is nil for a
// delete.
type ClassRequest struct {
	Object, Old *AffinityClass
	DryRun      bool
}

// Referrers lists the objects that use a class, with live reads. It returns up to limit sorted
// names, such as "HelmRelease shop/web", and the total count.
type Referrers interface {
	Referrers(ctx context.Context, class string, limit int) (names []string, total int, err error)
}

// Class validates a change to an AffinityClass. The API server has already checked the object
// against its CRD. Deleting a class that is in use is denied. That check only gives an early error:
// the finalizer is what protects against races.
func (r *Reviewer) Class(ctx context.Context, req *ClassRequest) Verdict {
	if req.Object != nil {
		v := req.verdict(Allowed, ClassWellFormed)
		v.Warnings = r.warnIfNoNodes(req.Object)
		return v
	}
	return r.classDeletion(ctx, req)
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

func (r *Reviewer) classDeletion(ctx context.Context, req *ClassRequest) Verdict {
	v := req.verdict(Allowed, ClassUnused)
	names, total, err := r.options.Referrers.Referrers(ctx, req.Old.Name, maxNamed)
	switch {
	case err != nil:
		return v.deny(&denial{kind: Unknown, reason: ClassUnreadable, code: http.StatusServiceUnavailable, err: err,
			problem: "could not list the objects that use it", fixes: retry()})
	case total == 0:
		return v
	}
	d := &denial{kind: Denied, reason: ClassInUse, code: http.StatusConflict,
		problem: "it is in use by " + bounded.JoinTruncated(names, maxNamed, total), fixes: byUser("change them to another class first")}
	for _, name := range names {
		d.causes = append(d.causes, metav1.StatusCause{Type: CauseReferrer, Message: name})
	}
	return v.deny(d)
}

// warnIfNoNodes warns about a class that matches no node, because its Pods would stay Pending. It
// returns nothing if no nodes are known.
func (r *Reviewer) warnIfNoNodes(object *AffinityClass) []string {
	class, err := affinityclass.Compile(object)
	if err != nil || r.options.Nodes == nil {
		return nil
	}
	nodes := r.options.Nodes()
	if len(nodes) == 0 || slices.ContainsFunc(nodes, class.Has) {
		return nil
	}
	return []string{clip(fmt.Sprintf("AffinityClass %s: it matches none of the %d nodes, so its Pods will stay Pending; check its selector: %s",
		object.Name, len(nodes), object.Spec.Text()))}
}
