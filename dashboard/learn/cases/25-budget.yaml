apiVersion: podium.dev/v1
kind: Lesson
title: "Preemption and disruption budgets"
theme: preemption
level: 3
minutes: 4
question: >-
  `shop/urgent` can make room on `node-a` (evicting `db`, priority 0) or on `node-b` (evicting `web`, priority 50). A
  PodDisruptionBudget allows no eviction of `db`. Which pods are evicted?
ask: victim
pod: shop/urgent
choices: [shop/db, shop/web, nobody]
answer: shop/web
explanation: |
  Preemption first selects the nodes with the fewest PodDisruptionBudget violations, and only then compares victim
  priorities. `node-b` has no violations, so `web` is evicted despite having a higher priority than `db`.

  Budgets are respected on a best-effort basis: if `node-a` were the only node, `db` would be evicted.
tasks:
- say: "Allow one disruption in the budget."
  change:
  - {kind: PodDisruptionBudget, metadata: {name: db, namespace: shop}, status: {disruptionsAllowed: 1}}
  answer: shop/db
  because: "Neither node violates a budget, so the node with the lower-priority victim is selected."
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: {name: high}
value: 1000
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: {name: mid}
value: 50
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: db, namespace: shop}
spec: {minAvailable: 1, selector: {matchLabels: {app: db}}}
status: {disruptionsAllowed: 0}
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
metadata: {name: db, namespace: shop, labels: {app: db}}
spec:
  nodeName: node-a
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "3", memory: "1Gi"}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: web, namespace: shop}
spec:
  nodeName: node-b
  priorityClassName: mid
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "3", memory: "1Gi"}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: urgent, namespace: shop}
spec:
  priorityClassName: high
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "3", memory: "1Gi"}}}]
