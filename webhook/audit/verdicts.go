package audit

import (
	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Object names what was judged.
type Object struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	Namespace  string `json:"namespace"`
	Name       string `json:"name"`
}

// ObjectOf names the object of a document.
func ObjectOf(document *manifest.Document) Object {
	object := document.Object
	return Object{document.APIVersion, object.Kind, object.Namespace, object.Name}
}

// Verdicts counts the verdicts.
type Verdicts struct {
	Allowed     int `json:"allowed"`
	Denied      int `json:"denied"`
	Warned      int `json:"warned"`
	NotGoverned int `json:"notGoverned"`
	Unknown     int `json:"unknown"`
}

// Count adds one.
func (s *Verdicts) Count(kind review.Kind) {
	switch kind {
	case review.Allowed:
		s.Allowed++
	case review.Denied:
		s.Denied++
	case review.Warned:
		s.Warned++
	case review.NotGoverned:
		s.NotGoverned++
	case review.Unknown:
		s.Unknown++
	}
}

// ReleaseOf is namespace and name of the release that a verdict rests on; empty for none.
func ReleaseOf(v *review.Verdict) string { return nameOf(v.Facts.Release) }

func nameOf(release *lineage.Object) string {
	if release != nil {
		return release.Namespace + "/" + release.Name
	}
	return ""
}

// ViolationsOf are those of a verdict, each at its place in the object that has the template,
// if it is on one.
func ViolationsOf(template *review.Template, v *review.Verdict) []affinityclass.Violation {
	found := append([]affinityclass.Violation{}, v.Violations...)
	for i := range found {
		if template != nil {
			found[i].Field = template.Field(found[i].Field)
		}
	}
	return found
}
