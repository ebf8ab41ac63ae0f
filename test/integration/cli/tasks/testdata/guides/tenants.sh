zone_class dc1 dc1
labelled_namespace shop
deploy shop web 'affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: web}}}]}}'
kubectl patch deployment web -n shop -p '{"spec":{"replicas":3}}'
kubectl rollout status deployment web -n shop --timeout=2m
