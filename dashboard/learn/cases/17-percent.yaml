apiVersion: podium.dev/v1
kind: Lesson
title: "LeastAllocated scores percentages"
theme: scores
level: 1
minutes: 3
question: >-
  `large` has 8 of 16 CPU free and `small` has 3 of 4, with memory in the same proportions. Where is `shop/web` (1 CPU)
  scheduled?
ask: where
pod: shop/web
answer: small
explanation: |
  `NodeResourcesFit` (LeastAllocated) scores the percentage that stays free after adding the pod: 7/16 = 43% on `large`,
  and 2/4 = 50% on `small`. The absolute amount does not matter.
tasks:
- say: "Fill `small` to 3 of 4 CPU and 6 of 8Gi memory."
  change:
  - {kind: Pod, metadata: {name: b2, namespace: shop}, spec: {containers: [{name: main, image: "app:1", resources: {requests: {cpu: "3", memory: "6Gi"}}}]}}
  answer: large
  because: "The pod would fill `small`: 0% free against 43%. For bin packing, use the `MostAllocated` strategy, which reverses this score."
---
apiVersion: v1
kind: Node
metadata: {name: large, labels: {kubernetes.io/hostname: large}}
status: {allocatable: {cpu: "16", memory: "32Gi", pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: small, labels: {kubernetes.io/hostname: small}}
status: {allocatable: {cpu: "4", memory: "8Gi", pods: "110"}}
---
apiVersion: v1
kind: Pod
metadata: {name: b1, namespace: shop}
spec:
  nodeName: large
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "8", memory: "16Gi"}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: b2, namespace: shop}
spec:
  nodeName: small
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "1", memory: "2Gi"}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: web, namespace: shop}
spec: {containers: [{name: main, image: "app:1", resources: {requests: {cpu: "1", memory: "2Gi"}}}]}
