package argocd

import (
	"bytes"
	"cmp"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	jsonpatch "github.com/evanphx/json-patch/v5"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	kjson "sigs.k8s.io/json"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/checkout"
)

// This file recognizes the Applications that argocd appset generate has made from an ApplicationSet.
// Those in --charts are found by the name of their file. Others need not name their set, so they are
// compared with its template.

// NotGenerated returns the Omission for an ApplicationSet whose Applications are not in the input.
func (r *Renderer) NotGenerated(set *manifest.Document) error {
	saved := filepath.Join(r.Downloads(), savedName(set))
	input, prepare := set.File, ""
	if !isWholeFile(set) {
		input = saved + ".input"
		prepare = check.Command("printf", "%s", urlPassword.ReplaceAllString(string(set.JSON), "://")) + " > " + check.Command(input) + " && "
	}
	generate := check.Command("argocd", "appset", "generate", "-o", "yaml", "--", input) + " > " + check.Command(saved)
	return r.NeedsDownload(check.ToolNotRun, "generators are not run, and argocd needs a login to run them", prepare+generate)
}

var urlPassword = regexp.MustCompile(`://[^/"\s:@]*:[^/"\s@]*@`)

// savedName returns the name of the file in --charts for the Applications of a set as it is now.
func savedName(set *manifest.Document) string {
	return checkout.DownloadName("appset+"+set.Object.Name, string(set.JSON)) + ".yaml"
}

// isWholeFile reports whether an object's file holds just that object, as it is deployed.
func isWholeFile(d *manifest.Document) bool {
	if !checkout.IsRegular(d.File) {
		return false
	}
	stored, err := files.Source{}.Read([]string{d.File})
	return err == nil && len(stored) == 1 && jsonpatch.Equal(stored[0].JSON, d.JSON)
}

// ReadGenerated returns the Applications that the command of NotGenerated has saved, if it has run.
func (r *Renderer) ReadGenerated(set *manifest.Document) (applications []manifest.Document, found bool, err error) {
	file := r.FindDownload(savedName(set))
	if file == "" {
		return nil, false, nil
	}
	text, err := r.ReadFile(file)
	if err != nil {
		return nil, true, err
	}
	if len(text) == 0 { // the command failed
		return nil, false, nil
	}
	r.SavedOutput.Insert(file)
	if string(bytes.TrimSpace(text)) == "[]" { // the set generates nothing
		return nil, true, nil
	}
	applications, err = manifest.Read(file, bytes.NewReader(text), manifest.DefaultNamespace(set.Object.Namespace))
	return applications, true, err
}

// FindGenerated returns, for each set, the file with its Applications, or "". applications are those in
// the files that the user named. Each belongs to the sets that it matches best. If several sets match
// equally well, each needs a file of its own.
func FindGenerated(sets, applications []*manifest.Document) []string {
	found := make([]string, len(sets))
	for _, d := range applications {
		scores := make([]int, len(sets))
		for i, set := range sets {
			scores[i] = matchScore(set, d)
		}
		best, chosen := slices.Max(append(scores, 0)), -1
		for i := range sets {
			if best == 0 || scores[i] != best {
				continue
			}
			if found[i] == d.File {
				chosen = i
				break
			}
			if found[i] == "" && chosen < 0 {
				chosen = i
			}
		}
		if chosen >= 0 {
			found[chosen] = d.File
		}
	}
	return found
}

// ownedScore is higher than the score of any template.
const ownedScore = 1 << 30

var templateAction = regexp.MustCompile(`(?s)\{\{.*\}\}`)

// matchScore returns 0 if a set cannot have generated an Application. Otherwise the score grows with the
// length of the literal text in the template.
func matchScore(set, d *manifest.Document) int {
	if slices.ContainsFunc(d.Object.Owners, func(o metav1.OwnerReference) bool { return o.Kind == set.Object.Kind && o.Name == set.Object.Name }) {
		return ownedScore
	}
	var object struct {
		Spec struct {
			Template map[string]any `json:"template"`
		} `json:"spec"`
	}
	generated, err := d.Content()
	if cmp.Or(err, kjson.UnmarshalCaseSensitivePreserveInts(set.JSON, &object)) != nil || len(d.Object.Owners) > 0 {
		return 0
	}
	score := 1
	for _, path := range []string{
		"metadata.name", "spec.destination.namespace", "spec.source.repoURL", "spec.source.path", "spec.source.chart",
		"spec.sources.repoURL", "spec.sources.path", "spec.sources.chart",
	} {
		pattern, value := textAt(object.Spec.Template, path), textAt(generated, path)
		literal := templateAction.Split(pattern, 2)
		matches := value == pattern || len(literal) == 2 && strings.HasPrefix(value, literal[0]) && strings.HasSuffix(value, literal[1])
		if pattern != "" && !matches {
			return 0
		}
		score += len(strings.Join(literal, ""))
	}
	return score
}

// textAt returns the string at a path, or "". In a list it follows the first element.
func textAt(value any, path string) string {
	for name := range strings.SplitSeq(path, ".") {
		if list, ok := value.([]any); ok && len(list) > 0 {
			value = list[0]
		}
		fields, _ := value.(map[string]any)
		value = fields[name]
	}
	text, _ := value.(string)
	return text
}
