# Prometheus alerts; see docs/operations/monitoring.md. This is not a Helm template: Prometheus
# expands the expressions in braces.
groups:
  - name: affinity-webhook
    rules:
      - alert: AffinityWebhookAbsent
        expr: absent(affinity_certificate_expiry_seconds)
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: No replica of the affinity webhook answers
          description: >-
            No Pod is created in a governed namespace. See "When it is away" in docs/operations.md.
      - alert: AffinityWebhookCannotTell
        expr: sum(rate(affinity_review_total{verdict="Unknown"}[5m])) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The affinity webhook cannot read what it must judge by
          description: >-
            Owners or classes cannot be read, or Pods come without the terms that were added to them (reason BinaryLost),
            so Pods wait. The server's log names the object and the error.
      - alert: AffinityOwnerKindForbidden
        expr: sum(rate(affinity_review_total{verdict="Unknown",reason="OwnerForbidden"}[15m])) > 0
        labels:
          severity: warning
        annotations:
          summary: Pods are owned by a kind that the affinity webhook may not read
          description: >-
            Extend the chart's value extraOwnerKinds; the refusal and the server's log name the kind.
      - alert: AffinityWebhookPanic
        # "p.*" matches why="panic" and why="preview". The second clause catches the first panic,
        # which creates the series and so is invisible to increase().
        expr: >-
          increase(affinity_review_failed_total{why=~"p.*"}[15m]) > 0
          or affinity_review_failed_total{why="panic"} unless affinity_review_failed_total{why="panic"} offset 15m
        labels:
          severity: warning
        annotations:
          summary: A review ended in a panic
          description: >-
            A fault of the server; its log holds the stack. The Pod was refused with 500; of why preview, only
            the preview of a dry run was left out.
      - alert: AffinityCertificateExpiring
        expr: min(affinity_certificate_expiry_seconds) < 259200
        labels:
          severity: critical
        annotations:
          summary: The affinity webhook's certificate expires in {{ $value | humanizeDuration }}
          description: >-
            Renewal does not work. After the end no Pod is created in a governed namespace.
      - alert: AffinityInventoryOld
        expr: max(affinity_inventory_age_seconds) > 900
        labels:
          severity: warning
        annotations:
          summary: The affinity webhook has heard nothing of nodes or Pods for {{ $value | humanizeDuration }}
          description: >-
            A watch or a list of nodes, Pods or namespaces fails; the server's log says which. Previews
            of dry runs are of that time, and a Pod with require_with_tag is held against live lists.
      - alert: AffinityWatchStopped
        expr: max by (resource) (affinity_watch_age_seconds) > 900
        labels:
          severity: critical
        annotations:
          summary: The affinity webhook has heard nothing of {{ $labels.resource }} for {{ $value | humanizeDuration }}
          description: >-
            Their watch fails; the server's log says why. What was allowed then is let in still: a class that
            was withdrawn from a tenant since, or an exemption that was deleted.
      - alert: AffinityUnknownMode
        expr: max by (namespace) (affinity_unknown_mode) > 0
        labels:
          severity: warning
        annotations:
          summary: The mode of namespace {{ $labels.namespace }} means nothing
          description: >-
            Its label affinity.cozystack.io/enforce is none of audit, deny and warn, and counts as deny.
      - alert: AffinityReviewsSlow
        expr: histogram_quantile(0.99, sum by (le) (rate(affinity_review_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: One review in a hundred takes {{ $value | humanizeDuration }} or longer
          description: >-
            The API server is slow, or the server has too little CPU. The webhooks give up at 5 s.
