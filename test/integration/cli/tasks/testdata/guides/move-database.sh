# The volumes are created in advance, three in each zone, because KWOK's own volumes have no zone.
zone_class dc1 dc1
zone_class dc2 dc2
kubectl create namespace bank
echo '{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: zonal},
  provisioner: kubernetes.io/no-provisioner, volumeBindingMode: WaitForFirstConsumer}' | kubectl create -f -
for volume in dc1-0 dc1-1 dc1-2 dc2-0 dc2-1 dc2-2; do
	kubectl create -f - <<END
apiVersion: v1
kind: PersistentVolume
metadata: {name: $volume}
spec:
  storageClassName: zonal
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  local: {path: /data}
  nodeAffinity:
    required:
      nodeSelectorTerms: [{matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [${volume%-*}]}]}]
END
done

kubectl create -n bank -f - <<END
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: ledger
  annotations: {affinity.cozystack.io/class: dc1}
spec:
  replicas: 3
  serviceName: ledger
  selector: {matchLabels: {app: ledger}}
  template:
    metadata: {labels: {app: ledger}}
    spec:
      containers: [{name: db, image: postgres, volumeMounts: [{name: data, mountPath: /data}]}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {storageClassName: zonal, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
END
kubectl rollout status statefulset ledger -n bank --timeout=2m
