apiVersion: podium.dev/v1
kind: Lesson
title: "Topology spread and maxSkew"
theme: spread
level: 2
minutes: 3
question: >-
  `shop/web-4` spreads `app=web` over zones, maxSkew 1. Zone a has 2 such pods, zone b has 1, zone c has none. Where is
  it scheduled?
ask: where
pod: shop/web-4
answer: node-c
explanation: |
  Skew is the number of matching pods in a zone minus the minimum across zones. The minimum is 0 (zone c), so a zone may
  have at most 1, including the new pod. Zone a would have 3 and zone b would have 2, which leaves zone c.
tasks:
- say: "Reduce `node-c` to 100m CPU."
  change:
  - {kind: Node, metadata: {name: node-c}, status: {allocatable: {cpu: "100m"}}}
  answer: Pending
  because: "A full zone still counts as a domain with 0 pods. The minimum stays 0, so the other zones are still rejected."
- say: "Use `ScheduleAnyway`, with zone c full."
  change:
  - {kind: Node, metadata: {name: node-c}, status: {allocatable: {cpu: "100m"}}}
  - {kind: Pod, metadata: {name: web-4, namespace: shop}, spec: {topologySpreadConstraints: [{maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {app: web}}}]}}
  answer: node-b
  because: "Skew now only lowers the score, and zone b scores higher than zone a."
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
kind: Node
metadata: {name: node-c, labels: {kubernetes.io/hostname: node-c, topology.kubernetes.io/zone: c}}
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
  nodeName: node-a
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "500m", memory: "512Mi"}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: web-3, namespace: shop, labels: {app: web}}
spec:
  nodeName: node-b
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "500m", memory: "512Mi"}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: web-4, namespace: shop, labels: {app: web}}
spec:
  topologySpreadConstraints:
  - {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: web}}}
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "500m", memory: "512Mi"}}}]
