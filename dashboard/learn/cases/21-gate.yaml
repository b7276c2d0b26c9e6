apiVersion: podium.dev/v1
kind: Lesson
title: "Scheduling gates"
theme: queues
level: 1
minutes: 2
question: >-
  `shop/batch` has the scheduling gate `example.com/quota`. The only node is empty. Which queue is the pod in?
ask: lane
pod: shop/batch
answer: Gated
explanation: |
  PreEnqueue keeps a pod with a scheduling gate out of ActiveQ. No scheduling attempt is made, and its status is
  `SchedulingGated` until the gate is removed.
tasks:
- say: "Remove the gate."
  change:
  - {kind: Pod, metadata: {name: batch, namespace: shop}, spec: {schedulingGates: null}}
  answer: "on a node"
  because: "Without the gate, the pod is scheduled immediately."
---
apiVersion: v1
kind: Node
metadata: {name: node-a, labels: {kubernetes.io/hostname: node-a}}
status: {allocatable: {cpu: "4", memory: "8Gi", pods: "110"}}
---
apiVersion: v1
kind: Pod
metadata: {name: batch, namespace: shop}
spec:
  schedulingGates: [{name: example.com/quota}]
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "1", memory: "1Gi"}}}]
