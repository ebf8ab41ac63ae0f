labelled_namespace team
deploy team hello
# The batch pool has no label and no taint yet, and a workload of another team needs one of its nodes.
kubectl label nodes dc3-batch-1 dc3-batch-2 pool-
kubectl taint nodes dc3-batch-1 dc3-batch-2 batch-
deploy other-team pinned 'nodeSelector: {kubernetes.io/hostname: dc3-batch-1}'
