package platform

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
)

// Rendered returns the objects of the given templates of the server's chart, or all objects if none is given. A template
// is a pattern such as "rbac/*". The values override the chart's defaults, and each has the syntax of helm's --set.
func Rendered(ctx context.Context, values []string, templates ...string) ([]*unstructured.Unstructured, error) {
	return Options{Values: values}.Render(ctx, templates...)
}

// renderings caches the output of helm template for the server's chart, by Options.cacheKey. Most installations of a
// package have the same values, and each needs the chart several times.
var renderings sync.Map

// Render is Rendered with the ValuesFiles and Values of the options.
func (o Options) Render(ctx context.Context, templates ...string) ([]*unstructured.Unstructured, error) {
	key, err := o.cacheKey()
	if err != nil {
		return nil, err
	}
	if cached, found := renderings.Load(key); found {
		return selectTemplates(cached.(string), templates)
	}

	root, err := controlplane.Root()
	if err != nil {
		return nil, err
	}
	rendered, err := o.runHelmTemplate(ctx, filepath.Join(root, "charts", Server))
	if err != nil {
		return nil, err
	}
	renderings.Store(key, rendered)
	return selectTemplates(rendered, templates)
}

// cacheKey has the contents of the values files, because a test may edit them.
func (o Options) cacheKey() (string, error) {
	var files []string
	for _, file := range o.ValuesFiles {
		text, err := os.ReadFile(file)
		if err != nil {
			return "", fmt.Errorf("read the chart values: %w", err)
		}
		files = append(files, string(text))
	}
	return fmt.Sprintf("%q %q", files, o.Values), nil
}

// RenderedChart is Rendered for the chart in any directory or archive. The values override that chart's defaults.
func RenderedChart(ctx context.Context, chart string, values []string, templates ...string) ([]*unstructured.Unstructured, error) {
	rendered, err := Options{Values: values}.runHelmTemplate(ctx, chart)
	if err != nil {
		return nil, err
	}
	return selectTemplates(rendered, templates)
}

func (o Options) runHelmTemplate(ctx context.Context, chart string) (string, error) {
	helm, err := controlplane.Binary("helm")
	if err != nil {
		return "", err
	}

	args := []string{"template", Server, chart, "--namespace", Namespace}
	for _, file := range o.ValuesFiles {
		args = append(args, "--values", file)
	}
	for _, value := range o.Values {
		args = append(args, "--set", value)
	}

	var stderr bytes.Buffer
	command := exec.CommandContext(ctx, helm, args...)
	command.Stderr = &stderr
	text, err := command.Output()
	if err != nil {
		return "", fmt.Errorf("render the chart: %w: %s", err, bytes.TrimSpace(stderr.Bytes()))
	}
	return string(text), nil
}

// selectTemplates decodes the objects of the given templates, in that order, as helm's --show-only selects them.
func selectTemplates(rendered string, templates []string) ([]*unstructured.Unstructured, error) {
	if len(templates) == 0 {
		return decodeObjects("the chart", strings.NewReader(rendered))
	}

	documents := strings.Split(rendered, "---\n# Source: "+Server+"/templates/")[1:]
	var selected []string
	for _, template := range templates {
		before := len(selected)
		for _, document := range documents {
			source, text, _ := strings.Cut(document, "\n")
			if matches, _ := path.Match(template, source); matches { // a malformed pattern matches nothing
				selected = append(selected, text)
			}
		}
		if len(selected) == before {
			return nil, fmt.Errorf("the chart renders nothing from templates/%s", template)
		}
	}
	return decodeObjects("the chart", strings.NewReader(strings.Join(selected, "\n---\n")))
}

// configure gives a process the flags and the environment that the chart gives the server, except the flags that
// LocalProcess has set. It saves the chart's configuration as configFile.
func (o Options) configure(ctx context.Context, process *controlplane.Process, configFile string) error {
	objects, err := o.Render(ctx, "server/deployment.yaml", "server/config.yaml")
	if err != nil {
		return err
	}
	var server appsv1.Deployment
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(objects[0].Object, &server); err != nil {
		return err
	}
	config, _, err := unstructured.NestedString(objects[1].Object, "data", "config.yaml")
	if err != nil {
		return err
	}
	if err := os.WriteFile(configFile, []byte(config), 0o600); err != nil {
		return err
	}

	container := server.Spec.Template.Spec.Containers[0]
	process.Env = append(process.Env, fmt.Sprint("MEMORY_LIMIT=", container.Resources.Limits.Memory().Value()))

	local := []string{"--webhook-port", "--metrics-bind-address", "--health-probe-bind-address", "--cert-dir"}
	for _, flag := range container.Args {
		name, value, _ := strings.Cut(flag, "=")
		switch {
		case slices.Contains(local, name):
		case name == "--config":
			process.Args = append(process.Args, name+"="+configFile)
		case filepath.IsAbs(value):
			return fmt.Errorf("the chart values set %s, which needs a volume, but the server does not run in a Pod here", flag)
		default:
			process.Args = append(process.Args, flag)
		}
	}
	return nil
}
