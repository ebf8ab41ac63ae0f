apiVersion: batch/v1
kind: Job
metadata: {generateName: migrate-, namespace: shop}
spec: {parallelism: 2, template: {spec: {containers: [{name: main, image: "app:1", resources: {requests: {cpu: "1"}}}]}}}
---
apiVersion: example.org/v1
kind: Workflow
metadata: {generateName: build-}
spec: {container: {image: a}}
