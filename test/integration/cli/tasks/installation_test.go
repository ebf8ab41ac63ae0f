package tasks_test

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"
	registrationv1 "k8s.io/api/admissionregistration/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// This file installs the server with the chart values that a page shows, so that a test cannot set a value
// that the page's reader lacks. It stands in for make install and helm upgrade, which
// test/integration/installation/install covers.

const quickstartPage = "docs/quickstart.md"

var installCommand = regexp.MustCompile(`(?m)^make install(?: HELM_FLAGS='([^']*)')?$`)

// installation is a server and the chart values that it runs with.
type installation struct {
	*platform.Platform
	options platform.Options
}

// installFromPage runs the install command of a page.
func installFromPage(t *testing.T, cp *controlplane.ControlPlane, page string) *installation {
	t.Helper()
	commands := installCommand.FindAllStringSubmatch(readPage(t, page), -1)
	if len(commands) != 1 {
		t.Fatalf("%s has %d install commands, want 1", page, len(commands))
	}
	root, err := controlplane.Root()
	if err != nil {
		t.Fatal(err)
	}
	options := withHelmFlags(t, platform.Options{}, strings.Fields(commands[0][1]), root)
	installed, err := platform.Install(t.Context(), cp, options)
	if err != nil {
		t.Fatal(err)
	}
	return &installation{installed, options}
}

// The guides name no installation of their own, so their tests install as the quickstart does.
func TestManual_NamesTheTestedInstallation(t *testing.T) {
	const index, link = "docs/README.md", "(quickstart.md#1-install)"
	if !strings.Contains(readPage(t, index), link) {
		t.Errorf("the guides are tested on the quickstart's installation, but %s lacks the link %s", index, link)
	}
}

// upgrade adds the values of a helm upgrade command that is run in dir.
func (i *installation) upgrade(t *testing.T, command, dir string) {
	t.Helper()
	if !strings.Contains(command, "--reset-then-reuse-values") {
		t.Fatalf("this command would drop the values of the installation: %s", command)
	}
	args := strings.Fields(strings.ReplaceAll(command, "\\\n", " "))
	i.options = withHelmFlags(t, i.options, args, dir)
	if err := i.Upgrade(t.Context(), i.options); err != nil {
		t.Fatal(err)
	}
	i.pruneWebhooks(t)
}

// pruneWebhooks deletes the webhook configurations that the chart no longer renders, as Helm would.
func (i *installation) pruneWebhooks(t *testing.T) {
	t.Helper()
	rendered, err := i.options.Render(t.Context(), "webhook/*")
	if err != nil {
		t.Fatal(err)
	}
	for _, kind := range []string{"ValidatingWebhookConfiguration", "MutatingWebhookConfiguration"} {
		stored := &unstructured.UnstructuredList{}
		stored.SetGroupVersionKind(registrationv1.SchemeGroupVersion.WithKind(kind + "List"))
		if err := i.Client.List(t.Context(), stored); err != nil {
			t.Fatal(err)
		}
		for _, configuration := range stored.Items {
			isSame := func(object *unstructured.Unstructured) bool {
				return object.GetKind() == kind && object.GetName() == configuration.GetName()
			}
			if slices.ContainsFunc(rendered, isSame) {
				continue
			}
			if err := i.Client.Delete(t.Context(), &configuration); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// withHelmFlags adds the values in Helm's arguments to the options. Files are relative to dir.
func withHelmFlags(t *testing.T, options platform.Options, args []string, dir string) platform.Options {
	t.Helper()
	flags := pflag.NewFlagSet("helm", pflag.ContinueOnError)
	files := flags.StringArrayP("values", "f", nil, "")
	values := flags.StringArray("set", nil, "")
	flags.StringP("namespace", "n", "", "")
	flags.Bool("reset-then-reuse-values", false, "")
	flags.Bool("wait", false, "")
	if err := flags.Parse(args); err != nil {
		t.Fatalf("helm flags %q: %v", args, err)
	}

	for _, file := range *files {
		options.ValuesFiles = append(options.ValuesFiles, filepath.Join(dir, file))
	}
	options.Values = append(options.Values, *values...)
	return options
}
