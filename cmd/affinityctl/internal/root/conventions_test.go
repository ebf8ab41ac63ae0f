package root_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/root"
)

// withoutSnapshot lists the commands that connect to a cluster but cannot read a snapshot instead.
var withoutSnapshot = map[string]string{
	"adopt":      "it changes the cluster",
	"check":      "its input is always files",
	"export vap": "its output is applied to the cluster, so it must be current",
	"version":    "it reports on the running server",
}

// commandLines has, for each command that prints a report on a cluster, a cluster and the arguments
// that give a report with rows.
var commandLines = map[string]struct {
	cluster, args string
	list          bool
}{
	"adopt":       {clitest.ShopSnapshot, "shop", false},
	"audit":       {clitest.ShopSnapshot, "-A", true},
	"binary find": {"testdata/conventions.yaml", "-A", true},
	"classes":     {clitest.ShopSnapshot, "-A", true},
	"denials":     {"testdata/conventions.yaml", "-A", true},
	"depends":     {clitest.DependentsSnapshot, "deployment/cache -A", true},
	"drain":       {clitest.ShopSnapshot, "node-a -A", false},
	"impact":      {clitest.ShopSnapshot, "-f " + clitest.ChangeManifest + " -A", false},
	"lineage":     {clitest.ShopSnapshot, "deployment/web -A", false},
	"maintain":    {clitest.ShopSnapshot, "node-a -A", false},
	"nodes":       {clitest.ShopSnapshot, "-A", true},
	"placements":  {clitest.RecordsSnapshot, "-A", true},
	"preview":     {clitest.ShopSnapshot, "deployment/web -A", false},
	"workloads":   {clitest.ShopSnapshot, "-A", true},
	"status":      {clitest.ShopSnapshot, "-A", false},
	"tenants":     {"testdata/conventions.yaml", "-A", true},
	"why":         {clitest.ShopSnapshot, "deployment/web -A", false},
}

func commandName(cmd *cobra.Command) string {
	return strings.TrimPrefix(cmd.CommandPath(), "affinityctl ")
}

func TestConventions_Flags(t *testing.T) {
	t.Parallel()
	shorthands := map[string]string{"A": "all-namespaces", "n": "namespace", "o": "output", "R": "recursive", "l": "selector"}
	for _, cmd := range leafCommands(root.New()) {
		name, flags := commandName(cmd), cmd.Flags()
		for short, long := range shorthands {
			if flags.ShorthandLookup(short) != flags.Lookup(long) {
				t.Errorf("%s: -%s and --%s must be the same flag", name, short, long)
			}
		}
		if cmdutil.FlagsOf(cmd) == nil {
			continue
		}
		if _, exempt := withoutSnapshot[name]; exempt == (flags.Lookup("snapshot") != nil) {
			t.Errorf("%s needs either --snapshot or an entry in withoutSnapshot", name)
		}
		if _, tested := commandLines[name]; !tested && flags.Lookup("output") != nil && name != "check" {
			t.Errorf("%s needs an entry in commandLines", name)
		}
		namespace, all := flags.Lookup("namespace"), flags.Lookup("all-namespaces")
		filters := strings.Contains(namespace.Usage, "(default: ")
		if !namespace.Hidden && (all == nil || filters && strings.HasPrefix(all.Usage, "no effect")) {
			t.Errorf("%s: -n selects what is read, so -A must override it", name)
		}
	}
}

// wordList matches a flag's help that ends in a list of words, such as "deny, warn or audit".
var wordList = regexp.MustCompile(`(^|: )\w+(, \w+)* or \w+($|;)`)

func TestConventions_ValuesAreCaseInsensitive(t *testing.T) {
	t.Parallel()
	for _, cmd := range leafCommands(root.New()) {
		cmd.Flags().VisitAll(func(flag *pflag.Flag) {
			enum, isEnum := flag.Value.(interface{ Values() []string })
			if !isEnum {
				if wordList.MatchString(flag.Usage) {
					t.Errorf("%s --%s lists its values only in its help: call cmdutil.SetValues", commandName(cmd), flag.Name)
				}
				return
			}
			for _, value := range enum.Values() {
				want := value
				if flag.Name == "fail-on" && (value == "pending" || value == "unknown") {
					want += ",capacity"
				}
				if err := flag.Value.Set(strings.ToUpper(value)); err != nil || flag.Value.String() != want {
					t.Errorf("%s --%s %s: got %q, %v", commandName(cmd), flag.Name, strings.ToUpper(value), flag.Value, err)
				}
			}
		})
	}
}

var (
	timestamp  = regexp.MustCompile(`\d{4}-\d\d-\d\dT\d\d:\d\d`)
	tableRow   = regexp.MustCompile(`\S  +\S.*  +\S`) // at least three cells
	objectName = regexp.MustCompile(`^([a-z0-9.]+/[a-z0-9.-]+\n)+$`)
)

