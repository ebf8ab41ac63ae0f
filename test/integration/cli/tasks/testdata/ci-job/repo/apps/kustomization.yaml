namespace: shop
resources: [web.yaml]
commonLabels: {team: shop} # kustomize warns about this field
