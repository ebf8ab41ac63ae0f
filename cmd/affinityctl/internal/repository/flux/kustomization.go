// Package flux builds a Flux Kustomization as kustomize-controller does, from local files only.
//
// It uses Flux's generator to compute the kustomization, which it passes to kustomize in memory.
//
// What cannot be determined from local files is Unknown:
//
//   - An ExternalArtifact whose ArtifactGenerator is not in the input.
//   - Everything that uses a source with include or recurseSubmodules, because those add files that the checkout may
//     lack.
//   - An object with a variable that has no value or is encrypted with SOPS, if the variable is in a scheduling
//     field, or if a chart compares its value or does not print it. Variables come from --classes, or else from the
//     same cluster.
//   - A release with an encrypted source of values. An optional source that is absent gets only a note.
package flux

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	fluxkustomize "github.com/fluxcd/pkg/kustomize"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	kjson "sigs.k8s.io/json"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/checkout"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/kustomize"
	"github.com/cozystack/affinityclass/lineage"
)

// Kustomization is a Flux Kustomization. Flux's generator reads the fields that are not here.
type Kustomization struct {
	document *manifest.Document
	Spec     struct {
		Path           string          `json:"path"`
		SourceRef      Reference       `json:"sourceRef"`
		KubeConfig     json.RawMessage `json:"kubeConfig"`
		CommonMetadata Metadata        `json:"commonMetadata"`
		PostBuild      *postBuild      `json:"postBuild"`
	} `json:"spec"`
}

// Object is an object that a Kustomization deploys.
type Object struct {
	manifest.Document
	Variables []string // the variables in it that have no value, and were left as ${NAME}
	Err       error    // why it cannot be evaluated
}

// Read decodes a Flux Kustomization.
func Read(d *manifest.Document) (*Kustomization, error) {
	k := &Kustomization{document: d}
	if err := kjson.UnmarshalCaseSensitivePreserveInts(d.JSON, k); err != nil {
		return nil, check.Omit(check.InvalidInput, "%v", d.WrapError(err))
	}
	return k, nil
}

// Open finds spec.path in the artifact of the Kustomization's source.
func (k *Kustomization) Open(c *checkout.Checkout, lookup Lookup) (*Artifact, error) {
	source, err := ReadSource(lookup, k.Spec.SourceRef, k.document.Object.Namespace)
	if err != nil {
		return nil, err
	}
	artifact, err := source.Open(c, lookup, k.Spec.Path, k.document.File)
	if err != nil {
		return nil, err
	}
	return artifact, c.Confine(artifact.Dir)
}

// Build returns the objects that the Kustomization deploys, and the ConfigMaps and Secrets of substituteFrom that are
// not in the input. Objects without a namespace get the given one. Build may return some objects together with an
// error.
func (k *Kustomization) Build(c *checkout.Checkout, lookup Lookup, namespace string) (objects []Object, missing []string, err error) {
	artifact, err := k.Open(c, lookup)
	if err != nil {
		return nil, nil, err
	}
	c.UseSource(artifact.Dir)

	// leaveOutIgnored also records the ignored files in the checkout as not deployed.
	generated, err := k.generate(c, artifact.Dir, artifact.leaveOutIgnored())
	if err != nil {
		return nil, nil, err
	}

	// The build reads the working tree, so it can succeed with a file that Flux would not have.
	documents, filesRead, buildErr := c.BuildAndList(artifact.Dir, namespace, kustomize.Options{Generated: generated})
	if at := slices.IndexFunc(filesRead, artifact.Lacks); at >= 0 {
		name, _ := artifact.nameOf(filesRead[at])
		buildErr = errors.Join(buildErr, fmt.Errorf("the build needs %s, which %s %s leaves out of its artifact", name, k.Spec.SourceRef.Kind, k.Spec.SourceRef.Name))
	}

	// Apply spec.postBuild and spec.commonMetadata.
	variables := k.Spec.PostBuild.load(lookup, k.document.Object.Namespace)
	for i := range documents {
		object := variables.substitute(&documents[i], namespace)
		labelled, err := k.Spec.CommonMetadata.AddTo(&object.Document)
		if err != nil {
			return nil, nil, err
		}
		object.Document = *labelled
		if !isNeverApplied(object.Object) {
			objects = append(objects, object)
		}
	}
	missing = slices.Concat(variables.missing, variables.absent) // the required sources, and the optional ones
	return objects, missing, errors.Join(buildErr, artifact.Unsupported)
}

