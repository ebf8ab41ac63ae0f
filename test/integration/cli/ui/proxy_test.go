package ui

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// nginxConfig logs users in with a password, and forwards the token of each. It keeps nginx's default of buffering
// responses. It takes the directory, the map of tokens, the address to listen on and the address of the UI.
const nginxConfig = `
daemon off;
master_process off;
pid %[1]s/nginx.pid;
error_log stderr;
events {}
http {
  access_log off;
  client_body_temp_path %[1]s;
  proxy_temp_path %[1]s;
  fastcgi_temp_path %[1]s;
  scgi_temp_path %[1]s;
  uwsgi_temp_path %[1]s;
  map $remote_user $token { %[2]s }
  server {
    listen %[3]s;
    auth_basic affinityclass;
    auth_basic_user_file %[1]s/passwords;
    location / {
      proxy_pass http://%[4]s;
      proxy_set_header Host $http_host;
      proxy_set_header Authorization "Bearer $token";
    }
  }
}`

// startProxy runs nginx in front of the UI. Each user has the password "secret".
func startProxy(t *testing.T, address, ui string, tokens map[string]string) {
	t.Helper()
	program, err := controlplane.Binary("nginx")
	if err != nil {
		t.Fatal("this test needs nginx; run: make bin/nginx")
	}

	dir := t.TempDir()
	var tokenMap, passwords string
	for user, token := range tokens {
		tokenMap += user + " " + token + "; "
		passwords += user + ":{PLAIN}secret\n"
	}
	config := filepath.Join(dir, "nginx.conf")
	objects.Must(t, os.WriteFile(filepath.Join(dir, "passwords"), []byte(passwords), 0o600))
	objects.Must(t, os.WriteFile(config, fmt.Appendf(nil, nginxConfig, dir, tokenMap, address, ui), 0o600))

	cmd := exec.CommandContext(t.Context(), program, "-p", dir, "-c", config)
	cmd.Stderr = t.Output()
	objects.Must(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // the end of the test kills it
	awaitStatus(t, "http://"+address, http.StatusUnauthorized)
}

// awaitStatus waits until a request without credentials gets a status.
func awaitStatus(t *testing.T, url string, want int) {
	t.Helper()
	harness.Eventually(t, func() error {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, http.NoBody)
		objects.Must(t, err)
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if response.StatusCode != want {
			return fmt.Errorf("%s: status %d, want %d", url, response.StatusCode, want)
		}
		return nil
	})
}

func freeAddress(t *testing.T) string {
	t.Helper()
	port, err := controlplane.FreePort()
	objects.Must(t, err)
	return fmt.Sprintf("127.0.0.1:%d", port)
}

