apiVersion: podium.dev/v1
kind: Lesson
title: "Fragmented CPU"
theme: resources
level: 1
minutes: 2
question: >-
  `shop/report` requests 4 CPU. The three nodes have 9 CPU free in total. Where is it scheduled?
ask: where
pod: shop/report
answer: Pending
explanation: |
  A pod runs on one node, so its request must fit on a single node. Each node has 3 CPU free, and `NodeResourcesFit`
  rejects all three with `Insufficient cpu`.

  The scheduler never moves running pods to consolidate free capacity. The pod stays Pending until a pod is deleted or a
  node is added.
tasks:
- say: "Reduce the CPU request from 4 to 3."
  change:
  - {kind: Pod, metadata: {name: report, namespace: shop}, spec: {containers: [{name: main, image: "app:1", resources: {requests: {cpu: "3", memory: "1Gi"}}}]}}
  answer: node-a
  because: "Each node has 3 CPU free. All three get the same score, and the random tie-break selects `node-a` with this lesson's seed."
- say: "Add 1 CPU to `node-a`."
  change:
  - {kind: Node, metadata: {name: node-a}, status: {allocatable: {cpu: "5"}}}
  answer: node-a
  because: "Only `node-a` has 4 CPU free, so scoring is skipped."
---
apiVersion: v1
kind: Node
metadata: {name: node-a, labels: {kubernetes.io/hostname: node-a}}
status: {allocatable: {cpu: "4", memory: "8Gi", pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: node-b, labels: {kubernetes.io/hostname: node-b}}
status: {allocatable: {cpu: "4", memory: "8Gi", pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: node-c, labels: {kubernetes.io/hostname: node-c}}
status: {allocatable: {cpu: "4", memory: "8Gi", pods: "110"}}
---
apiVersion: v1
kind: Pod
metadata: {name: web-1, namespace: shop}
spec:
  nodeName: node-a
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "1", memory: "1Gi"}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: web-2, namespace: shop}
spec:
  nodeName: node-b
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "1", memory: "1Gi"}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: web-3, namespace: shop}
spec:
  nodeName: node-c
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "1", memory: "1Gi"}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: report, namespace: shop}
spec: {containers: [{name: main, image: "app:1", resources: {requests: {cpu: "4", memory: "1Gi"}}}]}
