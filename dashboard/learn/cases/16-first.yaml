apiVersion: podium.dev/v1
kind: Lesson
title: "Pod affinity for the first replica"
theme: affinity
level: 3
minutes: 3
question: >-
  `shop/cache-1` requires a zone that runs a pod labelled `app=cache`. No such pod is running, but it has that label
  itself. Where is it scheduled?
ask: where
pod: shop/cache-1
answer: node-b
explanation: |
  Required affinity is waived when no existing pod matches and the pod matches its own term. Both nodes are feasible,
  and the one with more free resources wins. Without this exception, the first replica could never be scheduled.
tasks:
- say: "Change its label to `app: other`."
  change:
  - {kind: Pod, metadata: {name: cache-1, namespace: shop, labels: {app: other}}}
  answer: Pending
  because: "The pod no longer matches its own term, so it stays Pending until a matching pod is scheduled."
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
metadata: {name: busy, namespace: shop}
spec:
  nodeName: node-a
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "2", memory: "4Gi"}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: cache-1, namespace: shop, labels: {app: cache}}
spec:
  affinity:
    podAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{labelSelector: {matchLabels: {app: cache}}, topologyKey: topology.kubernetes.io/zone}]}
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "500m", memory: "512Mi"}}}]
