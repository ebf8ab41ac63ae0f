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
            No replica of the server is up, so Pods cannot be created in namespaces in deny mode. With
            waitForServer, other Pods that may need the server are rejected too. See docs/operations/outages.md.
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
            The API server cannot call the server, although replicas may be running. Pods in deny mode are
            rejected. With waitForServer, other Pods that may need the server are rejected too.
            Run affinityctl status, and check the
            certificate, the Service and the network policy. This alert works only if Prometheus scrapes the API server.
      - alert: AffinityPodsWaiting
        expr: sum(rate(apiserver_validating_admission_policy_check_total{policy=~".*-wait-for-server",enforcement_action="deny"}[5m])) > 0
        for: 6m
        labels:
          severity: critical
        annotations:
          summary: New Pods are rejected because the affinity webhook does not answer
          description: >-
            The server is down, is overloaded or cannot read the owners of some Pods. Those Pods are rejected until
            it recovers. See docs/operations/outages.md. This alert works
            only if Prometheus scrapes the API server.
      - alert: AffinityWebhookCannotTell
        expr: sum(rate(affinity_review_total{verdict="Unknown"}[5m])) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The affinity webhook is denying Pods that it cannot evaluate
          description: >-
            Pods are rejected because they cannot be evaluated. The server cannot read a Pod's owners or class,
            or something removed the affinity terms that it added to a Pod (reason BinaryLost). The server's log
            names the object and the error.
      - alert: AffinityOwnerKindForbidden
        expr: sum(rate(affinity_review_total{verdict="Unknown",reason="OwnerForbidden"}[15m])) > 0
        labels:
          severity: warning
        annotations:
          summary: Pods are denied because the affinity webhook may not read their owner's kind
          description: >-
            The server may not read the owner of a Pod. Add the owner's kind to the chart value extraOwnerKinds.
            The denial and the server's log name the kind.
      - alert: AffinityWebhookPanic
        # "p.*" matches why="panic" and why="preview".
        expr: increase(affinity_review_failed_total{why=~"p.*"}[15m]) > 0
        labels:
          severity: warning
        annotations:
          summary: The affinity webhook panicked while handling a request
          description: >-
            The server panicked while it handled a request. Report a bug with the stack trace from the server's
            log. In deny mode the Pod was denied with status 500, and in warn and audit mode it was admitted
            with a warning. With why="preview", only a preview was skipped.
      - alert: AffinityCertificateExpiring
        expr: min(affinity_certificate_expiry_seconds) < 259200
        labels:
          severity: critical
        annotations:
          summary: The affinity webhook's certificate expires in {{ $value | humanizeDuration }}
          description: >-
            The server's certificate expires in less than three days. Once it expires, Pods cannot be created in
            namespaces in deny mode. Renew it. See docs/install/certificates.md.
      - alert: AffinityInventoryOld
        expr: max(affinity_inventory_age_seconds) > 900
        labels:
          severity: warning
        annotations:
          summary: The affinity webhook's cache of nodes and Pods has not been updated for {{ $value | humanizeDuration }}
          description: >-
            A watch or list of nodes, Pods or namespaces has had no update for 15 minutes. The server's log
            names the failing watch. Previews use the stale cache. A Pod with require_with_tag is checked
            against live lists.
      - alert: AffinityWatchStopped
        expr: max by (resource) (affinity_watch_age_seconds) > 900
        labels:
          severity: critical
        annotations:
          summary: The affinity webhook's cache of {{ $labels.resource }} has not been updated for {{ $value | humanizeDuration }}
          description: >-
            A watch has had no update for 15 minutes. The server's log has the error. Until the watch recovers,
            the server admits Pods by the stale policy, even if a class was withdrawn from a tenant or an
            exemption was deleted. If you deleted the watched CRD on purpose, restart the server.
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
