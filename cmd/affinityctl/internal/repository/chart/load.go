package chart

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"helm.sh/helm/v4/pkg/chart/common"
	helmchart "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/chart/v2/loader"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/checkout"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/kustomize"
)

// This file loads a chart with its dependencies and default values, without using the network.

// loadChart reads the chart, adds its missing dependencies, and applies the valuesFiles of its release.
func (o *Options) loadChart() (*helmchart.Chart, error) {
	c, err := o.loadWithDependencies(o.Dir, nil)
	if err != nil {
		return nil, err
	}

	if o.isIgnored != nil {
		dir := kustomize.Resolve(o.Dir)
		c.Templates = slices.DeleteFunc(c.Templates, func(file *common.File) bool { return o.isIgnored(filepath.Join(dir, file.Name)) })
	}
	return c, o.defaults.applyTo(c)
}

// loadWithDependencies reports all missing dependencies at once. parents are the charts that depend on dir.
func (o *Options) loadWithDependencies(dir string, parents []string) (*helmchart.Chart, error) {
	if slices.Contains(parents, dir) {
		return nil, fmt.Errorf("%s depends on itself", dir)
	}

	// Reading a special file such as a FIFO could block. Helm checks the other files itself.
	for _, file := range []string{dir, filepath.Join(dir, ".helmignore"), filepath.Join(dir, "Chart.yaml")} {
		if info, err := os.Stat(file); err == nil && !info.IsDir() && !info.Mode().IsRegular() {
			return nil, check.Omit(check.InvalidInput, "%s is not a regular file, and was not read", file)
		}
	}

	c, err := loader.Load(dir)
	if err != nil {
		return nil, cmp.Or(findLFSPointer(dir), err)
	}

	var dependencyErrors error
	for _, d := range c.Metadata.Dependencies {
		wanted := Reference{Name: d.Name, Version: d.Version, Repository: d.Repository}
		dependencyErrors = errors.Join(dependencyErrors, o.addDependency(c, wanted, append(slices.Clone(parents), dir)))
	}
	return c, dependencyErrors
}

// addDependency adds a dependency to c, unless its charts/ directory has it. parents are the directories of the
// charts that lead to the dependency, and the last one is that of c.
func (o *Options) addDependency(c *helmchart.Chart, wanted Reference, parents []string) error {
	dir := parents[len(parents)-1]

	// Look in charts/. Two kinds of charts are installed as they are, whatever the versions of their subcharts:
	// the chart that the user names, which has no FindDependency, and an archive.
	acceptsAnyVersion := o.FindDependency == nil || !checkout.IsChart(dir)
	var stale []*helmchart.Chart
	for _, subchart := range c.Dependencies() {
		if subchart.Name() != wanted.Name {
			continue
		}
		if acceptsAnyVersion || wanted.accepts(subchart.Metadata.Version) {
			return nil
		}
		// A chart may depend on two versions of another. This copy is stale only if it fits none of the dependencies.
		if !isDeclared(c, subchart) {
			stale = append(stale, subchart)
		}
	}
	if len(stale) > 0 {
		return wrongVersion(dir, wanted, stale[0])
	}

	// Load a copy from elsewhere.
	canFindElsewhere := o.FindDependency != nil && wanted.Repository != ""
	if !canFindElsewhere {
		return fmt.Errorf("dependency %s is not in charts/: run helm dependency build", wanted.Name)
	}
	found, err := o.FindDependency(dir, wanted)
	if err != nil {
		return err
	}
	dependency, err := o.loadWithDependencies(found, parents)
	if err != nil {
		return fmt.Errorf("dependency %s: %w", found, err)
	}
	if !wanted.accepts(dependency.Metadata.Version) {
		return wrongVersion(dir, wanted, dependency)
	}

	c.AddDependency(dependency)
	return nil
}

// isDeclared reports whether a subchart satisfies one of the dependencies of a chart.
func isDeclared(c, subchart *helmchart.Chart) bool {
	return slices.ContainsFunc(c.Metadata.Dependencies, func(d *helmchart.Dependency) bool {
		return d.Name == subchart.Name() && Reference{Version: d.Version}.accepts(subchart.Metadata.Version)
	})
}

func wrongVersion(dir string, wanted Reference, found *helmchart.Chart) error {
	return check.Omit(check.RenderFailed, "chart %s depends on %s, but its copy has version %s; correct Chart.yaml, or run helm dependency update",
		dir, wanted, found.Metadata.Version)
}

// defaultValues are the valuesFiles of a HelmChart, which replace the chart's values.yaml.
type defaultValues struct {
	files         []string
	ignoreMissing bool
	// read returns a file of the chart's repository. If it is nil, the files are looked up in the chart,
	// which is at chartPath in the repository.
	read      func(name string) ([]byte, error)
	chartPath string
}

// applyTo replaces the chart's default values by the merged files, unless those are empty.
func (d *defaultValues) applyTo(c *helmchart.Chart) error {
	var merged map[string]any
	for _, name := range d.files {
		text, err := d.readFile(c, name)
		if errors.Is(err, fs.ErrNotExist) && d.ignoreMissing {
			continue
		}
		if err == nil {
			err = manifest.CheckText(text)
		}
		if err != nil {
			return fmt.Errorf("valuesFiles: %s: %w", name, err)
		}

		values, err := loader.LoadValues(bytes.NewReader(text))
		if err != nil {
			return fmt.Errorf("valuesFiles: %s: %w", name, err)
		}
		merged = loader.MergeMaps(merged, values)
	}

	if len(merged) > 0 {
		c.Values = merged
	}
	return nil
}

func (d *defaultValues) readFile(c *helmchart.Chart, name string) ([]byte, error) {
	if d.read != nil {
		return d.read(name)
	}

	relative, err := filepath.Rel(filepath.Join("/", d.chartPath), filepath.Join("/", name))
	if err != nil || !filepath.IsLocal(relative) {
		return nil, errors.New("the file is outside the chart, and the chart's repository is not in the input")
	}

	at := slices.IndexFunc(c.Raw, func(file *common.File) bool { return file.Name == filepath.ToSlash(relative) })
	if at < 0 {
		return nil, fs.ErrNotExist
	}
	return c.Raw[at].Data, nil
}

// dropExternalSchemas removes the values schemas that refer to a URL or to another file, which Helm
// would load. It reports whether there were any.
func dropExternalSchemas(c *helmchart.Chart) (dropped bool, err error) {
	for _, subchart := range c.Dependencies() {
		droppedBelow, err := dropExternalSchemas(subchart)
		if err != nil {
			return false, err
		}
		dropped = dropped || droppedBelow
	}
	if c.Schema == nil {
		return dropped, nil
	}

	// Compile the schema with a loader that records any attempt to load another document.
	const location = "file:///values.schema.json" // as in Helm
	var external refusingLoader
	compiler := jsonschema.NewCompiler()
	compiler.UseLoader(&external)
	schema, err := jsonschema.UnmarshalJSON(bytes.NewReader(c.Schema))
	if err == nil {
		err = compiler.AddResource(location, schema)
	}
	if err == nil {
		_, err = compiler.Compile(location)
	}

	if external.called {
		c.Schema = nil
		return true, nil
	}
	if err != nil {
		return false, fmt.Errorf("values.schema.json of %s: %w", c.Name(), err)
	}
	return dropped, nil
}

// refusingLoader loads no schema, and records whether one was needed.
type refusingLoader struct{ called bool }

func (l *refusingLoader) Load(string) (any, error) {
	l.called = true
	return nil, errors.ErrUnsupported
}
