package install

import (
	"bytes"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/harness/podstream"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

const certificatesPage = "docs/install/certificates.md"

// storedBundles returns the caBundle of each webhook, by name.
func storedBundles(t *testing.T) map[string]string {
	t.Helper()
	bundles := map[string]string{}
	for _, configuration := range listWebhookConfigurations(t) {
		for name, config := range configuration.clients {
			bundles[name] = string(config.CABundle)
		}
	}
	if len(bundles) == 0 {
		t.Fatal("there are no webhooks")
	}
	return bundles
}

// checkTrustsOnly checks that every webhook trusts these CAs and no others.
func checkTrustsOnly(t *testing.T, cas ...[]byte) {
	t.Helper()
	for name, bundle := range storedBundles(t) {
		if bundle != string(bytes.Join(cas, nil)) {
			t.Fatalf("webhook %s trusts %d CAs, which are not the %d expected ones", name, strings.Count(bundle, "BEGIN"), len(cas))
		}
	}
}

// rendersBundle reports whether the manifest of the release has a caBundle. Flux's drift correction
// restores each field of that manifest.
func (u *installer) rendersBundle() bool {
	u.t.Helper()
	return strings.Contains(u.shell("helm get manifest "+platform.Server), "caBundle:")
}

// injectNewCA stands in for cert-manager after its CA was replaced.
func injectNewCA(t *testing.T) []byte {
	t.Helper()
	ca, err := controlplane.NewAuthority("replacement")
	objects.Must(t, err)
	injectCA(t, ca.CertPEM())
	return ca.CertPEM()
}

// Without server-side apply, Helm patches objects as Helm 3 does.
func TestCertManager_RenderNeverDiffersFromInjectedBundle(t *testing.T) {
	for way, flag := range map[string]string{serverSide: "--server-side=true", clientSide: "--server-side=false"} {
		t.Run(way, func(t *testing.T) {
			if way == clientSide {
				draws.SkipUnlessLong(t, "repeats the Helm operations with the patches of Helm 3")
			}
			u := newInstaller(t)
			installCertManagerCRDs(t, u)
			u.install(previousChart, flag)
			injectNewCA(t)
			ca := injectNewCA(t)
			u.upgrade("--set=platformNamespaces.mode=warn")
			for entry, bundle := range storedBundles(t) {
				if way == serverSide && !strings.Contains(bundle, string(ca)) {
					t.Errorf("the upgrade from the released chart has removed the injected CA from %s", entry)
				}
			}
			injectCA(t, ca)

			for _, change := range []func(*installer){upgradeWith(), rollBack} {
				ca = injectNewCA(t)
				injected := storedBundles(t)
				change(u)
				if u.rendersBundle() {
					t.Error("the chart renders a caBundle, which will differ from the stored one after the next change of the CA")
				}
				if !cmp.Equal(injected, storedBundles(t)) {
					t.Error("Helm has changed an injected caBundle")
				}
			}

			u.shell(harness.DocumentedCommands(t, certificatesPage, "### With cert-manager")[0])
			injectCA(t, ca)
			checkTrustsOnly(t, ca)
		})
	}
}

// switchToCertManager follows the manual, from a release with another provider.
func switchToCertManager(t *testing.T) {
	u := newInstaller(t)
	commands := harness.DocumentedCommands(t, certificatesPage, "### Switch to cert-manager")
	request, readCA, serve, handOver := commands[0], commands[2], commands[3], commands[4]
	u.shell(request)
	ca := issueCertificate(t) // the second command waits for this

	t.Run("with a replica of the old certificate", func(t *testing.T) {
		startServer(t)
		harness.Eventually(t, func() error {
			return cluster.Client.Get(t.Context(), client.ObjectKey{Namespace: platform.Namespace, Name: "affinity-webhook.cozystack.io"}, &coordinationv1.Lease{})
		})
		checkUnderLoad(t, "the first step", podstream.All(), func(u *installer) {
			u.checkRejected("serves another certificate", "--set=certificates.provider=cert-manager")
			u.shell(readCA + "\n" + serve)
		})
	})
	startServer(t)
	podstream.WaitUntilEnforced(t, cluster.Client, podstream.All())
	finishRollout(t)

	u.shell(handOver)
	injectCA(t, ca)
	checkTrustsOnly(t, ca)
	podstream.WaitUntilEnforced(t, cluster.Client, podstream.All())
	// No other field manager is left on the Certificates.
	u.upgrade("--reuse-values", "--set=certificates.leaf.duration=700h")
}

func TestCertificates_DocumentedCommandsReplaceLeakedKeys(t *testing.T) {
	const reminder = "still trusts an earlier CA"
	u := newInstaller(t)
	u.install(currentChart, helmProvider)
	finishRollout(t)
	readCA := func(suffix string) []byte {
		return get(t, platform.Server+"-helm-tls"+suffix, &corev1.Secret{}).Data["ca.crt"]
	}
	leaked := [][]byte{readCA(""), readCA("-next")}

	commands := harness.DocumentedCommands(t, certificatesPage, "### With the helm provider")
	for i, command := range commands {
		out := u.shell(command)
		finishRollout(t)
		want := strings.HasPrefix(command, "helm") && i < len(commands)-1
		if got := strings.Contains(out, reminder); got != want {
			t.Errorf("command %d says that the API server %s: %t, want %t", i+1, reminder, got, want)
		}
	}
	checkTrustsOnly(t, readCA(""), readCA("-next"))
	for _, ca := range leaked {
		if bytes.Equal(ca, readCA("")) || bytes.Equal(ca, readCA("-next")) {
			t.Error("a leaked certificate is still in use")
		}
	}
}
