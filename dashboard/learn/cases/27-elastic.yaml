apiVersion: podium.dev/v1
kind: Lesson
title: "Subsets with min and max replicas"
theme: UnitedDeployments
level: 2
minutes: 3
question: >-
  A UnitedDeployment has 5 replicas. Subset `a` has min 1 and max 2, `b` has max 2, `c` has neither. How many pods does `c` get?
ask: count
subset: shop/web/c
choices: ["0", "1", "2", "3"]
answer: "1"
explanation: |
  Subsets are filled in the order listed: first every minimum, then each up to its maximum. `a` gets 2, `b` gets 2, and
  `c`, which has no maximum, gets the remaining 1.
tasks:
- say: "Scale to 3."
  change:
  - {kind: UnitedDeployment, metadata: {name: web, namespace: shop}, spec: {replicas: 3}}
  answer: "0"
  because: "`a` gets 2 and `b` gets 1, which leaves none for `c`."
settings: {controllers: true}
---
apiVersion: v1
kind: Node
metadata: {name: node-a, labels: {kubernetes.io/hostname: node-a, topology.kubernetes.io/zone: a}}
status: {allocatable: {cpu: "8", memory: "16Gi", pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: node-b, labels: {kubernetes.io/hostname: node-b, topology.kubernetes.io/zone: b}}
status: {allocatable: {cpu: "8", memory: "16Gi", pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: node-c, labels: {kubernetes.io/hostname: node-c, topology.kubernetes.io/zone: c}}
status: {allocatable: {cpu: "8", memory: "16Gi", pods: "110"}}
---
apiVersion: apps.kruise.io/v1alpha1
kind: UnitedDeployment
metadata: {name: web, namespace: shop}
spec:
  selector: {matchLabels: {app: web}}
  template:
    deploymentTemplate: {metadata: {labels: {app: web}}, spec: {selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: {containers: [{name: main, image: "app:1", resources: {requests: {cpu: "500m", memory: "256Mi"}}}]}}}}
  replicas: 5
  topology:
    subsets: [{name: a, nodeSelectorTerm: {matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [a]}]}, minReplicas: 1, maxReplicas: 2}, {name: b, nodeSelectorTerm: {matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [b]}]}, maxReplicas: 2}, {name: c, nodeSelectorTerm: {matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [c]}]}}]
