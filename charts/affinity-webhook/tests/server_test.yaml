suite: the server
release:
  name: affinity-webhook
  namespace: affinity-system
templates:
  - server/config.yaml
  - server/deployment.yaml
  - server/networkpolicy.yaml
  - server/poddisruptionbudget.yaml
  - server/service.yaml
tests:
  - it: runs two replicas, spread over nodes and zones
    template: server/deployment.yaml
    asserts:
      - equal: {path: spec.replicas, value: 2}
      - equal: {path: "spec.template.spec.topologySpreadConstraints[0].topologyKey", value: kubernetes.io/hostname}
      - equal: {path: "spec.template.spec.topologySpreadConstraints[1].topologyKey", value: topology.kubernetes.io/zone}

  - it: never rolls out by taking a replica away first
    template: server/deployment.yaml
    asserts:
      - equal: {path: spec.strategy.rollingUpdate.maxUnavailable, value: 0}

  - it: runs with no right on its node
    template: server/deployment.yaml
    asserts:
      - equal: {path: spec.template.spec.securityContext.runAsNonRoot, value: true}
      - equal: {path: spec.template.spec.securityContext.seccompProfile.type, value: RuntimeDefault}
      - equal:
          path: spec.template.spec.containers[0].securityContext
          value:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}

  - it: records placements where it is told to
    template: server/deployment.yaml
    set:
      placementRecords: {enabled: true, keep: 48h}
    asserts:
      - contains: {path: "spec.template.spec.containers[0].args", content: --placement-records=48h}
      - contains: {path: "spec.template.spec.containers[0].args", content: --placement-records-namespace=affinity-system}

  - it: records reviews where it is told to
    template: server/deployment.yaml
    set:
      reviewRecords: {enabled: true}
    asserts:
      - contains: {path: "spec.template.spec.containers[0].args", content: --record-reviews=/reviews/$(POD_NAME)/reviews.jsonl}
      - contains: {path: "spec.template.spec.containers[0].env", content: {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}}
      - contains: {path: "spec.template.spec.containers[0].volumeMounts", content: {name: reviews, mountPath: /reviews}}
      - contains: {path: spec.template.spec.volumes, content: {name: reviews, emptyDir: {}}}

  - it: passes its options
    template: server/deployment.yaml
    set:
      server.lineageLabels: false
      server.tenantSource: helmreleases
      server.logLevel: 3
      server.kubeAPI: {qps: 50, burst: 90}
      server.extraArgs: [--extra]
    asserts:
      - equal:
          path: spec.template.spec.containers[0].args
          value:
            - --webhook-port=9443
            - --metrics-bind-address=:8080
            - --health-probe-bind-address=:8081
            - --cert-dir=/certs
            - --config=/config/config.yaml
            - --leader-elect
            - --owner-kinds-role=affinity-webhook-owner-kinds
            - --tenant-source=helmreleases
            - --excluded-namespaces=affinity-system,kube-system
            - --unsatisfiable-require=Deny
            - --lineage-labels=false
            - --previews=true
            - --kube-api-qps=50
            - --kube-api-burst=90
            - --zap-log-level=3
            - --extra

  - it: mounts the configuration of kube-scheduler
    template: server/deployment.yaml
    set:
      previews: {schedulerConfigMap: kube-scheduler}
    asserts:
      - contains:
          path: spec.template.spec.containers[0].args
          content: --scheduler-config=/scheduler/config.yaml
      - contains:
          path: spec.template.spec.containers[0].volumeMounts
          content: {name: scheduler, mountPath: /scheduler, readOnly: true}
      - contains:
          path: spec.template.spec.volumes
          content: {name: scheduler, configMap: {name: kube-scheduler}}

  - it: tells the server the limit of its memory
    template: server/deployment.yaml
    asserts:
      - equal:
          path: spec.template.spec.containers[0].env
          value:
            - name: MEMORY_LIMIT
              valueFrom: {resourceFieldRef: {resource: limits.memory}}

  - it: takes traffic only when it is ready
    template: server/deployment.yaml
    asserts:
      - equal: {path: "spec.template.spec.containers[0].readinessProbe.httpGet", value: {path: /readyz, port: probes}}
      - equal: {path: "spec.template.spec.containers[0].livenessProbe.httpGet", value: {path: /healthz, port: probes}}

  - it: serves the certificate that cert-manager issues
    template: server/deployment.yaml
    asserts:
      - equal: {path: "spec.template.spec.volumes[0].secret.secretName", value: affinity-webhook-tls}

  - it: is told how classes reach charts
    template: server/config.yaml
    set:
      deliveries: [{chart: traefik, delivery: values, values: {nodeSelector: nodeSelector}}]
    asserts:
      - equal:
          path: data["config.yaml"]
          value: |
            deliveries:
            - chart: traefik
              delivery: values
              values:
                nodeSelector: nodeSelector
            valuesFrom:
            - ConfigMap

  - it: takes a digest beside the tag
    template: server/deployment.yaml
    set:
      image: {repository: registry.example.org/a, tag: v1, digest: "sha256:0123456789012345678901234567890123456789012345678901234567890123"}
    asserts:
      - equal:
          path: spec.template.spec.containers[0].image
          value: registry.example.org/a:v1@sha256:0123456789012345678901234567890123456789012345678901234567890123

  - it: keeps one replica through drains, and an unready one holds no drain up
    template: server/poddisruptionbudget.yaml
    asserts:
      - equal: {path: spec.minAvailable, value: 1}
      - equal: {path: spec.unhealthyPodEvictionPolicy, value: AlwaysAllow}

  - it: is reached at the port that the webhooks name
    template: server/service.yaml
    asserts:
      - equal: {path: "spec.ports[0]", value: {name: webhook, port: 443, targetPort: webhook}}

  - it: asks the API server for a certificate
    template: server/deployment.yaml
    set:
      clients: {caConfigMap: callers, allowedNames: [kube-apiserver]}
    asserts:
      - contains: {path: "spec.template.spec.containers[0].args", content: --client-ca=/clients/ca.crt}
      - contains: {path: "spec.template.spec.containers[0].args", content: --client-allowed-names=kube-apiserver}
      - contains: {path: "spec.template.spec.containers[0].volumeMounts", content: {name: clients, mountPath: /clients, readOnly: true}}
      - contains: {path: spec.template.spec.volumes, content: {name: clients, configMap: {name: callers}}}

  - it: has no NetworkPolicy unless asked
    template: server/networkpolicy.yaml
    asserts:
      - hasDocuments: {count: 0}

  - it: lets the API server alone reach the webhooks
    template: server/networkpolicy.yaml
    set:
      networkPolicy: {enabled: true, apiServer: [{ipBlock: {cidr: 192.0.2.10/32}}]}
    asserts:
      - equal:
          path: spec.ingress
          value:
            - {from: [{ipBlock: {cidr: 192.0.2.10/32}}], ports: [{port: webhook}]}
            - {ports: [{port: metrics}, {port: probes}]}

  - it: refuses a NetworkPolicy that would let anybody in
    template: server/networkpolicy.yaml
    set:
      networkPolicy: {enabled: true}
    asserts:
      - failedTemplate: {errorPattern: "networkPolicy.apiServer"}
