package check

import (
	"encoding/json"
	"regexp"
	"slices"
	"sync"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
)

// This file lists the APIs that a chart finds in .Capabilities.APIVersions.

var stableVersion = regexp.MustCompile(`^v\d+$`)

// BuiltInAPIs returns the stable APIs of Kubernetes, as GROUP/VERSION and as GROUP/VERSION/KIND. Alpha and
// beta versions are off by default, or have been removed. The caller must not change the list.
var BuiltInAPIs = sync.OnceValue(func() []string {
	apis := sets.New[string]()

	// The argument of builtInKinds affects only the order. client-go's scheme lacks the two other kinds.
	kinds := append(builtInKinds(""), DefinitionKind.WithVersion("v1"), apiServiceKind.WithVersion("v1"))
	for _, kind := range kinds {
		if stableVersion.MatchString(kind.Version) {
			apis.Insert(apiNames(kind)...)
		}
	}
	return sets.List(apis)
})

func apiNames(kind schema.GroupVersionKind) []string {
	version := kind.GroupVersion().String()
	return []string{version, version + "/" + kind.Kind}
}

// CustomAPIs collects the APIs of the CustomResourceDefinitions in the input. The zero value is empty.
// It is safe for concurrent use.
type CustomAPIs struct {
	mu       sync.Mutex
	names    []string
	listed   bool // List was called since the last EndPass
	outdated bool // a name was added after that call
}

// Add records the served versions of a CustomResourceDefinition, and ignores any other object.
func (a *CustomAPIs) Add(d *manifest.Document) {
	if d.Object.GroupKind != DefinitionKind {
		return
	}

	var definition struct {
		Spec struct {
			Group    string
			Names    struct{ Kind string }
			Versions []struct {
				Name   string
				Served bool
			}
		}
	}
	if json.Unmarshal(d.JSON, &definition) != nil {
		return // an invalid definition serves nothing
	}

	a.mu.Lock()
	defer a.mu.Unlock()

	spec := definition.Spec
	before := len(a.names)
	for _, version := range spec.Versions {
		if version.Served {
			a.names = appendNew(a.names, apiNames(schema.GroupVersionKind{Group: spec.Group, Version: version.Name, Kind: spec.Names.Kind})...)
		}
	}
	if a.listed && len(a.names) > before {
		a.outdated = true
	}
}

// List returns the APIs that are known so far. It also records the call, so that EndPass can report an API that was
// added too late for this caller.
func (a *CustomAPIs) List() []string {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.listed = true
	return slices.Clone(a.names)
}

// EndPass reports whether an API was added after a call of List, since the previous call of EndPass. The
// charts must then be rendered again.
func (a *CustomAPIs) EndPass() (outdated bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	outdated = a.outdated
	a.listed = false
	a.outdated = false
	return outdated
}
