apiVersion: podium.dev/v1
kind: Lesson
title: "Pods without requests"
theme: scores
level: 2
minutes: 3
question: >-
  `shop/shell` has no requests. `node-a` runs 5 pods without requests, `node-b` runs one pod that requests 200m CPU and
  200Mi. Where is it scheduled?
ask: where
pod: shop/shell
answer: node-b
explanation: |
  In filtering, a pod without requests needs no CPU or memory. In scoring it counts as 100m CPU and 200Mi, so that such
  pods do not accumulate on one node. The five on `node-a` count as 500m, against 200m on `node-b`.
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
metadata: {name: idle-0, namespace: shop}
spec: {nodeName: node-a, containers: [{name: main, image: "app:1"}]}
---
apiVersion: v1
kind: Pod
metadata: {name: idle-1, namespace: shop}
spec: {nodeName: node-a, containers: [{name: main, image: "app:1"}]}
---
apiVersion: v1
kind: Pod
metadata: {name: idle-2, namespace: shop}
spec: {nodeName: node-a, containers: [{name: main, image: "app:1"}]}
---
apiVersion: v1
kind: Pod
metadata: {name: idle-3, namespace: shop}
spec: {nodeName: node-a, containers: [{name: main, image: "app:1"}]}
---
apiVersion: v1
kind: Pod
metadata: {name: idle-4, namespace: shop}
spec: {nodeName: node-a, containers: [{name: main, image: "app:1"}]}
---
apiVersion: v1
kind: Pod
metadata: {name: b-1, namespace: shop}
spec:
  nodeName: node-b
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "200m", memory: "200Mi"}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: shell, namespace: shop}
spec: {containers: [{name: main, image: "app:1"}]}
