apiVersion: podium.dev/v1
kind: Lesson
title: "Tolerations do not attract pods"
theme: labels
level: 1
minutes: 2
question: >-
  `shop/train` tolerates the taint of the GPU node `gpu-1`. The other node, `plain-1`, is empty. `gpu-1` is half full.
  Where is it scheduled?
ask: where
pod: shop/train
answer: plain-1
explanation: |
  A toleration allows a pod on a tainted node but does not prefer that node. Both nodes are feasible, and the one with
  more free resources wins.

  To keep a pod on the GPU nodes, also set a node selector or node affinity.
tasks:
- say: "Add the node selector `pool: gpu`."
  change:
  - {kind: Pod, metadata: {name: train, namespace: shop}, spec: {nodeSelector: {pool: gpu}}}
  answer: gpu-1
  because: "The toleration allows the GPU node, and the selector excludes the other node."
---
apiVersion: v1
kind: Node
metadata: {name: gpu-1, labels: {kubernetes.io/hostname: gpu-1, pool: gpu}}
spec: {taints: [{key: gpu, value: present, effect: NoSchedule}]}
status: {allocatable: {cpu: "4", memory: "8Gi", pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: plain-1, labels: {kubernetes.io/hostname: plain-1, pool: plain}}
status: {allocatable: {cpu: "4", memory: "8Gi", pods: "110"}}
---
apiVersion: v1
kind: Pod
metadata: {name: busy, namespace: shop}
spec:
  nodeName: gpu-1
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "2", memory: "4Gi"}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: train, namespace: shop}
spec:
  tolerations: [{key: gpu, operator: Exists}]
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "1", memory: "1Gi"}}}]
