package flux

import (
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gobwas/glob"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/sets"
	kjson "sigs.k8s.io/json"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/checkout"
)

// A Flux ArtifactGenerator copies files from sources into new artifacts, which other objects refer to as
// ExternalArtifacts. The check copies nothing. Instead, followGenerator maps a path of the generated artifact to the
// path in the source. That works if the generator copies from one source, and all files keep their positions
// relative to each other. For example, after a copy of @repo/apps/** to @artifact/, the path web is apps/web of repo.

const externalArtifact = "ExternalArtifact"

var generatorKind = schema.GroupKind{Group: check.FluxGeneratorGroup, Kind: "ArtifactGenerator"}

// generator holds the fields of an ArtifactGenerator.
type generator struct {
	Spec struct {
		Sources []struct {
			Reference
			Alias string `json:"alias"`
		} `json:"sources"`
		Artifacts []struct {
			Name string          `json:"name"`
			Copy []copyOperation `json:"copy"`
		} `json:"artifacts"`
	} `json:"spec"`
}

// copyOperation copies files from a source into an artifact.
type copyOperation struct {
	From     string   `json:"from"` // such as @repo/apps/web/**
	To       string   `json:"to"`   // such as @artifact/web/
	Exclude  []string `json:"exclude"`
	Strategy string   `json:"strategy"`
}

func readGenerator(d *manifest.Document) (g generator) {
	_ = kjson.UnmarshalCaseSensitivePreserveInts(d.JSON, &g) // an invalid generator makes no artifacts
	return g
}

// anyArtifact is the name under which a Lookup finds a generator with unsupported fields. Such a field may change
// the names of the artifacts, so the generator may make any artifact of its namespace.
const anyArtifact = "*"

// artifactNames returns the names under which a Lookup finds a generator.
func artifactNames(d *manifest.Document) (names []string) {
	for _, artifact := range readGenerator(d).Spec.Artifacts {
		names = append(names, artifact.Name)
	}
	if check.ValidateSource(d) != nil {
		names = append(names, anyArtifact)
	}
	return names
}

// Generator returns the ArtifactGenerator that makes or may make the source, or nil.
func (s *Source) Generator(lookup Lookup) *manifest.Document {
	if s.Kind != externalArtifact {
		return nil
	}
	for _, name := range []string{s.Name, anyArtifact} {
		if d := lookup(check.Key{GroupKind: generatorKind, Namespace: s.Namespace, Name: name}); d != nil {
			return d
		}
	}
	return nil
}

// followGenerator replaces the artifact's source by the one from which a generator copies it, and returns
// the path that wanted has there.
func (a *Artifact) followGenerator(lookup Lookup, wanted string) (string, error) {
	d := a.source.Generator(lookup)
	if d == nil {
		return "", check.Omit(check.MissingObject, "no ArtifactGenerator in the input makes ExternalArtifact %s/%s; "+
			"add the generator, or pass the rendered objects with -f and leave this file out with --exclude", a.source.Namespace, a.source.Name)
	}
	if err := check.ValidateSource(d); err != nil {
		return "", err
	}

	spec := readGenerator(d).Spec
	for _, artifact := range spec.Artifacts {
		if artifact.Name == a.source.Name {
			a.copies = artifact.Copy
		}
	}

	// Find the source that has the alias. A chain of generators is not followed.
	alias, original, isMapped := findOriginal(a.copies, wanted)
	for _, origin := range spec.Sources {
		isGeneratedToo := origin.Kind == externalArtifact
		if isMapped && alias == "@"+origin.Alias && !isGeneratedToo {
			var err error
			a.source, err = ReadSource(lookup, origin.Reference, a.source.Namespace)
			return original, err
		}
	}
	return "", check.Omit(check.UnsupportedField, "ArtifactGenerator %s rearranges, merges or combines the files of path %s, which is not supported; "+
		"pass the rendered objects with -f, and leave this file out with --exclude", d.Object.Name, wanted)
}

// findOriginal returns the alias of the source and the path from which a path of the artifact is copied. It
// returns false unless all operations are parts of one move, and that move includes the path.
func findOriginal(copies []copyOperation, wanted string) (alias, original string, found bool) {
	moves := sets.New[move]()
	for _, operation := range copies {
		moves.Insert(operation.move())
	}
	if len(moves) != 1 {
		return "", "", false
	}
	only, _ := moves.PopAny() // if it is the zero move, its empty alias matches no source

	relative, err := filepath.Rel(only.to, path.Join(".", wanted))
	if err != nil || !filepath.IsLocal(relative) {
		return "", "", false
	}
	return only.alias, filepath.Join(only.from, relative), true
}

// move says that a directory of a source becomes a directory of the artifact.
type move struct{ alias, from, to string }

// origin returns the alias of the source, with its @, and the file or directory that is copied.
func (o *copyOperation) origin() (alias, from string) {
	alias, from, _ = strings.Cut(strings.TrimSuffix(o.From, "/**"), "/")
	return alias, path.Join(".", from)
}

// move returns the outermost move that the operation is a part of. It is zero if the operation selects
// files by a pattern or changes their content.
//
// For example, copying @repo/apps/web/** to @artifact/web/ is a part of moving apps to the root of the
// artifact, and so is copying @repo/apps/db/** to @artifact/db/.
func (o *copyOperation) move() move {
	alias, from := o.origin()
	changesContent := o.Strategy != "" && o.Strategy != "Overwrite"
	if strings.ContainsAny(from, "*?[{") || changesContent {
		return move{}
	}

	_, to, _ := strings.Cut(o.To, "/")
	to = path.Join(".", to)
	if strings.HasSuffix(o.To, "/") && !strings.HasSuffix(o.From, "/**") { // as with cp -r
		to = path.Join(to, path.Base(from))
	}

	// Remove the trailing elements that both paths share.
	for from != "." && path.Base(from) == path.Base(to) {
		from, to = path.Dir(from), path.Dir(to)
	}
	return move{alias, from, to}
}

// covers reports whether a file of the source is below the path that the operation copies.
func (o *copyOperation) covers(file string) bool {
	_, from := o.origin()
	return checkout.IsWithin(from, file)
}

func (o *copyOperation) excludes(file string) bool {
	return slices.ContainsFunc(o.Exclude, func(pattern string) bool {
		compiled, err := glob.Compile(pattern, '/')
		return err == nil && (compiled.Match(file) || compiled.Match(path.Base(file)))
	})
}
