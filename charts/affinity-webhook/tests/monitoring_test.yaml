suite: alerts and dashboard
release:
  name: affinity-webhook
  namespace: affinity-system
templates:
  - monitoring/prometheusrule.yaml
  - monitoring/dashboard.yaml
tests:
  - it: creates neither by default
    asserts:
      - hasDocuments: {count: 0}

  - it: creates a PrometheusRule with all alerts
    template: monitoring/prometheusrule.yaml
    set:
      prometheusRule: {enabled: true, labels: {release: prometheus}}
    asserts:
      - isKind: {of: PrometheusRule}
      - equal: {path: metadata.namespace, value: affinity-system}
      - equal: {path: metadata.labels.release, value: prometheus}
      - lengthEqual: {path: "spec.groups[0].rules", count: 11}
      - equal: {path: "spec.groups[0].rules[0].alert", value: AffinityWebhookAbsent}
      - equal: {path: "spec.groups[0].rules[0].labels.severity", value: critical}

  - it: does not expand Prometheus templates
    template: monitoring/prometheusrule.yaml
    set:
      prometheusRule.enabled: true
    asserts:
      - matchRegex:
          path: spec.groups[0].rules[6].annotations.summary
          pattern: '\{\{ \$value \| humanizeDuration \}\}$'

  - it: labels the dashboard for Grafana's sidecar
    template: monitoring/dashboard.yaml
    set:
      dashboard: {enabled: true, labels: {grafana_folder: platform}}
    asserts:
      - isKind: {of: ConfigMap}
      - equal: {path: metadata.name, value: affinity-webhook-dashboard}
      - equal: {path: metadata.labels.grafana_dashboard, value: "1"}
      - equal: {path: metadata.labels.grafana_folder, value: platform}
      - matchRegex: {path: 'data["affinity-webhook.json"]', pattern: '^\{\n'}
      - matchRegex: {path: 'data["affinity-webhook.json"]', pattern: '\{\{verdict\}\}'}

  - it: rejects an unknown dashboard value
    set:
      dashboard.interval: 30s
    asserts:
      - failedTemplate: {errorPattern: "dashboard"}
