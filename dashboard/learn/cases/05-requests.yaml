apiVersion: podium.dev/v1
kind: Lesson
title: "Limits without requests"
theme: resources
level: 1
minutes: 2
question: >-
  `shop/cache` has a memory limit of 16Gi and no request. `node-a` has 8Gi, `node-b` has 32Gi. Where is it scheduled?
ask: where
pod: shop/cache
answer: node-b
explanation: |
  If a container has a limit but no request, the API server sets the request to the limit. The pod therefore requests
  16Gi, and `node-a` with 8Gi is rejected.

  The scheduler itself counts only requests. It ignores limits and actual usage.
tasks:
- say: "Set a request of 1Gi and keep the 16Gi limit."
  change:
  - {kind: Pod, metadata: {name: cache, namespace: shop}, spec: {containers: [{name: main, image: "app:1", resources: {requests: {memory: "1Gi"}, limits: {memory: "16Gi"}}}]}}
  answer: node-b
  because: "The pod fits on both nodes. `node-b` scores higher because a larger percentage of it stays free."
---
apiVersion: v1
kind: Node
metadata: {name: node-a, labels: {kubernetes.io/hostname: node-a}}
status: {allocatable: {cpu: "4", memory: "8Gi", pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: node-b, labels: {kubernetes.io/hostname: node-b}}
status: {allocatable: {cpu: "4", memory: "32Gi", pods: "110"}}
---
apiVersion: v1
kind: Pod
metadata: {name: cache, namespace: shop}
spec: {containers: [{name: main, image: "app:1", resources: {limits: {memory: "16Gi"}}}]}
