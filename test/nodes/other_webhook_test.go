package nodes

import (
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admission/v1"
	corev1 "k8s.io/api/core/v1"
	certutil "k8s.io/client-go/util/cert"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

const (
	meshNamespace = "mesh"
	// testHost is the address of this process in the network of cluster.sh.
	testHost = "10.88.0.1"
)

// meshWorkloads takes the address of a server. The Pod of hook forwards to it, so the webhook answers only while that
// Pod runs. The Deployment bystander is no part of the webhook.
const meshWorkloads = `
apiVersion: v1
kind: Namespace
metadata:
  name: ` + meshNamespace + `
  annotations: {affinity.cozystack.io/default-class: dc1}
---
apiVersion: v1
kind: Service
metadata: {name: hook, namespace: ` + meshNamespace + `}
spec:
  selector: {app: hook}
  ports: [{port: 443, targetPort: 8443}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: hook, namespace: ` + meshNamespace + `}
spec:
  selector:
    matchLabels: {app: hook}
  template:
    metadata:
      labels: {app: hook}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - {name: hook, image: "localhost/pause:1", imagePullPolicy: Never, command: [/busybox, nc, -ll, -p, "8443", -e, /busybox, nc, %q, %q]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: bystander, namespace: ` + meshNamespace + `}
spec:
  selector:
    matchLabels: {app: bystander}
  template:
    metadata:
      labels: {app: bystander}
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{name: app, image: "localhost/pause:1", imagePullPolicy: Never}]
`

// meshWebhook takes a CA. Like Linkerd's injector in its HA mode, it fails closed for the Pods of all other namespaces.
const meshWebhook = `
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata: {name: mesh}
webhooks:
  - name: mesh.example.org
    admissionReviewVersions: [v1]
    sideEffects: None
    failurePolicy: Fail
    timeoutSeconds: 2
    clientConfig:
      service: {name: hook, namespace: ` + meshNamespace + `}
      caBundle: %s
    namespaceSelector:
      matchExpressions: [{key: kubernetes.io/metadata.name, operator: NotIn, values: [kube-system, ` + meshNamespace + `]}]
    rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
`

// coldStartBesideWebhook deletes every Pod while the server and another webhook each reject the Pods of the other.
func (c *cluster) coldStartBesideWebhook(t *testing.T) {
	port, ca := serveAdmitAll(t)
	c.apply(t, fmt.Sprintf(meshWorkloads, testHost, port))
	defer c.kubectl(t, "delete", "namespace", meshNamespace)
	c.kubectl(t, "wait", "--for=condition=Available", "deployments", "--all", "--namespace", meshNamespace, "--timeout="+waitTimeout.String())
	c.apply(t, fmt.Sprintf(meshWebhook, base64.StdEncoding.EncodeToString(ca)))
	defer c.kubectl(t, "delete", "mutatingwebhookconfiguration", "mesh")
	waitUntil(t, "the leader has found the other webhook", func() error {
		needed := c.kubectl(t, "get", "validatingadmissionpolicy/"+release+"-outage", `--output=jsonpath={.metadata.annotations.webhook\.affinity\.cozystack\.io/needed-pods}`)
		if !slices.Contains(strings.Fields(needed), meshNamespace+",app,hook") {
			return fmt.Errorf("it needs the Pods %q", needed)
		}
		return nil
	})

	// The server goes down first, and then the other webhook. The last command deletes their Pending replacements. If the
	// server's Pods were still terminating then, each change of their status would double the backoff of their
	// ReplicaSet, and the recovery could take 17 minutes.
	c.kubectl(t, "cordon", allNodes)
	for _, name := range []string{namespace, coldNamespace, meshNamespace} {
		c.kubectl(t, "delete", "pods", "--all", "--namespace", name)
	}
	c.kubectl(t, "delete", "pods", "--all", "--all-namespaces")
	waitUntil(t, "each webhook rejects Pods", func() error {
		conditions := func(namespace string) string {
			return c.kubectl(t, "get", "replicasets", "--namespace", namespace, "--output=jsonpath={..conditions}")
		}
		if !strings.Contains(conditions(namespace), "mesh.example.org") || !strings.Contains(conditions(meshNamespace), "wait-for-server") {
			return errors.New("no condition says so")
		}
		return nil
	})
	c.kubectl(t, "uncordon", allNodes)

	c.waitForRollout(t)
	c.waitForPodsInTheirZones(t)
	waitUntil(t, "the bystander is ready in its class", func() error {
		pods := c.pods(t, meshNamespace)
		if !slices.ContainsFunc(pods, func(pod corev1.Pod) bool {
			return pod.Labels["app"] == "bystander" && !readySince(&pod).IsZero() && pod.Spec.NodeSelector[corev1.LabelTopologyZone] == "dc1"
		}) {
			return fmt.Errorf("it is not among the %d Pods", len(pods))
		}
		return nil
	})
}

// serveAdmitAll starts a webhook server that admits everything, and returns its port and its CA.
func serveAdmitAll(t *testing.T) (port string, ca []byte) {
	t.Helper()
	ca, key, err := certutil.GenerateSelfSignedCertKey("hook."+meshNamespace+".svc", nil, nil)
	objects.Must(t, err)
	pair, err := tls.X509KeyPair(ca, key)
	objects.Must(t, err)
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", testHost+":0")
	objects.Must(t, err)

	admitAll := func(w http.ResponseWriter, r *http.Request) {
		var review admissionv1.AdmissionReview
		if err := json.NewDecoder(r.Body).Decode(&review); err != nil || review.Request == nil {
			http.Error(w, "the body is no AdmissionReview", http.StatusBadRequest)
			return
		}
		review.Request, review.Response = nil, &admissionv1.AdmissionResponse{UID: review.Request.UID, Allowed: true}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(review) // the API server reports a failed call
	}
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: http.HandlerFunc(admitAll)}, TLS: &tls.Config{Certificates: []tls.Certificate{pair}}}
	server.StartTLS()
	t.Cleanup(server.Close)

	_, port, err = net.SplitHostPort(listener.Addr().String())
	objects.Must(t, err)
	return port, ca
}
