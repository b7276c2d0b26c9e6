apiVersion: podium.dev/v1
kind: Lesson
title: "Preemption victims"
theme: preemption
level: 2
minutes: 3
question: >-
  `shop/urgent` (priority 1000, 2 CPU) fits on no node. `node-a` runs `old-1` (priority 100, 2 CPU) and `old-2`
  (priority 0, 2 CPU). Which pods are evicted?
ask: victim
pod: shop/urgent
choices: [shop/old-1, shop/old-2, "shop/old-1, shop/old-2", nobody]
answer: shop/old-2
explanation: |
  `DefaultPreemption` simulates removing all lower-priority pods and checks that the pod fits. It then adds them back,
  highest priority first, as long as the pod still fits. `old-1` is kept and `old-2` is evicted.
tasks:
- say: "Increase the CPU request of `urgent` to 4."
  change:
  - {kind: Pod, metadata: {name: urgent, namespace: shop}, spec: {containers: [{name: main, image: "app:1", resources: {requests: {cpu: "4", memory: "1Gi"}}}]}}
  answer: "shop/old-1, shop/old-2"
  because: "Neither pod can be added back, so both are evicted."
- say: "Set `preemptionPolicy: Never` on the PriorityClass of `urgent`."
  change:
  - {kind: PriorityClass, metadata: {name: high}, preemptionPolicy: Never}
  answer: nobody
  because: "The pod keeps its place in the queue but does not preempt other pods."
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: {name: high}
value: 1000
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: {name: low}
value: 100
---
apiVersion: v1
kind: Node
metadata: {name: node-a, labels: {kubernetes.io/hostname: node-a}}
status: {allocatable: {cpu: "4", memory: "8Gi", pods: "110"}}
---
apiVersion: v1
kind: Pod
metadata: {name: old-1, namespace: shop}
spec:
  nodeName: node-a
  priorityClassName: low
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "2", memory: "1Gi"}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: old-2, namespace: shop}
spec:
  nodeName: node-a
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "2", memory: "1Gi"}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: urgent, namespace: shop}
spec:
  priorityClassName: high
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "2", memory: "1Gi"}}}]
