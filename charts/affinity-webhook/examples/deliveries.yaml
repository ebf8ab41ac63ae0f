# Values that pass a class to well-known charts: helm upgrade ... -f examples/deliveries.yaml
# The entries come from `affinityctl deliver` and were verified with `affinityctl check --delivery`.
# Each version below passed with both values and postRenderer delivery, for a class of one label and
# for a class of two terms and a toleration. None was installed on a cluster.
deliveries:
  # 41.3.0: closed schema
  - chart: traefik
    delivery: values
    values:
      affinity: affinity
      nodeSelector: nodeSelector
      tolerations: tolerations
  # 4.15.1: two hook Jobs have no `affinity` value; use `postRenderer` for a class with terms
  - chart: ingress-nginx
    delivery: values
    values:
      controller.admissionWebhooks.patch.nodeSelector: nodeSelector
      controller.admissionWebhooks.patch.tolerations: tolerations
      controller.affinity: affinity
      controller.nodeSelector: nodeSelector
      controller.tolerations: tolerations
      defaultBackend.affinity: affinity
      defaultBackend.nodeSelector: nodeSelector
      defaultBackend.tolerations: tolerations
  # 1.21.1: closed schema
  - chart: cert-manager
    delivery: values
    values:
      affinity: affinity
      cainjector.affinity: affinity
      cainjector.nodeSelector: nodeSelector
      cainjector.tolerations: tolerations
      global.nodeSelector: nodeSelector
      nodeSelector: nodeSelector
      startupapicheck.affinity: affinity
      startupapicheck.nodeSelector: nodeSelector
      startupapicheck.tolerations: tolerations
      tolerations: tolerations
      webhook.affinity: affinity
      webhook.nodeSelector: nodeSelector
      webhook.tolerations: tolerations
  # 88.5.3: includes subcharts
  - chart: kube-prometheus-stack
    delivery: values
    values:
      alertmanager.alertmanagerSpec.affinity: affinity
      alertmanager.alertmanagerSpec.nodeSelector: nodeSelector
      alertmanager.alertmanagerSpec.tolerations: tolerations
      crds.upgradeJob.affinity: affinity
      crds.upgradeJob.nodeSelector: nodeSelector
      crds.upgradeJob.tolerations: tolerations
      grafana.affinity: affinity
      grafana.nodeSelector: nodeSelector
      grafana.tolerations: tolerations
      kube-state-metrics.affinity: affinity
      kube-state-metrics.nodeSelector: nodeSelector
      kube-state-metrics.tolerations: tolerations
      prometheus-node-exporter.affinity: affinity
      prometheus-node-exporter.nodeSelector: nodeSelector
      prometheus-node-exporter.tolerations: tolerations
      prometheus.prometheusSpec.affinity: affinity
      prometheus.prometheusSpec.nodeSelector: nodeSelector
      prometheus.prometheusSpec.tolerations: tolerations
      prometheusOperator.admissionWebhooks.deployment.affinity: affinity
      prometheusOperator.admissionWebhooks.deployment.nodeSelector: nodeSelector
      prometheusOperator.admissionWebhooks.deployment.tolerations: tolerations
      prometheusOperator.admissionWebhooks.patch.affinity: affinity
      prometheusOperator.admissionWebhooks.patch.nodeSelector: nodeSelector
      prometheusOperator.admissionWebhooks.patch.tolerations: tolerations
      prometheusOperator.affinity: affinity
      prometheusOperator.nodeSelector: nodeSelector
      prometheusOperator.tolerations: tolerations
      thanosRuler.thanosRulerSpec.affinity: affinity
      thanosRuler.thanosRulerSpec.nodeSelector: nodeSelector
      thanosRuler.thanosRulerSpec.tolerations: tolerations
  # 0.170.0: closed schema; checked with `mode` and `image.repository` set
  - chart: opentelemetry-collector
    delivery: values
    values:
      affinity: affinity
      nodeSelector: nodeSelector
      tolerations: tolerations
  # 3.13.1
  - chart: metrics-server
    delivery: values
    values:
      affinity: affinity
      nodeSelector: nodeSelector
      tolerations: tolerations
  # 1.21.1: checked with `policy` set
  - chart: external-dns
    delivery: values
    values:
      affinity: affinity
      nodeSelector: nodeSelector
      tolerations: tolerations
  # 10.1.1: checked without its optional subchart
  - chart: argo-cd
    delivery: values
    values:
      applicationSet.affinity: affinity
      applicationSet.nodeSelector: nodeSelector
      applicationSet.tolerations: tolerations
      commitServer.affinity: affinity
      commitServer.nodeSelector: nodeSelector
      commitServer.tolerations: tolerations
      controller.affinity: affinity
      controller.nodeSelector: nodeSelector
      controller.tolerations: tolerations
      dex.affinity: affinity
      dex.nodeSelector: nodeSelector
      dex.tolerations: tolerations
      global.affinity: affinity
      global.nodeSelector: nodeSelector
      global.tolerations: tolerations
      notifications.affinity: affinity
      notifications.nodeSelector: nodeSelector
      notifications.tolerations: tolerations
      redis-ha.affinity: affinity
      redis-ha.haproxy.affinity: affinity
      redis-ha.haproxy.tolerations: tolerations
      redis-ha.tolerations: tolerations
      redis.affinity: affinity
      redis.nodeSelector: nodeSelector
      redis.tolerations: tolerations
      redisSecretInit.affinity: affinity
      redisSecretInit.nodeSelector: nodeSelector
      redisSecretInit.tolerations: tolerations
      repoServer.affinity: affinity
      repoServer.nodeSelector: nodeSelector
      repoServer.tolerations: tolerations
      server.affinity: affinity
      server.nodeSelector: nodeSelector
      server.tolerations: tolerations
  # 2.9.0: checked without its optional subchart
  - chart: external-secrets
    delivery: values
    values:
      affinity: affinity
      certController.affinity: affinity
      certController.nodeSelector: nodeSelector
      certController.tolerations: tolerations
      global.affinity: affinity
      global.nodeSelector: nodeSelector
      global.tolerations: tolerations
      nodeSelector: nodeSelector
      tolerations: tolerations
      webhook.affinity: affinity
      webhook.nodeSelector: nodeSelector
      webhook.tolerations: tolerations
  # 1.19.1
  - chart: harbor
    delivery: values
    values:
      core.affinity: affinity
      core.nodeSelector: nodeSelector
      core.tolerations: tolerations
      database.internal.affinity: affinity
      database.internal.nodeSelector: nodeSelector
      database.internal.tolerations: tolerations
      exporter.affinity: affinity
      exporter.nodeSelector: nodeSelector
      exporter.tolerations: tolerations
      jobservice.affinity: affinity
      jobservice.nodeSelector: nodeSelector
      jobservice.tolerations: tolerations
      nginx.affinity: affinity
      nginx.nodeSelector: nodeSelector
      nginx.tolerations: tolerations
      portal.affinity: affinity
      portal.nodeSelector: nodeSelector
      portal.tolerations: tolerations
      redis.internal.affinity: affinity
      redis.internal.nodeSelector: nodeSelector
      redis.internal.tolerations: tolerations
      registry.affinity: affinity
      registry.nodeSelector: nodeSelector
      registry.tolerations: tolerations
      trivy.affinity: affinity
      trivy.nodeSelector: nodeSelector
      trivy.tolerations: tolerations
