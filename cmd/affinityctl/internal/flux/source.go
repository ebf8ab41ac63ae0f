package flux

import (
	"cmp"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"
	kjson "sigs.k8s.io/json"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/checkout"
)

// This file reads Flux's sources, and finds their files.
// Source: the API types of source-controller and source-watcher.

// Lookup returns an object of the same cluster, or nil. For the kind ArtifactGenerator, the name is
// that of one of its artifacts.
type Lookup func(check.Key) *manifest.Document

// LookupIn returns a Lookup that finds the last matching document.
func LookupIn(documents []manifest.Document) Lookup {
	return func(key check.Key) *manifest.Document {
		for i := range slices.Backward(documents) {
			if documents[i].Object.GroupKind == key.GroupKind && slices.Contains(KeysOf(&documents[i]), key) {
				return &documents[i]
			}
		}
		return nil
	}
}

// KeysOf returns the keys under which a Lookup finds an object. It is empty for the kinds that are never
// looked up.
func KeysOf(d *manifest.Document) (keys []check.Key) {
	switch key := check.KeyOf(d.Object); {
	case d.JSON == nil:
	case key.GroupKind == generatorKind:
		for _, artifact := range readGenerator(d).Spec.Artifacts {
			key.Name = artifact.Name
			keys = append(keys, key)
		}
	case check.IsFluxSource(key.GroupKind), key.Group == "" && (key.Kind == "ConfigMap" || key.Kind == "Secret"):
		keys = append(keys, key)
	}
	return keys
}

// Reference is a sourceRef or a chartRef.
type Reference struct {
	Kind      string `json:"kind"`
	Name      string `json:"name"`
	Namespace string `json:"namespace"`
}

// ChartSpec is the spec of a HelmChart, and the chart template of a HelmRelease.
type ChartSpec struct {
	Chart              string    `json:"chart"`
	Version            string    `json:"version"` // a range
	SourceRef          Reference `json:"sourceRef"`
	ValuesFiles        []string  `json:"valuesFiles"`
	IgnoreMissingFiles bool      `json:"ignoreMissingValuesFiles"`
}

// Source is a repository or a HelmChart. Its spec is empty if the object is not in the input.
type Source struct {
	Reference `json:"-"`
	Found     bool `json:"-"`
	Spec      struct {
		ChartSpec
		URL string `json:"url"`
		Ref struct {
			Branch string `json:"branch"`
			Tag    string `json:"tag"`
			SemVer string `json:"semver"`
			Name   string `json:"name"`
			Commit string `json:"commit"`
			Digest string `json:"digest"`
		} `json:"ref"`
	} `json:"spec"`
}

// ReadSource returns the source that an object in a namespace refers to.
func ReadSource(lookup Lookup, ref Reference, namespace string) (*Source, error) {
	ref.Namespace = cmp.Or(ref.Namespace, namespace)
	s := &Source{Reference: ref}
	d := lookup(check.Key{GroupKind: schema.GroupKind{Group: check.FluxSourceGroup, Kind: ref.Kind}, Namespace: ref.Namespace, Name: ref.Name})
	if d == nil {
		return s, nil
	}
	s.Found = true
	if err := kjson.UnmarshalCaseSensitivePreserveInts(d.JSON, s); err != nil {
		return nil, check.Omit(check.InvalidInput, "%v", d.WrapError(err))
	}
	return s, nil
}

// Revision returns the field of spec.ref that takes precedence, or "".
func (s *Source) Revision() string {
	ref := s.Spec.Ref
	name := strings.TrimPrefix(strings.TrimPrefix(ref.Name, "refs/tags/"), "refs/heads/")
	return cmp.Or(ref.Commit, ref.Digest, name, ref.SemVer, ref.Tag, ref.Branch)
}

// bootstrapName is the name that Flux gives the source from which it manages a cluster.
const bootstrapName = "flux-system"

// FindRoot returns the directory that stands for the source's artifact, in which a path exists. file is
// the file of the object that refers to the source. A source that is not in the input is taken for the
// checked repository, because Flux's installer usually creates that one.
func (s *Source) FindRoot(c *checkout.Checkout, lookup Lookup, path, file string) (string, error) {
	if strings.Contains(path+s.Spec.URL+s.Revision(), "${") {
		return "", &check.Omission{Cause: check.MissingVariable, Detail: "the path " + path + " or its source has a variable without a value", Fix: check.VariableFix}
	}
	if s.Kind == "ExternalArtifact" {
		origin, err := s.generatedFrom(lookup, path)
		if err != nil {
			return "", err
		}
		s = origin
	}
	repository := checkout.Repository{URL: s.Spec.URL, Revision: s.Revision()}
	isBootstrap := s.Name == bootstrapName
	if isBootstrap {
		c.Claim(repository)
	}
	c.Mention(repository, ".")
	if s.Kind == "GitRepository" {
		return c.FindRoot(repository, path)
	}
	if s.Found && !isBootstrap && repository.URL == "" {
		return "", check.Omit(check.RemoteSource, "%s %s is not fetched; pass its rendered objects with -f, and leave this file out with --exclude", s.Kind, s.Name)
	}
	var roots []string // an artifact is often made from a subdirectory
	for dir := filepath.Dir(file); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		roots = slices.Insert(roots, 0, dir)
	}
	return c.FindRoot(repository, path, roots...)
}

var generatorKind = schema.GroupKind{Group: check.FluxGeneratorGroup, Kind: "ArtifactGenerator"}

type generator struct {
	Spec struct {
		Sources []struct {
			Reference
			Alias string `json:"alias"`
		} `json:"sources"`
		Artifacts []struct {
			Name string           `json:"name"`
			Copy []map[string]any `json:"copy"`
		} `json:"artifacts"`
	} `json:"spec"`
}

func readGenerator(d *manifest.Document) (g generator) {
	_ = kjson.UnmarshalCaseSensitivePreserveInts(d.JSON, &g) // an invalid generator makes no artifacts
	return g
}

// generatedFrom returns the source whose files an ExternalArtifact has at the same paths. It returns s
// if no ArtifactGenerator in the input makes the artifact.
func (s *Source) generatedFrom(lookup Lookup, wanted string) (*Source, error) {
	d := lookup(check.Key{GroupKind: generatorKind, Namespace: s.Namespace, Name: s.Name})
	if d == nil {
		return s, nil
	}
	g, aliases := readGenerator(d), map[string]bool{}
	for _, artifact := range g.Spec.Artifacts {
		if artifact.Name == s.Name {
			for _, operation := range artifact.Copy {
				aliases[copiedInPlace(operation)] = true
			}
		}
	}
	for _, origin := range g.Spec.Sources {
		if len(aliases) == 1 && aliases["@"+origin.Alias] {
			return ReadSource(lookup, origin.Reference, s.Namespace)
		}
	}
	return nil, check.Omit(check.UnsupportedField, "ArtifactGenerator %s moves, merges or combines the files of path %s, which is not supported; "+
		"pass the rendered objects with -f, and leave this file out with --exclude", d.Object.Name, wanted)
}

// copiedInPlace returns the alias of the source, with its @, if a copy operation keeps the paths and the
// content of its files. Otherwise it returns "".
func copiedInPlace(operation map[string]any) string {
	from, _ := operation["from"].(string)
	to, _ := operation["to"].(string)
	alias, from, _ := strings.Cut(strings.TrimSuffix(from, "**"), "/")
	_, to, _ = strings.Cut(to, "/")
	overwrites := operation["strategy"] == nil || operation["strategy"] == "Overwrite"
	if path.Clean(from) != path.Clean(to) || !overwrites {
		return ""
	}
	return alias
}
