package status

import "github.com/cozystack/affinityclass/cmd/internal/scan/inventory"

// The reasons of the findings that only this command reports.
//
//reference:table status
const (
	// reasonCRDTerminating means that the AffinityClass CRD is being deleted. See
	// docs/operations/outages.md#the-crd-was-deleted.
	reasonCRDTerminating = "CRDTerminating"

	// reasonLeftoverConfiguration means that a webhook configuration that the chart has replaced was not pruned, so
	// each request is reviewed twice.
	reasonLeftoverConfiguration = "LeftoverConfiguration"

	// reasonReleaseWithoutClass means that a release has no class, although its Tenant has a default.
	reasonReleaseWithoutClass = "ReleaseWithoutClass"

	// reasonNoNodeAgent means that a DaemonSet misses reserved nodes, because it is annotated as no node agent. See
	// docs/reference/rules.md#who-may-write-a-node-agent.
	reasonNoNodeAgent = "NoNodeAgent"

	// reasonPolicyMissing means that an outage would admit any Pod, because an admission policy of the chart is not bound.
	reasonPolicyMissing = "PolicyMissing"

	// reasonWaitNotStarted means that an outage may admit any Pod, because the server has not published which Pods may
	// start.
	reasonWaitNotStarted = "WaitNotStarted"

	// reasonWebhookSkipped means that classes have no effect in a namespace, because a provider keeps it from the
	// mutating webhook. See docs/install/platforms.md#namespaces-that-skip-the-webhook.
	reasonWebhookSkipped = "WebhookSkipped"

	// reasonVerdictUnknown means that the verdict on a workload could not be determined.
	reasonVerdictUnknown = "VerdictUnknown"
)

// The reasons about the installation. Their messages need no explanation, so the manual only lists them.
//
//reference:table installation
const (
	reasonKubernetesTooOld     = "KubernetesTooOld"
	reasonNoCertManager        = "NoCertManager"
	reasonNotAdmin             = "NotAdmin"
	reasonNotInstalled         = "NotInstalled"
	reasonCRDsMissing          = "CRDsMissing"
	reasonNoDeployment         = "NoDeployment"
	reasonSettingsUnread       = "SettingsUnread"
	reasonServerDown           = "ServerDown"
	reasonServerDegraded       = "ServerDegraded"
	reasonReplicasOnOneNode    = "ReplicasOnOneNode"
	reasonTokenRejected        = "TokenRejected"
	reasonOwnerRoleMissing     = "OwnerRoleMissing"
	reasonCertificateExpired   = "CertificateExpired"
	reasonCertificateExpiring  = "CertificateExpiring"
	reasonWebhookNotConfigured = "WebhookNotConfigured"
	reasonWebhookUnreachable   = "WebhookUnreachable"
	reasonWebhookNotCalled     = "WebhookNotCalled"
	reasonProbeFailed          = "ProbeFailed"
	reasonNotGoverned          = "NotGoverned"
)

const reasonUnread = string(inventory.ReasonUnread)
