apiVersion: podium.dev/v1
kind: Lesson
title: "Preferred node affinity"
theme: labels
level: 2
minutes: 3
question: >-
  `shop/api` prefers nodes with `disk=ssd`, weight 100. `node-a` has an SSD and is three quarters full, `node-b` is
  empty. Where is it scheduled?
ask: where
pod: shop/api
answer: node-a
explanation: |
  A preference affects only scoring. `NodeAffinity` scales its best node to 100 and has weight 2: 200 points for
  `node-a`.

  `node-b` gains less from its free resources: `NodeResourcesFit` has weight 1 and scores it 90, against 15 for
  `node-a`. `NodeResourcesBalancedAllocation` scores both alike, because CPU and memory would be used almost evenly on
  either.
tasks:
- say: "Reduce the preference's weight from 100 to 1."
  change:
  - {kind: Pod, metadata: {name: api, namespace: shop}, spec: {affinity: {nodeAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, preference: {matchExpressions: [{key: disk, operator: In, values: [ssd]}]}}]}}}}
  answer: node-a
  because: "Nothing changes: Reduce scales the highest sum to 100. Weights matter only relative to the pod's other preferences."
---
apiVersion: v1
kind: Node
metadata: {name: node-a, labels: {kubernetes.io/hostname: node-a, disk: ssd}}
status: {allocatable: {cpu: "4", memory: "8Gi", pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: node-b, labels: {kubernetes.io/hostname: node-b, disk: hdd}}
status: {allocatable: {cpu: "4", memory: "8Gi", pods: "110"}}
---
apiVersion: v1
kind: Pod
metadata: {name: busy, namespace: shop}
spec:
  nodeName: node-a
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "3", memory: "6Gi"}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: api, namespace: shop}
spec:
  affinity:
    nodeAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, preference: {matchExpressions: [{key: disk, operator: In, values: [ssd]}]}}]}
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "500m", memory: "512Mi"}}}]