// startSharedUI runs the UI as the chart does, and returns its address.
func startSharedUI(t *testing.T, cp *controlplane.ControlPlane) string {
	t.Helper()
	program, err := controlplane.Binary("affinityctl")
	objects.Must(t, err)
	config, err := cp.ConfigFor("nobody")
	objects.Must(t, err)
	authority := filepath.Join(t.TempDir(), "ca.crt")
	objects.Must(t, os.WriteFile(authority, config.CAData, 0o600))

	address := freeAddress(t)
	_, port, _ := net.SplitHostPort(address)
	cmd := exec.CommandContext(t.Context(), program, "ui", "--behind-proxy", "--port", port,
		"--server", config.Host, "--certificate-authority", authority, "--cache-dir", t.TempDir())
	cmd.Stderr = t.Output()
	objects.Must(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // the end of the test kills it
	awaitStatus(t, "http://"+address, http.StatusUnauthorized)
	return address
}

// assertLinksWork follows every link from a page on, and fails for an error or an empty list.
func assertLinksWork(t *testing.T, tab context.Context) {
	t.Helper()
	faults := evaluate[[]string](t, tab, `(async () => {
		const faults = [], paths = new Set([location.pathname + location.search]);
		for (const path of paths) {
			const response = await fetch(location.origin + path, {headers: {Accept: "text/html"}});
			const page = new DOMParser().parseFromString(await response.text(), "text/html");
			if (!response.ok || /No workloads found|No nodes match/.test(page.body.textContent)) faults.push(response.status + " " + path);
			page.querySelectorAll('a[href^="/"]').forEach(link => paths.add(link.getAttribute("href")));
		}
		return paths.size > 5 ? faults : ["too few links"];
	})()`)
	if len(faults) > 0 {
		t.Errorf("links lead to %q", faults)
	}
}

func TestSharedUI_BehindAuthenticatingProxy(t *testing.T) {
	p := serveFixture(t)
	cp := p.ControlPlane
	objects.Must(t, p.Start(t.Context()))

	tokens := map[string]string{}
	for _, user := range []string{"admin", "tenant", "minimal"} {
		kubectl(t, cp.Kubeconfig(), "create", "serviceaccount", user, "-n", "tenant-acme")
		tokens[user] = strings.TrimSpace(string(kubectl(t, cp.Kubeconfig(), "create", "token", user, "-n", "tenant-acme")))
	}
	const grant = "kubectl create -n tenant-acme role %[1]s --verb=get,list,watch --resource=%[2]s && kubectl create -n tenant-acme rolebinding %[1]s --role=%[1]s --serviceaccount=tenant-acme:%[1]s"
	shell(t, cp, "kubectl create clusterrolebinding admin --clusterrole=cluster-admin --serviceaccount=tenant-acme:admin")
	shell(t, cp, fmt.Sprintf(grant, "tenant", "pods,deployments,replicasets,events,helmreleases,namespaceaffinities"))
	shell(t, cp, fmt.Sprintf(grant, "minimal", "pods,deployments,replicasets"))
	shell(t, cp, "kubectl wait --for=create -n tenant-acme namespaceaffinity/"+v1alpha1.NamespaceAffinityName)

	// A browser remembers a password for each address, so each user gets a proxy of their own in front of the one UI.
	ui := startSharedUI(t, cp)
	logInAs := func(t *testing.T, user string, expected ...string) (tab context.Context, base string) {
		address := freeAddress(t)
		startProxy(t, address, ui, tokens)
		tab = openTab(t, screens[0], expected...)
		do(t, tab, chromedp.Navigate("http://"+user+":secret@"+address+"/"))
		do(t, tab, chromedp.Navigate("http://"+address+"/applications"))
		return tab, "http://" + address
	}

	t.Run("an admin gets live pages and can post a form", func(t *testing.T) {
		tab, base := logInAs(t, "admin")
		awaitLive(t, tab, "8 workloads")
		shell(t, cp, "kubectl delete deployment crawler -n analytics")
		awaitLive(t, tab, "7 workloads")

		do(t, tab, chromedp.Navigate(base+"/preview"))
		fill(t, tab, "[name=manifest]", previewManifest)
		follow(t, tab, manifestFormButton)
		assertShows(t, tab, "the preview", "Deployment tenant-acme/search can run 3 Pods")
	})

	t.Run("a tenant sees only their namespace", func(t *testing.T) {
		tab, _ := logInAs(t, "tenant")
		awaitLive(t, tab, "tenant-acme/reports")
		assertOmits(t, tab, "the tenant's list", "analytics", "tenant-globex")
		assertLinksWork(t, tab)

		objects.Must(t, cp.Pause(controlplane.APIServer))
		awaitBanner(t, tab, "did not answer in time")
		objects.Must(t, cp.Resume(controlplane.APIServer))
		awaitLive(t, tab, "tenant-acme/reports")
	})

	t.Run("a tenant is told which permission is missing", func(t *testing.T) {
		tab, base := logInAs(t, "minimal", "status of 403")
		for _, path := range []string{"/applications", "/"} {
			do(t, tab, chromedp.Navigate(base+path))
			assertShows(t, tab, path, "the permission to get the Namespace, or the NamespaceAffinity in it")
			assertOmits(t, tab, path, "select a namespace")
		}
	})
}
