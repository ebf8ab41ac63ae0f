package flux

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"
	kjson "sigs.k8s.io/json"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/checkout"
)

// This file reads Flux's sources, and finds their files.
// Source: the API types of source-controller and source-watcher.

// Lookup returns an object of the same cluster, or nil. For the kind ArtifactGenerator, the name is
// that of one of its artifacts.
type Lookup func(check.Key) *manifest.Document

// Index holds the objects that a Lookup finds.
type Index map[check.Key]*manifest.Document

// Add adds documents. A later one replaces an earlier one with the same key.
func (x Index) Add(documents []manifest.Document) {
	for i := range documents {
		for _, key := range KeysOf(&documents[i]) {
			x[key] = &documents[i]
		}
	}
}

// Find is a Lookup.
func (x Index) Find(key check.Key) *manifest.Document { return x[key] }

// LookupIn returns a Lookup that finds the last matching document.
func LookupIn(documents []manifest.Document) Lookup {
	x := Index{}
	x.Add(documents)
	return x.Find
}

// KeysOf returns the keys under which a Lookup finds an object. It is empty for the kinds that are never
// looked up.
func KeysOf(d *manifest.Document) (keys []check.Key) {
	if d.JSON == nil { // only its metadata was kept
		return nil
	}

	key := check.KeyOf(d.Object)
	holdsValues := key.Group == "" && (key.Kind == "ConfigMap" || key.Kind == "Secret")
	switch {
	case key.GroupKind == generatorKind:
		for _, name := range artifactNames(d) {
			key.Name = name
			keys = append(keys, key)
		}
	case check.IsFluxSource(key.GroupKind), holdsValues:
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

// ChartSpec is the spec of a HelmChart.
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
	// Unsupported names the fields that may change the artifact, but are not applied.
	Unsupported error      `json:"-"`
	Spec        SourceSpec `json:"spec"`
}

// SourceSpec holds the fields of all kinds of sources. It is also the chart template of a HelmRelease, from which Flux
// creates a HelmChart or an OCIRepository.
type SourceSpec struct {
	ChartSpec
	URL            string   `json:"url"`
	Insecure       bool     `json:"insecure"`
	Ignore         string   `json:"ignore"`
	SparseCheckout []string `json:"sparseCheckout"`
	LayerSelector  struct {
		MediaType string `json:"mediaType"`
	} `json:"layerSelector"`
	Ref struct {
		Branch string `json:"branch"`
		Tag    string `json:"tag"`
		SemVer string `json:"semver"`
		Name   string `json:"name"`
		Commit string `json:"commit"`
		Digest string `json:"digest"`
	} `json:"ref"`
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
	s.Unsupported = check.ValidateSource(d)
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

// findRoot returns the local directory that stands for the source's artifact. path must exist in that directory.
// file is the file of the object that refers to the source.
//
// A source that is not in the input is taken for the checked repository, because Flux's installer usually creates
// that one.
func (s *Source) findRoot(c *checkout.Checkout, lookup Lookup, path, file string) (string, error) {
	if strings.Contains(path+s.Spec.URL+s.Revision(), "${") {
		return "", &check.Omission{Cause: check.MissingVariable, Detail: "the path " + path + " or its source has a variable without a value", Fix: check.VariableFix}
	}

	// The checkout collects the URLs under which it is known, in order to recognize the other sources that refer to
	// it. Claim adds the URL of the bootstrap source, which is always the checked repository. Mention adds a URL
	// only if it is one of the checkout's Git remotes.
	repository := s.repository()
	isBootstrap := s.Name == bootstrapName
	if isBootstrap {
		c.Claim(repository)
	}
	c.Mention(repository, ".")

	if s.Kind == "GitRepository" {
		repository.OtherRevision = s.isOtherRevisionOfBootstrap(lookup)
		return c.FindRoot(repository, path)
	}
	// A source without a URL, such as a Bucket, cannot be matched with the checkout or with a download.
	if s.Found && !isBootstrap && repository.URL == "" {
		return "", check.Omit(check.RemoteSource, "%s %s is not fetched; pass its rendered objects with -f, and leave this file out with --exclude", s.Kind, s.Name)
	}

	// An artifact is often made from a subdirectory, so try each directory above the file, the outermost first.
	var roots []string
	for dir := filepath.Dir(file); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		roots = slices.Insert(roots, 0, dir)
	}
	return c.FindRoot(repository, path, roots...)
}

// isOtherRevisionOfBootstrap reports whether the source has the repository of the bootstrap source, but another
// revision. The working tree stands for the revision of the bootstrap source.
func (s *Source) isOtherRevisionOfBootstrap(lookup Lookup) bool {
	bootstrap, err := ReadSource(lookup, Reference{Kind: s.Kind, Name: bootstrapName}, bootstrapName)
	if err != nil || s.Name == bootstrapName || !s.repository().IsSame(bootstrap.repository()) {
		return false
	}
	bothAreKnown := s.Revision() != "" && bootstrap.Revision() != ""
	return bothAreKnown && s.Revision() != bootstrap.Revision()
}

func (s *Source) repository() checkout.Repository {
	revision := s.Revision()
	return checkout.Repository{URL: s.Spec.URL, Revision: revision, IsRange: revision != "" && revision == s.Spec.Ref.SemVer, Insecure: s.Spec.Insecure}
}
