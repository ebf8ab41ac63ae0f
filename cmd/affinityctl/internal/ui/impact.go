package ui

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
)

// impactReport is what the page reads of affinityctl impact.
type impactReport struct {
	Summary struct{ Judged, Worse, Other, Unknown int }
	Changes []change
	Notes   []string
}

type change struct {
	Release       string
	Object        object
	Path, Creator string
	Unless        []string
	Before, After stand
}

type stand struct {
	Verdict, Reason, Class, Message string
	Outside                         bool
}

// State is the verdict as people say it.
func (s *stand) State() chip { return verdict(s.Verdict, s.Message != "" || s.Reason == "Exempt") }

type impactView struct {
	impactReport
	pages
	Asked, Gone  bool
	Manifest, Of string
	What, To     string
}

// manifestOf writes down a change that is told by a few words.
func manifestOf(what, of, to string) (string, error) {
	object := map[string]any{"apiVersion": "v1", "kind": "Node", "metadata": map[string]any{"name": of}}
	pairs := map[string]any{}
	for pair := range strings.SplitSeq(to, ",") {
		key, value, is := strings.Cut(strings.TrimSpace(pair), "=")
		if gone, ends := strings.CutSuffix(key, "-"); ends && !is {
			pairs[gone] = nil
		} else if key != "" {
			pairs[key] = value
		}
	}
	switch what {
	case "mode":
		object["kind"] = "Namespace"
		object["metadata"] = map[string]any{"name": of, "labels": map[string]any{"affinity.cozystack.io/enforce": to}}
	case "class":
		object["apiVersion"], object["kind"], object["spec"] = "cozystack.io/v1alpha1", "AffinityClass", map[string]any{"nodeSelector": pairs}
	case "label":
		object["metadata"] = map[string]any{"name": of, "labels": pairs}
	default:
		return "", &fault{http.StatusBadRequest, "What is to change is one of mode, class and label, or a manifest."}
	}
	text, err := json.MarshalIndent(object, "", "  ")
	return string(text), err
}

func askImpact(r *http.Request, q question) (question, error) {
	manifest, of := r.FormValue("manifest"), strings.TrimSpace(r.FormValue("of"))
	if strings.TrimSpace(manifest) == "" && of != "" {
		var err error
		if manifest, err = manifestOf(r.FormValue("what"), of, strings.TrimSpace(r.FormValue("to"))); err != nil {
			return q, err
		}
	}
	if strings.TrimSpace(manifest) == "" {
		return question{}, nil
	}
	q.stdin = manifest
	if r.FormValue("delete") != "" {
		q.verb = append(slices.Clone(q.verb), "--delete")
	}
	return q, nil
}

func fillImpact(l *look, q question) (any, error) {
	v := &impactView{Asked: len(q.verb) > 0, Manifest: l.manifest(), Gone: l.FormValue("delete") != "",
		What: l.FormValue("what"), Of: l.FormValue("of"), To: l.FormValue("to")}
	if !v.Asked {
		return v, nil
	}
	var err error
	if v.impactReport, err = read[impactReport](l, q); err != nil {
		return nil, err
	}
	v.Changes, v.pages = paged(l, v.Changes)
	return v, nil
}
