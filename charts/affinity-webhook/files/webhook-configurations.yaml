# The webhook entries that a value can turn on or off, by the suffix of their configuration's name. An
# entry that is not listed is always on, in the main configuration. Helm applies the configurations in
# this order, and the main one last, so that an entry is turned on before the one that it replaces is
# turned off.
#
# The entries under -added are on by default, and a new installation has them in the main configuration.
# They get their own only if the installed main configuration lacks them.

MutatingWebhookConfiguration:
  - suffix: -no-pod-labels
    # Argo CD prunes first, and then applies by name. These annotations give it Helm's order. A webhook configuration
    # has no health check, so the early wave does not hold up a first installation. Other configurations must not be
    # pruned last: that waits for the rollout, so they would call replicas that no longer have their flags.
    annotations:
      argocd.argoproj.io/sync-wave: "-1"
      argocd.argoproj.io/sync-options: PruneLast=true
    entries:
      - mutate-pod-inject
      - mutate-pod-binary
      - mutate-pod-pinned
      - mutate-pod-inject-by-platform
      - mutate-pod-warn-inject
      - mutate-pod-warn-binary
      - mutate-pod-warn-pinned
      - mutate-pod-warn-inject-by-platform
      - mutate-pod-audit-inject
      - mutate-pod-audit-binary
      - mutate-pod-audit-pinned
      - mutate-pod-audit-inject-by-platform
      - mutate-pod-platform-inject
      - mutate-pod-platform-binary
      - mutate-pod-platform-pinned
      - mutate-pod-platform-inject-by-platform
      - mutate-pod-all-inject
      - mutate-pod-all-binary
      - mutate-pod-all-pinned
      - mutate-pod-all-inject-by-platform
  - suffix: -platform-namespaces
    entries:
      - mutate-pod-platform
      - mutate-helmrelease-platform
      - settle-helmrelease-platform
      - restore-pod-platform
      - mutate-workload-platform
      - mutate-injected-daemonset-platform
      - mutate-pod-all
      - mutate-helmrelease-all
      - settle-helmrelease-all
      - restore-pod-all
      - mutate-workload-all
      - mutate-injected-daemonset-all
  - suffix: -added
    entries:
      - mutate-pod
      - mutate-pod-warn
      - mutate-pod-audit

ValidatingWebhookConfiguration:
  - suffix: -reserved-nodes
    entries:
      - reserved-nodes
      - reserved-nodes-closed
      - reserved-nodes-labelled
      - reserved-nodes-platform-deny
  - suffix: -platform-namespaces
    entries:
      - validate-pod-platform
      - validate-pod-platform-binary
      - validate-workload-platform
      - validate-helmrelease-platform
      - validate-helmrelease-platform-class
      - validate-application-platform
      - warn-metadata-platform
      - validate-pod-all
      - validate-pod-all-binary
      - validate-workload-all
      - validate-helmrelease-all
      - validate-helmrelease-all-class
      - validate-application-all
      - warn-metadata-all
  - suffix: -added
    entries:
      - validate-application
      - warn-metadata
      - preview-impact
