package root_test

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/root"
)

func invokeAs(t *testing.T, program string, args ...string) string {
	t.Helper()
	var out bytes.Buffer
	cmd := root.ForProgram(root.New(), append([]string{program}, args...))
	cmd.SetOut(&out)
	cmd.SetErr(&out)
	if code := root.Execute(t.Context(), cmd, &out); code != 0 {
		t.Fatalf("%s %v: exit code %d: %s", program, args, code, &out)
	}
	return out.String()
}

func TestHelp_FitsEightyColumns(t *testing.T) {
	t.Parallel()
	lines := []string{"options", "--help", "binary --help", "export --help", "completion --help", "completion bash --help", "completion zsh --help"}
	for _, cmd := range leafCommands(root.New()) {
		lines = append(lines, commandName(cmd)+" --help")
	}
	for _, line := range lines {
		for text := range strings.Lines(invokeAs(t, "affinityctl", strings.Fields(line)...)) {
			if len([]rune(strings.TrimSuffix(text, "\n"))) > 80 {
				t.Errorf("%s: %s", line, text)
			}
		}
	}
}

func TestHelp_FitsTwoScreens(t *testing.T) {
	t.Parallel()
	const maxLines = 80
	for _, cmd := range leafCommands(root.New()) {
		help := invokeAs(t, "affinityctl", append(strings.Fields(commandName(cmd)), "--help")...)
		if lines := strings.Count(help, "\n"); lines > maxLines {
			t.Errorf("%s --help has %d lines; move details to a help topic", commandName(cmd), lines)
		}
	}
}

// A flag is in the help of its command, or in the output of a command that this help names.
func TestHelp_LeadsToEveryFlag(t *testing.T) {
	t.Parallel()
	pointer := regexp.MustCompile(`(?m)^Use "affinityctl (.*?)"`)
	for _, cmd := range leafCommands(root.New()) {
		help := invokeAs(t, "affinityctl", append(strings.Fields(commandName(cmd)), "--help")...)
		for _, match := range pointer.FindAllStringSubmatch(help, -1) {
			help += invokeAs(t, "affinityctl", strings.Fields(match[1])...)
		}
		cmd.Flags().VisitAll(func(flag *pflag.Flag) {
			if !flag.Hidden && !strings.Contains(help, " --"+flag.Name+" ") {
				t.Errorf("%s: no help describes --%s", commandName(cmd), flag.Name)
			}
		})
	}
}

func TestHelp_MainCommandsComeFirst(t *testing.T) {
	t.Parallel()
	commands, _, _ := strings.Cut(invokeAs(t, "affinityctl", "--help"), "Help Topics:")
	var described []string
	for _, match := range regexp.MustCompile(`(?m)^  ([a-z]+)  +[A-Z]`).FindAllStringSubmatch(commands, -1) {
		described = append(described, match[1])
	}
	if want := []string{"status", "why", "classes", "impact", "adopt", "check"}; !slices.Equal(described, want) {
		t.Errorf("the help describes %v, want %v", described, want)
	}
	for _, cmd := range append(root.New().Commands(), &cobra.Command{Use: "completion"}) {
		if listed := regexp.MustCompile(`(?m) ` + cmd.Name() + `(,|$|  )`).MatchString(commands); listed == cmd.Hidden {
			t.Errorf("%s: listed is %t", cmd.Name(), listed)
		}
	}
}

func TestOptions_ListsConnectionFlags(t *testing.T) {
	t.Parallel()
	if out := invokeAs(t, "affinityctl", "options"); !strings.Contains(out, "--kubeconfig") || strings.Contains(out, "--output") {
		t.Errorf("options:\n%s", out)
	}
	if out := invokeAs(t, "affinityctl", "why", "--help"); strings.Contains(out, "--kubeconfig") || !strings.Contains(out, "affinityctl options") {
		t.Errorf("why --help:\n%s", out)
	}
}

func TestAlias_NamespacesPrintsTenants(t *testing.T) {
	t.Parallel()
	_, want, _ := clitest.Invoke(t, "", "tenants", "--snapshot", "testdata/untrusted.yaml")
	if _, got, errs := clitest.Invoke(t, "", "namespaces", "--snapshot", "testdata/untrusted.yaml"); got != want || got == "" {
		t.Errorf("got %s%s", got, errs)
	}
}

func TestForProgram_KubectlPlugin(t *testing.T) {
	t.Parallel()
	const plugin = "/usr/local/bin/kubectl-affinity"
	if help := invokeAs(t, plugin, "why", "--help"); !strings.Contains(help, "kubectl affinity why KIND/NAME") || strings.Contains(help, "affinityctl") {
		t.Errorf("got %s", help)
	}
	for _, shell := range []string{"bash", "zsh", "fish", "powershell"} {
		if script := invokeAs(t, plugin, "completion", shell); !strings.Contains(script, "kubectl-affinity") || strings.Contains(script, "affinityctl") {
			t.Errorf("the script for %s does not complete kubectl-affinity", shell)
		}
	}
	if out := invokeAs(t, "/usr/local/bin/kubectl_complete-affinity", "sta"); !strings.HasPrefix(out, "status\t") {
		t.Errorf("kubectl is offered %q", out)
	}
}
