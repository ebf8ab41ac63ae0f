apiVersion: batch/v1
kind: Job
metadata: {name: key, namespace: shop}
spec: {parallelism: 1, template: {metadata: {labels: {app: key}}, spec: {containers: [{name: main, image: "app:1", resources: {requests: {cpu: "1"}}}], tolerations: [{key: "${TAINT}", operator: Exists}]}}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: pool, namespace: shop}
spec: {parallelism: 1, template: {metadata: {labels: {app: pool}}, spec: {containers: [{name: main, image: "app:1", resources: {requests: {cpu: "1"}}}], tolerations: [{key: gpu, operator: Exists}], nodeSelector: {pool: "${POOL}"}}}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: other, namespace: shop}
spec: {parallelism: 1, template: {metadata: {labels: {app: other}}, spec: {containers: [{name: main, image: "app:1", resources: {requests: {cpu: "1"}}}], tolerations: [{key: spot, operator: Exists}]}}}
