apiVersion: podium.dev/v1
kind: Lesson
title: "Labels are case-sensitive"
theme: labels
level: 1
minutes: 2
question: >-
  `shop/db` selects nodes with `disk: ssd`. The nodes are labelled `disk=SSD` and `disk=hdd`. Where is it scheduled?
ask: where
pod: shop/db
answer: Pending
explanation: |
  Label values must match exactly. `SSD` is not `ssd`, so `NodeAffinity` rejects both nodes: “node(s) didn't match Pod's
  node affinity/selector”. The message does not name the label, so check the node labels.
tasks:
- say: "Label `node-a` with `disk=ssd`."
  change:
  - {kind: Node, metadata: {name: node-a, labels: {disk: ssd}}}
  answer: node-a
  because: "The label change also triggers a retry: NodeAffinity's queueing hint finds that the node now matches."
---
apiVersion: v1
kind: Node
metadata: {name: node-a, labels: {kubernetes.io/hostname: node-a, disk: SSD}}
status: {allocatable: {cpu: "4", memory: "8Gi", pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: node-b, labels: {kubernetes.io/hostname: node-b, disk: hdd}}
status: {allocatable: {cpu: "4", memory: "8Gi", pods: "110"}}
---
apiVersion: v1
kind: Pod
metadata: {name: db, namespace: shop}
spec:
  nodeSelector: {disk: ssd}
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "1", memory: "1Gi"}}}]
