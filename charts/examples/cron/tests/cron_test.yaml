suite: a chart with a CronJob and a hook
release:
  name: backup
  namespace: shop
templates:
  - cronjob.yaml
  - hook.yaml
tests:
  - it: applies the class to the CronJob
    template: cronjob.yaml
    set:
      affinityClass: dc1
      _scheduling.nodeSelector: {topology.kubernetes.io/zone: dc1}
    asserts:
      - equal:
          path: spec.jobTemplate.spec.template.spec.nodeSelector
          value: {topology.kubernetes.io/zone: dc1}

  - it: applies the class to the hook
    template: hook.yaml
    set:
      _scheduling.nodeSelector: {topology.kubernetes.io/zone: dc1}
    asserts:
      - exists: {path: 'metadata.annotations["helm.sh/hook"]'}
      - equal:
          path: spec.template.spec.nodeSelector
          value: {topology.kubernetes.io/zone: dc1}

  - it: applies node selector terms to both
    set:
      _scheduling.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms: &terms
        - matchExpressions:
            - {key: topology.kubernetes.io/zone, operator: In, values: [dc1, dc2]}
    asserts:
      - template: cronjob.yaml
        equal:
          path: spec.jobTemplate.spec.template.spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms
          value: *terms
      - template: hook.yaml
        equal:
          path: spec.template.spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms
          value: *terms

  - it: renders no constraints without _scheduling
    asserts:
      - template: cronjob.yaml
        equal:
          path: spec.jobTemplate.spec.template.spec
          value:
            restartPolicy: Never
            containers: [{name: main, image: example.com/backup:1, args: [run]}]
      - template: hook.yaml
        equal:
          path: spec.template.spec
          value:
            restartPolicy: Never
            containers: [{name: main, image: example.com/backup:1, args: [check]}]
