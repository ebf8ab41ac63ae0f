package audit

import (
	"strings"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file holds helpers that count verdicts and identify the objects that they apply to.

// Object identifies an evaluated object.
type Object struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	Namespace  string `json:"namespace"`
	Name       string `json:"name"`
}

// ObjectOf returns the identity of a document's object.
func ObjectOf(document *manifest.Document) Object {
	object := document.Object
	return Object{document.APIVersion, object.Kind, object.Namespace, document.DisplayName()}
}

// Verdicts counts verdicts by kind.
type Verdicts struct {
	Allowed     int `json:"allowed"`
	Denied      int `json:"denied"`
	Warned      int `json:"warned"`
	NotGoverned int `json:"notGoverned"`
	Unknown     int `json:"unknown"`
}

// Count counts one verdict.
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

// ReleaseOf returns the verdict's release as namespace/name, or "" if it has none.
func ReleaseOf(v *review.Verdict) string { return releaseName(v.Facts.Release) }

// SourceOf says where the verdict's classes come from, apart from those of its release. It returns ""
// if there are no others.
func SourceOf(v *review.Verdict) string {
	var sources []string
	for _, class := range v.Facts.Classes {
		if source := v.Facts.Sources[class]; source != "" {
			sources = append(sources, source)
		}
	}
	return strings.Join(sources, ", ")
}

func releaseName(release *lineage.Object) string {
	if release != nil {
		return release.Namespace + "/" + release.Name
	}
	return ""
}

// ViolationsOf returns a copy of the verdict's violations. If template is not nil, their field paths
// are relative to the object that contains the template.
func ViolationsOf(template *review.Template, v *review.Verdict) []affinityclass.Violation {
	found := append([]affinityclass.Violation{}, v.Violations...)
	for i := range found {
		if template != nil {
			found[i].Field = template.Field(found[i].Field)
		}
	}
	return found
}
