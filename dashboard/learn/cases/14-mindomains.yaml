apiVersion: podium.dev/v1
kind: Lesson
title: "Topology spread and minDomains"
theme: spread
level: 3
minutes: 3
question: >-
  The cluster has two zones with one pod each. `shop/web-3` spreads with maxSkew 1 and `minDomains: 3`. Where is it
  scheduled?
ask: where
pod: shop/web-3
answer: Pending
explanation: |
  With fewer domains than `minDomains`, the global minimum is treated as 0. Either zone would have 2 pods, and a skew of
  2 exceeds maxSkew.

  Use this to keep pods Pending until the autoscaler adds a node in a third zone.
tasks:
- say: "Add `node-c` in zone c."
  change:
  - {apiVersion: v1, kind: Node, metadata: {name: node-c, labels: {kubernetes.io/hostname: node-c, topology.kubernetes.io/zone: c}}, status: {allocatable: {cpu: "4", memory: "8Gi", pods: "110"}}}
  answer: node-c
  because: "There are now three domains, and the new one has the fewest pods."
---
apiVersion: v1
kind: Node
metadata: {name: node-a, labels: {kubernetes.io/hostname: node-a, topology.kubernetes.io/zone: a}}
status: {allocatable: {cpu: "4", memory: "8Gi", pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: node-b, labels: {kubernetes.io/hostname: node-b, topology.kubernetes.io/zone: b}}
status: {allocatable: {cpu: "4", memory: "8Gi", pods: "110"}}
---
apiVersion: v1
kind: Pod
metadata: {name: web-1, namespace: shop, labels: {app: web}}
spec:
  nodeName: node-a
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "500m", memory: "512Mi"}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: web-2, namespace: shop, labels: {app: web}}
spec:
  nodeName: node-b
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "500m", memory: "512Mi"}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: web-3, namespace: shop, labels: {app: web}}
spec:
  topologySpreadConstraints:
  - {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: web}}, minDomains: 3}
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "500m", memory: "512Mi"}}}]
