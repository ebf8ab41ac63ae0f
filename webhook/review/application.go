package review

import (
	"context"

	"github.com/go-json-experiment/json/jsontext"
)

// This file validates the AffinityClass that a Cozystack application names.

// Application holds the fields that are validated of a platform application, which is any custom
// resource whose spec can name a class.
type Application struct {
	Kind     string   `json:"kind"`
	Metadata Metadata `json:"metadata"`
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

const applicationField = "spec.affinityClass"

// Application validates the class that an application names. It applies the rules that the
// application's HelmRelease will meet later, so that the author sees the error at once. An update
// that keeps the class is not validated. A denial is confirmed with live reads.
func (r *Reviewer) Application(ctx context.Context, req *ApplicationRequest) Verdict {
	ref := readClassName(applicationField, req.Object.Spec.AffinityClass)
	v := Verdict{Kind: Allowed, Reason: ClassPermitted, Facts: Facts{
		Subject: Subject{req.Object.Kind, req.Namespace, req.Object.Metadata.Name}, DryRun: req.DryRun,
	}}
	switch {
	case req.Old != nil && sameJSON(req.Old.Spec.AffinityClass, req.Object.Spec.AffinityClass):
		v.Reason = Unchanged
		return v
	case ref.class == "" && !ref.malformed():
		v.Kind, v.Reason = NotGoverned, NoClass
		return v
	}
	if d := r.checkClassUsable(ctx, req.Namespace, &ref); d != nil {
		if d.kind == Unknown && req.AdmitUnknown {
			return v.deny(d).admitWithWarning("the class is validated again on the application's HelmRelease")
		}
		return v.deny(d)
	}
	v.Facts.Classes = []string{ref.class}
	return v
}

// checkClassUsable returns a denial if the named class cannot be used in the namespace.
func (r *Reviewer) checkClassUsable(ctx context.Context, namespace string, ref *classRef) *denial {
	if ref.malformed() {
		return malformedRef(ref)
	}
	policies, err := r.policies.Current(ctx, namespace)
	if err != nil {
		return policyUnread(err)
	}
	if checkNewClass(namespace, ref, policies) == nil {
		return nil
	}
	if policies, err = r.policies.Live(ctx, namespace, []string{ref.class}); err != nil {
		return policyUnread(err)
	}
	return r.suggestClass(ctx, namespace, checkNewClass(namespace, ref, policies))
}
