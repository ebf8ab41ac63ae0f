package differential_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// This file collects the commands that affinityctl prints, and pastes them into a shell.

// The users.
const (
	admin     = "admin"
	developer = "developer" // has the role edit in the namespaces of a scenario
	operator  = "operator"  // has edit in all namespaces and may read nodes, but not volumes
)

// addUsers creates the users other than the admin.
func (c *cluster) addUsers(all []*scenario) {
	c.t.Helper()
	subject := func(user string) []rbacv1.Subject { return []rbacv1.Subject{{Kind: rbacv1.UserKind, Name: user}} }
	role := func(name string) rbacv1.RoleRef { return rbacv1.RoleRef{Kind: "ClusterRole", Name: name} }
	edit, nodes := metav1.ObjectMeta{Name: "edit"}, metav1.ObjectMeta{Name: "read-nodes"}
	c.create(
		&rbacv1.ClusterRole{ObjectMeta: nodes, Rules: []rbacv1.PolicyRule{{APIGroups: []string{""}, Resources: []string{"nodes"}, Verbs: []string{"get", "list", "watch"}}}},
		&rbacv1.ClusterRoleBinding{ObjectMeta: nodes, RoleRef: role(nodes.Name), Subjects: subject(operator)},
		&rbacv1.ClusterRoleBinding{ObjectMeta: edit, RoleRef: role(edit.Name), Subjects: subject(operator)},
	)
	for _, s := range all {
		for _, namespace := range s.namespaces {
			edit.Namespace = namespace
			c.create(&rbacv1.RoleBinding{ObjectMeta: edit, RoleRef: role(edit.Name), Subjects: subject(developer)})
		}
	}
	for _, user := range []string{developer, operator} {
		path, err := c.platform.Kubeconfig(user, user)
		objects.Must(c.t, err)
		c.kubeconfigs[user] = path
	}
}

// linkPrograms returns a directory that has only kubectl and affinityctl.
func linkPrograms(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	for name, override := range map[string]string{"kubectl": "", "affinityctl": os.Getenv("AFFINITYCLASS_TEST_CLI")} {
		path, err := controlplane.Binary(name)
		objects.Must(t, err)
		path, err = filepath.Abs(cmp.Or(override, path))
		objects.Must(t, err)
		objects.Must(t, os.Symlink(path, filepath.Join(dir, name)))
	}
	return dir
}

type shellResult struct {
	stdout, stderr string
	status         int
}

// shell runs a command line as a user. It can start only kubectl and affinityctl, and so cannot sleep.
func (c *cluster) shell(user, line string, stdin []byte) shellResult {
	c.t.Helper()
	var stdout, stderr strings.Builder
	command := exec.CommandContext(c.t.Context(), "sh", "-ec", line)
	command.Stdin, command.Stdout, command.Stderr = bytes.NewReader(stdin), &stdout, &stderr
	command.Env = controlplane.Env("HOME="+c.cp.Dir(), "PATH="+c.programs, "KUBECONFIG="+c.kubeconfigs[user])
	if err := command.Run(); command.ProcessState == nil {
		c.t.Fatalf("%s: %v", line, err)
	}
	return shellResult{stdout.String(), stderr.String(), command.ProcessState.ExitCode()}
}

// printedCommand is a command in the output of affinityctl.
type printedCommand struct {
	line, user string
	source     string // the command that printed it, and for whom
	readOnly   bool   // it is offered to show more detail
}

// changesCluster reports whether the command does more than read or predict.
func (p printedCommand) changesCluster() bool {
	onlyPredicts := strings.Contains(p.line, "affinityctl ") && !strings.Contains(p.line, "--apply")
	return !p.readOnly && !onlyPredicts
}

// ask runs affinityctl as a user, decodes its output into report, and adds the commands in it to the scenario.
// It reports whether the exit status is other than 0.
func (c *cluster) ask(s *scenario, user string, report any, args ...string) (failed bool) {
	c.t.Helper()
	result := c.shell(user, "affinityctl "+strings.Join(args, " ")+" -o json", nil)
	var tree any
	if err := json.Unmarshal([]byte(result.stdout), &tree); err != nil {
		c.fault(s, "no report", fmt.Sprintf("%v as %s: %+v", args, user, result))
		return true
	}
	if report != nil {
		objects.Must(c.t, json.Unmarshal([]byte(result.stdout), report))
	}
	c.counts["reports for the "+user]++
	s.collectCommands(tree, user, args[0]+" for the "+user)
	return result.status != 0
}

