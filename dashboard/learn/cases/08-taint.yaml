apiVersion: podium.dev/v1
kind: Lesson
title: "Taints"
theme: labels
level: 1
minutes: 2
question: >-
  `node-a` is empty, `node-b` is three quarters full. `node-a` has the taint `dedicated=ml:NoSchedule`. Where is
  `shop/web` scheduled?
ask: where
pod: shop/web
answer: node-b
explanation: |
  A `NoSchedule` taint blocks every pod that does not tolerate it. `TaintToleration` rejects `node-a` before nodes are
  scored.
tasks:
- say: "Give the pod a toleration for the taint."
  change:
  - {kind: Pod, metadata: {name: web, namespace: shop}, spec: {tolerations: [{key: dedicated, operator: Equal, value: ml, effect: NoSchedule}]}}
  answer: node-a
  because: "Both nodes are now feasible, and the one with more free resources scores higher."
- say: "Change the effect to `PreferNoSchedule`."
  change:
  - {kind: Node, metadata: {name: node-a}, spec: {taints: [{key: dedicated, value: ml, effect: PreferNoSchedule}]}}
  answer: node-b
  because: "`PreferNoSchedule` only lowers the score. `TaintToleration` has weight 3, which outweighs the free resources of `node-a`."
---
apiVersion: v1
kind: Node
metadata: {name: node-a, labels: {kubernetes.io/hostname: node-a}}
spec: {taints: [{key: dedicated, value: ml, effect: NoSchedule}]}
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
  nodeName: node-b
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "3", memory: "6Gi"}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: web, namespace: shop}
spec: {containers: [{name: main, image: "app:1", resources: {requests: {cpu: "500m", memory: "512Mi"}}}]}
