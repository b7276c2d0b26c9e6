apiVersion: podium.dev/v1
kind: Lesson
title: "Queue order"
theme: queues
level: 1
minutes: 2
question: >-
  Three pods entered ActiveQ in this order: `early` (priority 0), `middle` (priority 0), `urgent` (priority 1000). Which
  is next in the queue?
ask: next
answer: shop/urgent
explanation: |
  ActiveQ is sorted by priority, then by time in the queue. `urgent` is first, followed by `early` and `middle`.
tasks:
- say: "Give `early` the same PriorityClass."
  change:
  - {kind: Pod, metadata: {name: early, namespace: shop}, spec: {priorityClassName: high}}
  answer: shop/early
  because: "The priorities are equal, and `early` was queued first."
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: {name: high}
value: 1000
---
apiVersion: v1
kind: Node
metadata: {name: node-a, labels: {kubernetes.io/hostname: node-a}}
status: {allocatable: {cpu: "4", memory: "8Gi", pods: "110"}}
---
apiVersion: v1
kind: Pod
metadata: {name: early, namespace: shop}
spec: {containers: [{name: main, image: "app:1", resources: {requests: {cpu: "1", memory: "1Gi"}}}]}
---
apiVersion: v1
kind: Pod
metadata: {name: middle, namespace: shop}
spec: {containers: [{name: main, image: "app:1", resources: {requests: {cpu: "1", memory: "1Gi"}}}]}
---
apiVersion: v1
kind: Pod
metadata: {name: urgent, namespace: shop}
spec:
  priorityClassName: high
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "1", memory: "1Gi"}}}]
