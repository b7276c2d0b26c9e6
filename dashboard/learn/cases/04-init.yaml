apiVersion: podium.dev/v1
kind: Lesson
title: "Init container requests"
theme: resources
level: 2
minutes: 3
question: >-
  `shop/migrate` runs an app that requests 500m CPU, after an init container that requests 3 CPU. Where is it scheduled?
ask: where
pod: shop/migrate
answer: node-b
explanation: |
  Init containers run one at a time before the app containers. The pod's effective request is the largest init container
  request or the sum of the app container requests, whichever is higher: max(3, 0.5) = 3 CPU.

  `node-a` has 2 CPU free, so `NodeResourcesFit` rejects it, although the running app needs only 500m.
tasks:
- say: "Make the init container a sidecar (`restartPolicy: Always`) that requests 2 CPU."
  change:
  - {kind: Pod, metadata: {name: migrate, namespace: shop}, spec: {initContainers: [{name: prepare, image: "app:1", resources: {requests: {cpu: "2", memory: "512Mi"}}, restartPolicy: Always}]}}
  answer: node-b
  because: "A sidecar runs alongside the app, so their requests are added: 2.5 CPU. `node-a` has only 2 free."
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
kind: Pod
metadata: {name: busy, namespace: shop}
spec:
  nodeName: node-a
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "2", memory: "1Gi"}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: migrate, namespace: shop}
spec:
  initContainers: [{name: prepare, image: "app:1", resources: {requests: {cpu: "3", memory: "512Mi"}}}]
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "500m", memory: "512Mi"}}}]
