apiVersion: podium.dev/v1
kind: Lesson
title: "Maximum pods per node"
theme: resources
level: 1
minutes: 2
question: >-
  `node-a` has 61 of 64 CPU free and runs its maximum of 3 pods. `node-b` is nearly full. Where is `shop/tiny`
  scheduled?
ask: where
pod: shop/tiny
answer: node-b
explanation: |
  The pod count is a resource like CPU, limited by `allocatable.pods`. `node-a` is at its limit, so it is rejected with
  `Too many pods` regardless of its free CPU.
---
apiVersion: v1
kind: Node
metadata: {name: node-a, labels: {kubernetes.io/hostname: node-a}}
status: {allocatable: {cpu: "64", memory: "256Gi", pods: "3"}}
---
apiVersion: v1
kind: Node
metadata: {name: node-b, labels: {kubernetes.io/hostname: node-b}}
status: {allocatable: {cpu: "4", memory: "8Gi", pods: "110"}}
---
apiVersion: v1
kind: Pod
metadata: {name: a-0, namespace: shop}
spec:
  nodeName: node-a
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "1", memory: "1Gi"}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: a-1, namespace: shop}
spec:
  nodeName: node-a
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "1", memory: "1Gi"}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: a-2, namespace: shop}
spec:
  nodeName: node-a
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "1", memory: "1Gi"}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: b-1, namespace: shop}
spec:
  nodeName: node-b
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "3500m", memory: "6Gi"}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: tiny, namespace: shop}
spec: {containers: [{name: main, image: "app:1", resources: {requests: {cpu: "100m", memory: "64Mi"}}}]}
