apiVersion: podium.dev/v1
kind: Lesson
title: "Fixed and percentage subsets"
theme: UnitedDeployments
level: 2
minutes: 3
question: >-
  A UnitedDeployment has 8 replicas. Subset `a` specifies 2, `b` specifies 25%, and `c` is unspecified. How many pods
  does `c` get?
ask: count
subset: shop/web/c
choices: ["2", "3", "4", "8"]
answer: "4"
explanation: |
  A percentage applies to the total replica count and is rounded: 25% of 8 is 2. Subsets without a replica count share
  the remainder: 8 − 2 − 2 = 4.
tasks:
- say: "Scale to 12."
  change:
  - {kind: UnitedDeployment, metadata: {name: web, namespace: shop}, spec: {replicas: 12}}
  answer: "7"
  because: "25% of 12 is 3, `a` stays at 2; `c` gets the other 7."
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
  replicas: 8
  topology:
    subsets: [{name: a, nodeSelectorTerm: {matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [a]}]}, replicas: 2}, {name: b, nodeSelectorTerm: {matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [b]}]}, replicas: "25%"}, {name: c, nodeSelectorTerm: {matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [c]}]}}]
