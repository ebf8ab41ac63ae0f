package controlplane

import (
	"fmt"
	"os"

	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
)

// This file gives the API server a client certificate for its calls to admission webhooks.

const admissionConfigFile = "admission.yaml"

const admissionConfig = `apiVersion: apiserver.config.k8s.io/v1
kind: AdmissionConfiguration
plugins:
- name: ValidatingAdmissionWebhook
  configuration: {apiVersion: apiserver.config.k8s.io/v1, kind: WebhookAdmissionConfiguration, kubeConfigFile: %[1]q}
- name: MutatingAdmissionWebhook
  configuration: {apiVersion: apiserver.config.k8s.io/v1, kind: WebhookAdmissionConfiguration, kubeConfigFile: %[1]q}
`

// WebhookClientCA returns the file with the CA of the certificate that the API server presents to webhooks. It
// returns "" unless Options.WebhookClientCertificate is set.
func (cp *ControlPlane) WebhookClientCA() string {
	if !cp.options.WebhookClientCertificate {
		return ""
	}
	return cp.path("ca.crt")
}

func (cp *ControlPlane) writeAdmissionConfig() error {
	pair, err := cp.authority.IssueClient(APIServer)
	if err != nil {
		return err
	}

	config, path := clientcmdapi.NewConfig(), cp.kubeconfig("webhook-client")
	config.AuthInfos["*"] = &clientcmdapi.AuthInfo{ClientCertificateData: pair.Cert, ClientKeyData: pair.Key}
	if err := clientcmd.WriteToFile(*config, path); err != nil {
		return fmt.Errorf("write the kubeconfig for calls to webhooks: %w", err)
	}
	return os.WriteFile(cp.path(admissionConfigFile), fmt.Appendf(nil, admissionConfig, path), 0o600)
}
