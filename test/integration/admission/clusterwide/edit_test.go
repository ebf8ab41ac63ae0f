package clusterwide_test

import (
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admission/v1"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// The edit falls between the mutation and the validation of a Pod. kubectl and the ReplicaSet controller must send the
// Pod again without reporting an error.
func TestClassEdit_DeniesNoValidPod(t *testing.T) {
	c := start(t)
	edits := c.startEditingWebhook(t)

	for mode, labels := range map[string]string{
		"standard": "",
		"deny":     `labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}, `,
	} {
		c.createNamespace(t, mode, labels+"annotations: {affinity.cozystack.io/default-class: spare}")
		selectPool := func(pool string) {
			c.expect(t, 0, "patched", "", fmt.Sprintf(`kubectl patch affinityclass spare --type=merge -p {"spec":{"nodeSelector":{"pool":%q}}}`, pool))
			c.await(t, 0, "pool=<"+pool+">", pod(mode, "probe", ""), selector)
		}

		selectPool("old")
		_, original := c.run(t, pod(mode, "copy", ""), dryRun+" -o json")
		original = original[strings.Index(original, "{"):] // skip the warnings
		edits <- func() { selectPool("new") }
		c.expect(t, 0, "pool=<new>$", pod(mode, "bare", ""), create+" -o jsonpath=pool=<{.spec.nodeSelector.pool}>")

		// A copy has the old selector and the record of its injection. Only an admin may restore it.
		c.expect(t, 1, `\(Forbidden\).*pool=old conflicts`, original, dryRun+" --as developer")

		edits <- func() { selectPool("spare") }
		c.expect(t, 0, "created", workload("Deployment", mode, "web", ""), create)
		c.awaitNodes(t, mode, "web", "spare")
		c.await(t, 0, "SuccessfulCreate", "", "kubectl get events -n "+mode)
		if _, events := c.run(t, "", "kubectl get events -n "+mode); strings.Contains(events, "FailedCreate") || strings.Contains(events, "PolicyChanged") {
			t.Errorf("%s: the retry left an Event: %s", mode, events)
		}
	}
}

// startEditingWebhook starts a mutating webhook that runs after ours and changes no Pod. It runs a function from the
// channel while it holds the next Pod that is not a dry run.
func (c cluster) startEditingWebhook(t *testing.T) chan<- func() {
	t.Helper()
	edits := make(chan func(), 1)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var review admissionv1.AdmissionReview
		if err := json.NewDecoder(r.Body).Decode(&review); err != nil {
			t.Error(err)
			return
		}
		if !*review.Request.DryRun {
			select {
			case edit := <-edits:
				edit()
			default:
			}
		}

		review.Response = &admissionv1.AdmissionResponse{UID: review.Request.UID, Allowed: true, Warnings: []string{"the editing webhook was called"}}
		if err := json.NewEncoder(w).Encode(&review); err != nil {
			t.Error(err)
		}
	}))

	pair, err := c.ControlPlane.CA().IssueServing("127.0.0.1")
	objects.Must(t, err)
	certificate, err := tls.X509KeyPair(pair.Cert, pair.Key)
	objects.Must(t, err)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{certificate}, MinVersion: tls.VersionTLS12}
	server.StartTLS()
	t.Cleanup(server.Close)

	// The API server calls configurations in the order of their names.
	c.expect(t, 0, "created", fmt.Sprintf(`{apiVersion: admissionregistration.k8s.io/v1, kind: MutatingWebhookConfiguration, metadata: {name: zz-edit},
webhooks: [{name: edit.example.org, admissionReviewVersions: [v1], sideEffects: NoneOnDryRun, timeoutSeconds: 25, clientConfig: {url: %q, caBundle: %q},
rules: [{apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE]}]}]}`,
		server.URL, base64.StdEncoding.EncodeToString(c.ControlPlane.CA().CertPEM())), create)
	c.createNamespace(t, "probe", "")
	c.await(t, 0, "the editing webhook was called", pod("probe", "probe", ""), dryRun)
	return edits
}
