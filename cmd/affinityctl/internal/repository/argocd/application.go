package argocd

import (
	"cmp"
	"encoding/json"
	"os"
	"slices"
	"strings"

	kjson "sigs.k8s.io/json"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/checkout"
)

// application holds the fields of an Application that determine its objects.
// Source: the API types of Argo CD.
type application struct {
	name, namespace string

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
			Options []string `json:"syncOptions"`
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

	fields map[string]any // all fields, for merging override files
}

// UnmarshalJSON decodes a source. The presence of a block such as helm or kustomize selects the tool that renders
// the source. Like Argo CD, it drops a block that sets nothing, so that "helm: {}" does not select Helm.
func (s *source) UnmarshalJSON(text []byte) error {
	var fields map[string]any
	if err := json.Unmarshal(text, &fields); err != nil {
		return err
	}
	for _, tool := range []string{"directory", "helm", "kustomize"} {
		if options, ok := fields[tool].(map[string]any); ok && !selectsTool(options) {
			delete(fields, tool)
		}
	}

	// Decode the remaining fields into the struct.
	pruned, _ := json.Marshal(fields) // cannot fail, because they were decoded from JSON
	type plain source                 // lacks this method, which would otherwise call itself
	*s = source{fields: fields}
	return kjson.UnmarshalCaseSensitivePreserveInts(pruned, (*plain)(s))
}

// modifiers are the options that do not select a tool: Argo CD treats a block that sets only these as empty.
var modifiers = []string{"commonAnnotationsEnvsubst", "forceCommonAnnotations", "forceCommonLabels", "labelIncludeTemplates", "labelWithoutSelector"}

// selectsTool reports whether the options of a tool set anything other than modifiers.
func selectsTool(options map[string]any) bool {
	for name, value := range options {
		// directory.jsonnet is a nested block, which counts only if it sets something itself.
		if jsonnet, ok := value.(map[string]any); ok && name == "jsonnet" && !selectsTool(jsonnet) {
			continue
		}
		if !check.IsEmpty(value) && !slices.Contains(modifiers, name) {
			return true
		}
	}
	return false
}

// checkOneTool returns an error if the source has options for several tools, which Argo CD rejects.
func (s *source) checkOneTool() error {
	tools := slices.DeleteFunc([]string{"directory", "helm", "kustomize", "plugin"}, func(tool string) bool { return s.fields[tool] == nil })
	if len(tools) > 1 {
		return check.Omit(check.InvalidInput, "a source has options for %s, so Argo CD rejects it; keep those of one tool", strings.Join(tools, " and "))
	}
	return nil
}

func (s *source) repository() checkout.Repository {
	return checkout.Repository{URL: s.RepoURL, Revision: s.Revision}
}

func readApplication(d *manifest.Document) (*application, error) {
	a := &application{name: d.Object.Name, namespace: d.Object.Namespace}
	if err := kjson.UnmarshalCaseSensitivePreserveInts(d.JSON, a); err != nil {
		return nil, d.WrapError(err)
	}
	return a, nil
}

// sources returns spec.sources or, if that is empty, the single source: spec.sourceHydrator.drySource or spec.source.
func (a *application) sources() []source {
	single := cmp.Or(a.Spec.Hydrator.DrySource, a.Spec.Source)
	if len(a.Spec.Sources) == 0 && single != nil {
		return []source{*single}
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

// anyCommit stands for the commit, which the working tree does not have yet.
const anyCommit = "abcdef0123456789abcdef0123456789abcdef01"

// expand substitutes the variables of Argo CD's build environment.
func (a *application) expand(s *source, text string) string {
	commit := anyCommit
	isChartVersion := s.Chart != "" && s.Revision != ""
	if isChartVersion || checkout.IsCommit(s.Revision) {
		commit = s.Revision
	}

	variables := map[string]string{
		"$":                                 "$", // $$ is an escaped $
		"ARGOCD_APP_NAME":                   a.name,
		"ARGOCD_APP_NAMESPACE":              a.Spec.Destination.Namespace,
		"ARGOCD_APP_PROJECT_NAME":           a.Spec.Project,
		"ARGOCD_APP_SOURCE_REPO_URL":        s.RepoURL,
		"ARGOCD_APP_SOURCE_PATH":            s.Path,
		"ARGOCD_APP_SOURCE_TARGET_REVISION": s.Revision,
		"ARGOCD_APP_REVISION":               commit,
		"ARGOCD_APP_REVISION_SHORT":         commit[:min(len(commit), 7)],
		"ARGOCD_APP_REVISION_SHORT_8":       commit[:min(len(commit), 8)],
	}
	return os.Expand(text, func(name string) string { return variables[name] })
}
