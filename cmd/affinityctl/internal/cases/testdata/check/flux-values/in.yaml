apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: a-release-whose-name-is-longer-than-the-limit-of-helm-releases
  namespace: shop
spec:
  chart: {spec: {chart: web}}
  values:
    top: inline
    nested: {key: inline}
  valuesFrom:
    - {kind: ConfigMap, name: values, valuesKey: word, targetPath: nested.key}
    - {kind: ConfigMap, name: values, valuesKey: word, targetPath: top}
    - {kind: ConfigMap, name: values, valuesKey: quoted, targetPath: quoted}
    - {kind: ConfigMap, name: values, valuesKey: list, targetPath: literal, literal: true}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: values, namespace: shop}
data: {word: path, quoted: "'true'", list: "a,b"}
