package envtest

import (
	"bufio"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// createAll creates the objects. It does not delete them.
func createAll(t *testing.T, objects ...client.Object) {
	t.Helper()
	for _, object := range objects {
		if err := adminClient(t).Create(t.Context(), object); err != nil {
			t.Fatal(err)
		}
	}
}

// createReaderToken creates a ServiceAccount that may read everything in the namespace, or in the
// cluster if namespace is empty, and returns its token.
func createReaderToken(t *testing.T, name, namespace string) string {
	t.Helper()
	account := &corev1.ServiceAccount{}
	account.Name, account.Namespace = name, "default"
	subjects := []rbacv1.Subject{{Kind: "ServiceAccount", Name: name, Namespace: "default"}}
	role := rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: "page-reader"}
	var binding client.Object = &rbacv1.ClusterRoleBinding{Subjects: subjects, RoleRef: role}
	if namespace != "" {
		binding = &rbacv1.RoleBinding{Subjects: subjects, RoleRef: role}
		binding.SetNamespace(namespace)
	}
	binding.SetName(name)
	createAll(t, account, binding)
	token := &authenticationv1.TokenRequest{}
	if err := adminClient(t).SubResource("token").Create(t.Context(), account, token); err != nil {
		t.Fatal(err)
	}
	return token.Status.Token
}

func newUIRelease(namespace, name string) client.Object {
	return objects.Release(namespace, name, map[string]any{
		"interval": "1m", "chart": map[string]any{"spec": map[string]any{"chart": "web", "sourceRef": map[string]any{"kind": "HelmRepository", "name": "charts"}}},
	})
}

// startUI runs the web UI as the chart does, and returns its URL.
func startUI(t *testing.T) string {
	t.Helper()
	program, err := controlplane.Binary("affinityctl")
	if err != nil {
		t.Fatal(err)
	}
	ca := filepath.Join(t.TempDir(), "ca.crt")
	if err := os.WriteFile(ca, config.CAData, 0o600); err != nil {
		t.Fatal(err)
	}
	page := exec.Command(program, "ui", "--behind-proxy", "--server="+config.Host, "--certificate-authority="+ca, "--cache-dir="+t.TempDir())
	out, err := page.StdoutPipe()
	if err == nil {
		err = page.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = page.Process.Signal(os.Interrupt)
		_ = page.Wait() // all requests have finished
	})
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatal(err)
	}
	return "http://" + regexp.MustCompile(`[0-9.]+:[0-9]+`).FindString(line)
}

// Behind a proxy, the UI shows each user only what that user could read with kubectl.
func TestUIBehindProxy_UsesEachUsersPermissions(t *testing.T) {
	t.Parallel()
	rules := []rbacv1.PolicyRule{{APIGroups: []string{"*"}, Resources: []string{"*"}, Verbs: []string{"get", "list", "watch"}}}
	role, classes := &rbacv1.ClusterRole{Rules: rules}, &rbacv1.ClusterRole{Rules: []rbacv1.PolicyRule{{APIGroups: []string{"cozystack.io"}, Resources: []string{"affinityclasses"}, Verbs: []string{"get", "list"}}}}
	role.Name, classes.Name = "page-reader", "page-classes"
	everybody := &rbacv1.ClusterRoleBinding{Subjects: []rbacv1.Subject{{Kind: "Group", APIGroup: rbacv1.GroupName, Name: "system:authenticated"}}, RoleRef: rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: "page-classes"}}
	everybody.Name = "page-classes"
	createAll(t, role, classes, everybody)
	for _, name := range []string{"page-a", "page-b"} {
		namespace := &corev1.Namespace{}
		namespace.Name = name
		createAll(t, namespace, newUIRelease(name, "secret-of-"+name))
	}
	tokens := map[string]string{"jane": createReaderToken(t, "jane", "page-a"), "joe": createReaderToken(t, "joe", "page-b"), "admin": createReaderToken(t, "root", ""), "nobody": "", "forged": "e30.e30.e30"}
	at := startUI(t)
	for _, tt := range []struct {
		who, path string
		status    int
		sees      string
	}{
		{"admin", "/applications", 200, "secret-of-page-a secret-of-page-b"},
		{"jane", "/applications?namespace=page-a", 200, "secret-of-page-a"},
		{"jane", "/applications?namespace=page-b", 403, ""},
		{"jane", "/applications", 403, ""},
		{"jane", "/nodes", 403, ""},
		{"joe", "/applications?namespace=page-a", 403, ""},
		{"joe", "/applications?namespace=page-b", 200, "secret-of-page-b"},
		{"nobody", "/applications", 401, ""},
		{"forged", "/applications", 401, ""},
	} {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, at+tt.path, http.NoBody)
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("Accept", "application/json")
		if token := tokens[tt.who]; token != "" {
			request.Header.Set("Authorization", "Bearer "+token)
		}
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(response.Body)
		response.Body.Close()
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{"secret-of-page-a", "secret-of-page-b"} {
			if strings.Contains(string(text), name) != strings.Contains(tt.sees, name) {
				t.Errorf("%s at %s: %s", tt.who, tt.path, text)
			}
		}
		if response.StatusCode != tt.status {
			t.Errorf("%s at %s: %d, want %d: %s", tt.who, tt.path, response.StatusCode, tt.status, text)
		}
	}
}
