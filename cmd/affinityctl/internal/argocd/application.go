package argocd

import (
	"cmp"
	"encoding/json"
	"os"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
)

// application holds the fields of an Application that determine its objects.
// Source: the API types of Argo CD.
type application struct {
	name string // without its namespace
	Spec struct {
		Project     string `json:"project"`
		Destination struct {
			Server    string `json:"server"`
			Name      string `json:"name"`
			Namespace string `json:"namespace"`
		} `json:"destination"`
		Source   *source  `json:"source"`
		Sources  []source `json:"sources"`
		Hydrator struct {
			DrySource *source `json:"drySource"`
		} `json:"sourceHydrator"`
		SyncPolicy struct {
			Options  []string `json:"syncOptions"`
			Metadata any      `json:"managedNamespaceMetadata"`
		} `json:"syncPolicy"`
	} `json:"spec"`
}

type source struct {
	RepoURL   string            `json:"repoURL"`
	Path      string            `json:"path"`
	Revision  string            `json:"targetRevision"`
	Chart     string            `json:"chart"`
	Ref       string            `json:"ref"`
	Helm      *helmOptions      `json:"helm"`
	Kustomize *kustomizeOptions `json:"kustomize"`
	Directory *directoryOptions `json:"directory"`
	Plugin    *struct{}         `json:"plugin"`
}

func readApplication(d *manifest.Document) (*application, error) {
	a := &application{name: d.Object.Name}
	if err := json.Unmarshal(d.JSON, a); err != nil {
		return nil, d.WrapError(err)
	}
	return a, nil
}

// key is the same for an Application that is read both as a file and as a part of its parent.
func (a *application) key() string {
	spec, _ := json.Marshal(a.Spec) // it was decoded from JSON
	return a.name + string(spec)
}

func (a *application) sources() []source {
	if one := cmp.Or(a.Spec.Hydrator.DrySource, a.Spec.Source); len(a.Spec.Sources) == 0 && one != nil {
		return []source{*one}
	}
	return a.Spec.Sources
}

// cluster identifies the destination cluster. It is "" for the one in which Argo CD runs.
func (a *application) cluster() string {
	name := cmp.Or(a.Spec.Destination.Server, a.Spec.Destination.Name)
	if slices.Contains([]string{"https://kubernetes.default.svc", "https://kubernetes.default.svc/", "in-cluster"}, name) {
		return ""
	}
	return name
}

// expand substitutes the variables of Argo CD's build environment that do not depend on the commit.
func (a *application) expand(s *source, text string) string {
	variables := map[string]string{
		"$": "$", "ARGOCD_APP_NAME": a.name, "ARGOCD_APP_NAMESPACE": a.Spec.Destination.Namespace, "ARGOCD_APP_PROJECT_NAME": a.Spec.Project,
		"ARGOCD_APP_SOURCE_REPO_URL": s.RepoURL, "ARGOCD_APP_SOURCE_PATH": s.Path, "ARGOCD_APP_SOURCE_TARGET_REVISION": s.Revision,
	}
	return os.Expand(text, func(name string) string { return variables[name] })
}