// collectCommands finds the commands at any depth of a report.
func (s *scenario) collectCommands(tree any, reader, source string) {
	switch tree := tree.(type) {
	case []any:
		for _, item := range tree {
			s.collectCommands(item, reader, source)
		}
	case map[string]any:
		user := reader
		if tree["actor"] == "admin" { // the reader passes it on
			user = admin
		}
		for _, key := range slices.Sorted(maps.Keys(tree)) {
			line, _ := tree[key].(string)
			isNext := key == "next" && strings.Contains(line, " ") // the next of adopt is a mode
			if key == "command" && line != "" || isNext {
				s.addCommand(printedCommand{line, user, source, isNext || tree["kind"] == "Inspect"})
			}
			s.collectCommands(tree[key], reader, source)
		}
	}
}

// addCommand adds a command once. If several users got it, the one with fewer permissions runs it.
func (s *scenario) addCommand(command printedCommand) {
	at := slices.IndexFunc(s.printed, func(other printedCommand) bool { return other.line == command.line })
	if at < 0 {
		s.printed = append(s.printed, command)
	} else if command.user != admin {
		s.printed[at] = command
	}
}

// askOverview runs audit or status for the commands that it prints.
func (c *cluster) askOverview(s *scenario, user, command string) {
	c.t.Helper()
	for _, namespace := range s.namespaces {
		c.ask(s, user, nil, command, "-n", namespace)
	}
}

// askWhy runs why for the commands that it prints.
func (c *cluster) askWhy(s *scenario, user string, w *restarted) {
	c.t.Helper()
	c.ask(s, user, nil, "why", strings.ToLower(w.object.GetKind()), w.object.GetName(), "-n", w.object.GetNamespace())
}

// followAdvice runs the commands that were printed since its last call, and fails the test if they do harm.
func (c *cluster) followAdvice(all []*scenario) {
	c.t.Helper()
	advised := slices.DeleteFunc(slices.Clone(all), func(s *scenario) bool { return len(s.printed) == 0 })
	if len(advised) == 0 {
		return
	}
	healthy := slices.DeleteFunc(workloadsOf(advised), func(w *restarted) bool { return w.broken != "" })
	usableBefore := c.usableNodes(func(pod *corev1.Pod) bool { return pod.Spec.NodeName != "" })
	found := c.findHarm(func() {
		for _, s := range advised {
			for _, command := range s.printed {
				c.paste(s, command)
			}
		}
		c.awaitRest(healthy)
	})
	for _, w := range healthy {
		if w.broken != "" {
			found = append(found, harm{objectName{w.object.GetNamespace(), w.object.GetName()}, "a rollout stalled", w.broken})
		}
	}
	found = append(found, c.restartNeighbours(advised, usableBefore)...)

	for _, h := range found {
		at := slices.IndexFunc(all, func(s *scenario) bool { return s.hasNamespace(h.object.Namespace) })
		s := all[max(at, 0)] // a written case runs alone, and its nodes name no scenario
		c.fault(s, "harm: "+h.kind, fmt.Sprintf("%s: %s, after %v", h.object.key(), h.detail, s.printed))
	}
	for _, s := range advised {
		s.printed = nil
	}
}

func (c *cluster) paste(s *scenario, command printedCommand) {
	c.t.Helper()
	result := c.shell(command.user, command.line, nil)
	c.t.Logf("%s: from %s, the %s ran: %s", s.name, command.source, command.user, command.line)
	c.counts["commands"]++
	c.counts["commands that the "+command.user+" ran"]++
	if strings.HasPrefix(command.line, "kubectl taint ") {
		c.counts["commands about a taint"]++
	}

	// affinityctl exits with 1 if it finds a problem, and with 3 if a Pod finds no room.
	foundProblem := strings.Contains(command.line, "affinityctl ") && (result.status == 1 || result.status == 3)
	if result.status != 0 && !foundProblem {
		c.fault(s, "failed command", fmt.Sprintf("%v: %+v", command, result))
	}
	switch {
	case !command.changesCluster():
	case strings.HasPrefix(command.line, "kubectl rollout restart "):
		c.counts["commands that restart"]++
	default:
		s.repaired = true
		s.repairs = append(s.repairs, command)
	}
}
