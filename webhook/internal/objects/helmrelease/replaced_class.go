package helmrelease

import (
	"fmt"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/internal/message"
	"github.com/cozystack/affinityclass/webhook/internal/patch"
)

// MutationWarnings returns the warnings about the patch that CompleteRelease has returned for req. The validating
// webhook cannot give them, because it does not see what the patch has replaced.
func MutationWarnings(req *Request) []string {
	if req.mutationWarning == "" {
		return nil
	}
	return []string{req.mutationWarning}
}

// replacedClassWarning warns if a release has its class only in a derived field, and the patch replaces that class.
func (d *derivation) replacedClassWarning() string {
	req := d.req
	ref := req.classRef()
	if d.untouched || req.Object.remote() || !ref.IsEmpty() || d.derived.Awaited() {
		return ""
	}

	written, field := req.Object.derived().Class, "the label "+policy.ClassLabel
	if written == "" && !patch.SameJSON(req.Object.Spec.Values, d.delivered.Values) {
		values, _ := req.Object.readValues()
		written, field = classOfScheduling(values.Scheduling), "the value "+delivery.SchedulingKey
	}
	isFromServer := req.Old != nil && req.Old.derived().Source != "" && req.Old.derived().Class == written
	if written == "" || written == d.derived.Class || isFromServer {
		return ""
	}

	gets := "no class"
	if d.derived.Class != "" {
		gets = fmt.Sprintf("class %q", d.derived.Class)
	}
	written = message.Quoted(written)
	advice := fmt.Sprintf("set the annotation %s=%s", policy.ClassAnnotation, written)
	if d.derived.Source == policy.Parent {
		advice = "name the class on its parent release"
	}
	text := fmt.Sprintf("HelmRelease %s/%s: it gets %s instead of %q, because the server overwrites %s; %s",
		req.Namespace, req.Object.Metadata.Name, gets, written, field, advice)
	return message.Clip(message.Printable(text))
}