// isNeverApplied reports whether an object has a label or annotation that tells Flux to skip it. It returns false
// for policy objects, Flux sources and Kustomizations even then. Other objects depend on those, and someone has
// usually applied them by hand.
func isNeverApplied(object *lineage.Object) bool {
	if kind := object.GroupKind; check.IsPolicy(kind) || check.IsFluxSource(kind) || kind == check.FluxKustomization {
		return false
	}

	has := func(key, value string) bool {
		return strings.EqualFold(object.Annotations[key], value) || strings.EqualFold(object.Labels[key], value)
	}
	return has("kustomize.toolkit.fluxcd.io/ssa", "Ignore") || has("kustomize.toolkit.fluxcd.io/reconcile", "disabled")
}

// generate returns the kustomization that Flux would write to the directory. It uses Generator.GenerateManifest
// of github.com/fluxcd/pkg/kustomize v1.39. ignore holds the patterns of the files that it must not list.
func (k *Kustomization) generate(c *checkout.Checkout, dir, ignore string) ([]byte, error) {
	content, err := k.document.Content()
	if err != nil {
		return nil, err
	}
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		return nil, errors.Join(err, fmt.Errorf("spec.path: %s is not a directory", dir))
	}

	// The generator extends the directory's kustomization. Without one, it lists all manifests below the directory.
	object := unstructured.Unstructured{Object: content}
	var generator *fluxkustomize.Generator
	if file := kustomize.FindFile(dir); file != "" {
		generator = fluxkustomize.NewGenerator("", object)
		err = c.Confine(file)
	} else {
		generator = fluxkustomize.NewGeneratorWithIgnore("", ignore, object)
		err = c.ConfineTree(dir)
	}
	if err != nil {
		return nil, err
	}

	generated, _, _, err := generator.GenerateManifest(kustomize.Resolve(dir))
	if err != nil {
		return nil, fmt.Errorf("build %s: %w", dir, err)
	}
	return generated, nil
}

// Metadata is the commonMetadata of a Kustomization or a HelmRelease.
type Metadata struct {
	Labels      map[string]string `json:"labels"`
	Annotations map[string]string `json:"annotations"`
}

// AddTo returns a copy of the object with the labels and annotations, which replace those it has.
func (m Metadata) AddTo(document *manifest.Document) (*manifest.Document, error) {
	if len(m.Labels)+len(m.Annotations) == 0 {
		return document, nil
	}

	// Decode only as far as the metadata, so that the other fields keep their text.
	var fields, metadata map[string]json.RawMessage
	if err := json.Unmarshal(document.JSON, &fields); err != nil {
		return nil, err
	}
	if text := fields["metadata"]; text != nil {
		if err := json.Unmarshal(text, &metadata); err != nil {
			return nil, err
		}
	}
	if metadata == nil {
		metadata = map[string]json.RawMessage{}
	}

	// merge writes one field of the metadata, and returns its new value.
	merge := func(field string, own, added map[string]string) map[string]string {
		if len(added) == 0 {
			return own
		}
		all := labels.Merge(own, added)
		metadata[field], _ = json.Marshal(all) // a map of strings cannot fail
		return all
	}
	object := *document.Object
	object.Labels = merge("labels", object.Labels, m.Labels)
	object.Annotations = merge("annotations", object.Annotations, m.Annotations)

	fields["metadata"], _ = json.Marshal(metadata) // it was decoded from JSON
	text, err := json.Marshal(fields)
	changed := *document
	changed.JSON = text
	changed.Object = &object
	return &changed, err
}
