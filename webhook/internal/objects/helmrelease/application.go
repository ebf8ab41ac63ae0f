package helmrelease

import (
	"context"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/cozystack/affinityclass/webhook/fix/classref"
	"github.com/cozystack/affinityclass/webhook/internal/patch"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// Application holds the fields that are validated of a platform application, which is any custom
// resource whose spec can name a class.
type Application struct {
	Kind     string           `json:"kind"`
	Metadata decoded.Metadata `json:"metadata"`
	Spec     struct {
		AffinityClass jsontext.Value `json:"affinityClass"`
	} `json:"spec"`
}

// ApplicationRequest is a create or update of an application. Old is nil for a create.
type ApplicationRequest struct {
	Namespace   string
	Object, Old *Application
	DryRun      bool
	// AdmitUnknown admits the application with a warning if the policy cannot be read. Set it only
	// if the application's HelmRelease is validated afterwards.
	AdmitUnknown bool
}

// Application validates the class that an application names. It applies the rules that the
// application's HelmRelease will meet later, so that the author sees the error at once. An update
// that keeps the class is not validated. A denial is confirmed with live reads.
func (r *Reviewer) Application(ctx context.Context, req *ApplicationRequest) verdict.Verdict {
	ref := classref.Read(classref.ApplicationField, req.Object.Spec.AffinityClass)
	v := verdict.Verdict{Kind: verdict.Allowed, Reason: verdict.ClassPermitted, Facts: verdict.Facts{
		Subject: verdict.Subject{Kind: req.Object.Kind, Namespace: req.Namespace, Name: req.Object.Metadata.Name}, DryRun: req.DryRun,
	}}

	if req.Old != nil && patch.SameJSON(req.Old.Spec.AffinityClass, req.Object.Spec.AffinityClass) {
		v.Reason = verdict.Unchanged
		return v
	}
	if ref.IsEmpty() {
		v.Kind = verdict.NotGoverned
		v.Reason = verdict.NoClass
		return v
	}

	denial := r.checkClassUsable(ctx, req.Namespace, &ref)
	if denial == nil {
		v.Facts.Classes = []string{ref.Class}
		return v
	}

	v = v.Deny(denial)
	if denial.Kind == verdict.Unknown && req.AdmitUnknown {
		return v.AdmitWithWarning("the class is validated again on the application's HelmRelease")
	}
	return v
}

// checkClassUsable returns a denial if the named class cannot be used in the namespace.
func (r *Reviewer) checkClassUsable(ctx context.Context, namespace string, ref *classref.Ref) *verdict.Denial {
	if ref.Malformed() {
		return classref.MalformedName(ref)
	}

	policies, err := r.Policies.Current(ctx, namespace)
	if err != nil {
		return verdict.PolicyUnread(err)
	}
	if classref.CheckNew(namespace, ref, policies) == nil {
		return nil
	}

	// A denial is never based on a cache, so check again with the live policy.
	policies, err = r.Policies.Live(ctx, namespace, []string{ref.Class})
	if err != nil {
		return verdict.PolicyUnread(err)
	}
	denial := classref.CheckNew(namespace, ref, policies)
	return classref.Suggest(ctx, r.Policies, namespace, denial) // nil if denial is nil
}
