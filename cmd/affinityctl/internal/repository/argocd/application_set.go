package argocd

import (
	"bytes"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	jsonpatch "github.com/evanphx/json-patch/v5"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	kjson "sigs.k8s.io/json"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/checkout"
)

// This file finds the Applications of an ApplicationSet ("set"). The check does not run generators, so the user
// supplies the output of "argocd appset generate" in one of two ways:
//   - Saved in the directory of --charts, by the command that NotGenerated suggests. ReadGenerated finds that file
//     by its name.
//   - Passed with -f. Such Applications need not name their set, so FindGenerated compares them with the template of
//     each set.

// NotGenerated returns the Omission for an ApplicationSet whose Applications are not in the input.
func (r *Renderer) NotGenerated(set *manifest.Document) error {
	saved := filepath.Join(r.Downloads(), savedName(set))

	// argocd needs a file with only the set. If there is none, the command writes one first.
	input := set.File
	prepare := ""
	if !isWholeFile(set) {
		input = saved + ".input"
		prepare = output.ShellWords("printf", "%s", string(set.JSON)) + " > " + output.ShellWords(input) + " && "
	}

	generate := output.ShellWords("argocd", "appset", "generate", "-o", "yaml", "--", input) + " > " + output.ShellWords(saved)
	return r.NeedsDownload(check.ToolNotRun, "generators are not run, and argocd needs a login to run them", prepare+generate)
}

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
	if len(text) == 0 { // argocd failed, and the shell's redirection left an empty file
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
// For example, if two sets have the same template and the user passes one file, only the first set counts as
// generated.
func FindGenerated(sets, applications []*manifest.Document) []string {
	fileOfSet := make([]string, len(sets))
	for _, d := range applications {
		best := bestMatches(sets, d)
		if slices.ContainsFunc(best, func(set int) bool { return fileOfSet[set] == d.File }) {
			continue // another Application of this file has already chosen the set
		}

		for _, set := range best {
			if fileOfSet[set] == "" {
				fileOfSet[set] = d.File
				break
			}
		}
	}
	return fileOfSet
}

// bestMatches returns the indexes of the sets that are most likely to have generated an Application.
func bestMatches(sets []*manifest.Document, application *manifest.Document) (best []int) {
	bestScore := 0
	for i, set := range sets {
		score := matchScore(set, application)
		switch {
		case score > bestScore:
			bestScore = score
			best = []int{i}
		case score == bestScore && score > 0:
			best = append(best, i)
		}
	}
	return best
}

// ownedScore is higher than the score of any template.
const ownedScore = 1 << 30

// templateAction matches from the first action of a template to its last.
var templateAction = regexp.MustCompile(`(?s)\{\{.*\}\}`)

// comparedFields are the fields of an Application that are compared with the template of a set.
var comparedFields = []string{
	"metadata.name", "spec.destination.namespace", "spec.source.repoURL", "spec.source.path", "spec.source.chart",
	"spec.sources.repoURL", "spec.sources.path", "spec.sources.chart",
}

// matchScore returns 0 if a set cannot have generated an Application. Otherwise the score grows with the
// length of the literal text in the template. For example, the name prod-web matches both {{cluster}}-web
// and {{name}}, and the former scores higher.
func matchScore(set, application *manifest.Document) int {
	// An owner reference is conclusive, so the template is not compared.
	if owners := application.Object.Owners; len(owners) > 0 {
		if slices.ContainsFunc(owners, func(o metav1.OwnerReference) bool { return o.Kind == set.Object.Kind && o.Name == set.Object.Name }) {
			return ownedScore
		}
		return 0
	}

	var object struct {
		Spec struct {
			Template map[string]any `json:"template"`
		} `json:"spec"`
	}
	if err := kjson.UnmarshalCaseSensitivePreserveInts(set.JSON, &object); err != nil {
		return 0
	}
	generated, err := application.Content()
	if err != nil {
		return 0
	}

	score := 1 // a template without any literal text still matches, and 0 means no match
	for _, path := range comparedFields {
		pattern := textAt(object.Spec.Template, path)
		value := textAt(generated, path)

		literals := templateAction.Split(pattern, 2) // the text before and after the actions, if there are any
		fitsLiterals := len(literals) == 2 && strings.HasPrefix(value, literals[0]) && strings.HasSuffix(value, literals[1])
		isInTemplate := pattern != ""
		if isInTemplate && value != pattern && !fitsLiterals {
			return 0
		}
		score += len(strings.Join(literals, ""))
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