func TestConventions_Output(t *testing.T) {
	t.Parallel()
	const columns = 80
	for name, tt := range commandLines {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			line := strings.Fields(name + " " + tt.args)
			connect := []string{"--kubeconfig", clitest.Serve(t, tt.cluster).Kubeconfig(t, "")}
			run := func(args ...string) string {
				t.Helper()
				code, out, errs := clitest.Invoke(t, "", slices.Concat(line, args)...)
				if code == 2 || out == "" || strings.Contains(out, "\x1b") {
					t.Errorf("%v: exit code %d: %q %s", args, code, out, errs)
				}
				return out
			}
			code, screen, errs := clitest.InvokeOnTerminal(t, columns, slices.Concat(line, connect)...)
			if code == 2 || screen == "" {
				t.Fatalf("exit code %d: %s", code, errs)
			}
			for text := range strings.Lines(clitest.WithoutColor(screen)) {
				// Commands and patches are not wrapped, so that they can be copied.
				copied := strings.Contains(text, "kubectl ") || strings.Contains(text, "affinityctl ") || strings.Contains(text, " patch: {")
				if len([]rune(text)) > columns+1 && len(strings.Fields(text)) > 1 && !copied && !tableRow.MatchString(text) {
					t.Errorf("the line is too long for the terminal: %s", text)
				}
				if timestamp.MatchString(text) {
					t.Errorf("the line has a timestamp instead of an age: %s", text)
				}
			}
			if _, exempt := withoutSnapshot[name]; !exempt {
				run("--snapshot", clitest.WriteFile(t, clitest.ReadSnapshot(t, tt.cluster)))
			}
			if !tt.list {
				return
			}
			if names := run(append(connect, "-o", "name")...); !objectName.MatchString(names) {
				t.Errorf("-o name: %q", names)
			}
			wide, rows := run(append(connect, "-o", "wide")...), run(append(connect, "-o", "wide", "--no-headers")...)
			if header := regexp.MustCompile(`(?m)^[A-Z]+(  +[A-Z][A-Z ]+)+$`); !header.MatchString(wide) || header.MatchString(rows) {
				t.Errorf("-o wide:\n%s\nwith --no-headers:\n%s", wide, rows)
			}
		})
	}
}

func TestColor_OnlyOnTerminalsWithoutNoColor(t *testing.T) {
	args := []string{"workloads", "--snapshot", clitest.WriteFile(t, clitest.ReadSnapshot(t, clitest.ShopSnapshot))}
	_, piped, _ := clitest.Invoke(t, "", args...)
	for _, tt := range []struct {
		term, noColor string
		colored       bool
	}{{"xterm", "", true}, {"xterm", "1", false}, {"dumb", "", false}} {
		t.Setenv("TERM", tt.term)
		t.Setenv("NO_COLOR", tt.noColor)
		_, screen, _ := clitest.InvokeOnTerminal(t, 0, args...)
		if strings.Contains(screen, "\x1b[31mDenied\x1b[0m") != tt.colored || clitest.WithoutColor(screen) != piped {
			t.Errorf("%+v: %q", tt, screen)
		}
		if _, text, _ := clitest.InvokeOnTerminal(t, 0, append(args, "-o", "yaml")...); strings.Contains(text, "\x1b") {
			t.Errorf("%+v: YAML is coloured", tt)
		}
	}
}

func TestAllNamespaces_FindsNamedObject(t *testing.T) {
	t.Parallel()
	const pods = `{apiVersion: v1, kind: Pod, metadata: {name: once, namespace: a}}
---
{apiVersion: v1, kind: Pod, metadata: {name: twice, namespace: a}}
---
{apiVersion: v1, kind: Pod, metadata: {name: twice, namespace: b}}`
	file := clitest.WriteFile(t, pods)
	for _, from := range []string{"--filename=" + file, "--kubeconfig=" + clitest.Serve(t, file).Kubeconfig(t, "b")} {
		for name, want := range map[string]string{"once": `"namespace": "a"`, "twice": "exists in namespaces a, b", "none": "not found in any namespace"} {
			if _, out, errs := clitest.Invoke(t, "", "lineage", "POD/"+name, "-A", "-o", "JSON", from); !strings.Contains(out+errs, want) {
				t.Errorf("%s %s: no %q in %s%s", name, from, want, out, errs)
			}
		}
	}
}

func TestAllNamespaces_OverridesNamespace(t *testing.T) {
	t.Parallel()
	file := clitest.WriteFile(t, clitest.ReadSnapshot(t, clitest.ShopSnapshot))
	for _, line := range []string{
		"audit --snapshot", "classes -f", "denials -f", "workloads --snapshot", "status --snapshot", "impact -f " + clitest.ChangeManifest + " --snapshot",
	} {
		args := append(strings.Fields(line), file, "-o", "json")
		_, want, _ := clitest.Invoke(t, "", args...)
		if _, got, errs := clitest.Invoke(t, "", append(args, "-n", "free", "-A")...); got != want || got == "" {
			t.Errorf("%s: -n free -A differs from all namespaces: %s", line, errs)
		}
	}
}
