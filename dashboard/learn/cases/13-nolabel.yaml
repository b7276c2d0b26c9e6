apiVersion: podium.dev/v1
kind: Lesson
title: "Missing topology label"
theme: spread
level: 2
minutes: 2
question: >-
  `shop/web-2` spreads over zones (maxSkew 1). `node-a` is in zone a and has `web-1`. `node-x` is empty and has no zone
  label. Where is it scheduled?
ask: where
pod: shop/web-2
answer: node-a
explanation: |
  A node without the topology key belongs to no domain, and a `DoNotSchedule` constraint rejects it: “missing required
  label”. Zone a is the only domain and so defines the minimum: the constraint allows any number of pods there.
tasks:
- say: "Label `node-x` as zone b."
  change:
  - {kind: Node, metadata: {name: node-x, labels: {topology.kubernetes.io/zone: b}}}
  answer: node-x
  because: "Zone b has 0 pods, so zone a would have a skew of 2."
---
apiVersion: v1
kind: Node
metadata: {name: node-a, labels: {kubernetes.io/hostname: node-a, topology.kubernetes.io/zone: a}}
status: {allocatable: {cpu: "4", memory: "8Gi", pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: node-x, labels: {kubernetes.io/hostname: node-x}}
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
  topologySpreadConstraints:
  - {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: web}}}
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "500m", memory: "512Mi"}}}]
