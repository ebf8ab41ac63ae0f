# Prometheus alerts. docs/reference/metrics.md is generated from their descriptions. This is not a Helm
# template: Prometheus expands the expressions in braces.
groups:
  - name: affinity-webhook
    rules:
      - alert: AffinityWebhookAbsent
        expr: absent(affinity_certificate_expiry_seconds)
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: No replica of the affinity webhook is running
          description: >-
            No replica of the server is up, so Pods that need it cannot be created. See
            docs/operations/outages.md.
      - alert: AffinityWebhookUnreachable
        # These are metrics of the API server. It counts a failed call in one of them, by failurePolicy.
        expr: >-
          sum(rate(apiserver_admission_webhook_rejection_count{name=~".*-pod.*.affinity.cozystack.io",error_type="calling_webhook_error"}[5m])) > 0
          or sum(rate(apiserver_admission_webhook_fail_open_count{name=~".*-pod.*.affinity.cozystack.io"}[5m])) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: The API server cannot call the affinity webhook
          description: >-
            The API server cannot call the server, so Pods that need it cannot be created. Run affinityctl
            status, and check the certificate, the Service and the network policy.
      - alert: AffinityPodsWaiting
        expr: sum(rate(apiserver_validating_admission_policy_check_total{policy=~".*-wait-for-server",enforcement_action="deny"}[5m])) > 0
        for: 6m
        labels:
          severity: critical
        annotations:
          summary: New Pods are rejected because the affinity webhook does not answer
          description: >-
            Pods are rejected because the server is down, is overloaded or cannot read their owners. See
            docs/operations/outages.md.
      - alert: AffinityWebhookCannotTell
        expr: sum(rate(affinity_review_total{verdict="Unknown"}[5m])) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The affinity webhook is denying Pods that it cannot evaluate
          description: >-
            Pods are rejected because the server cannot read their owners or class, or because something removed
            their affinity terms (BinaryLost). The server's log has the error.
      - alert: AffinityOwnerKindForbidden
        expr: sum(rate(affinity_review_total{verdict="Unknown",reason="OwnerForbidden"}[15m])) > 0
        labels:
          severity: warning
        annotations:
          summary: Pods are denied because the affinity webhook may not read their owner's kind
          description: >-
            The server may not read the owner of a Pod. Add the kind that the server's log names to the chart
            value extraOwnerKinds.
      - alert: AffinityWebhookPanic
        # "p.*" matches why="panic" and why="preview".
        expr: increase(affinity_review_failed_total{why=~"p.*"}[15m]) > 0
        labels:
          severity: warning
        annotations:
          summary: The affinity webhook panicked while handling a request
          description: >-
            The server panicked while it handled a request. In deny mode, it denied the Pod, unless only a
            preview panicked. Report a bug with the stack trace from the server's log.
      - alert: AffinityCertificateExpiring
        expr: min(affinity_certificate_expiry_seconds) < 259200
        labels:
          severity: critical
        annotations:
          summary: The affinity webhook's certificate expires in {{ $value | humanizeDuration }}
          description: >-
            The server's certificate expires in less than three days, which would cause an outage. Renew it. See
            docs/install/certificates.md.
      - alert: AffinityInventoryOld
        expr: max(affinity_inventory_age_seconds) > 900
        labels:
          severity: warning
        annotations:
          summary: The affinity webhook's cache of nodes and Pods has not been updated for {{ $value | humanizeDuration }}
          description: >-
            A watch of nodes, Pods or namespaces has had no update for 15 minutes, so previews use a stale
            cache. The server's log names the watch.
      - alert: AffinityWatchStopped
        expr: max by (resource) (affinity_watch_age_seconds) > 900
        labels:
          severity: critical
        annotations:
          summary: The affinity webhook's cache of {{ $labels.resource }} has not been updated for {{ $value | humanizeDuration }}
          description: >-
            A watch has had no update for 15 minutes, so the server admits Pods by a stale policy. The server's
            log has the error. If you deleted the watched CRD on purpose, restart the server.
      - alert: AffinityUnknownMode
        expr: max by (namespace) (affinity_unknown_mode) > 0
        labels:
          severity: warning
        annotations:
          summary: Namespace {{ $labels.namespace }} has an invalid enforcement mode
          description: >-
            A namespace has an invalid mode, which counts as deny. Set its label affinity.cozystack.io/enforce
            to audit, warn or deny.
      - alert: AffinityReviewsSlow
        expr: histogram_quantile(0.99, sum by (le) (rate(affinity_review_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The affinity webhook's 99th percentile latency is {{ $value | humanizeDuration }}
          description: >-
            More than 1% of requests take over half a second. Check the API server's latency and the server's
            CPU usage. The admission timeout is 5 s.
