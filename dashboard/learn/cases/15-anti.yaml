apiVersion: podium.dev/v1
kind: Lesson
title: "Anti-affinity is symmetric"
theme: affinity
level: 2
minutes: 3
question: >-
  `shop/web` has no affinity rules. `shop/db` on `node-a` has per-node anti-affinity to `app=web`. `node-b` is three
  quarters full. Where is `web` scheduled?
ask: where
pod: shop/web
answer: node-b
explanation: |
  Required anti-affinity is symmetric: a running pod blocks any new pod that would violate its rule. `InterPodAffinity`
  rejects `node-a`: “didn't satisfy existing pods anti-affinity rules”. The cause is in the other pod's manifest.
tasks:
- say: "Limit the rule on `db` to the namespace `tools`."
  change:
  - {kind: Pod, metadata: {name: db, namespace: shop}, spec: {affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{labelSelector: {matchLabels: {app: web}}, topologyKey: kubernetes.io/hostname, namespaces: [tools]}]}}}}
  answer: node-a
  because: "A term applies to the namespaces it lists, or by default to its own pod's namespace. `web` is in `shop`."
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
  affinity:
    podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{labelSelector: {matchLabels: {app: web}}, topologyKey: kubernetes.io/hostname}]}
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "500m", memory: "512Mi"}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: busy, namespace: shop, labels: {app: other}}
spec:
  nodeName: node-b
  containers: [{name: main, image: "app:1", resources: {requests: {cpu: "3", memory: "6Gi"}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: web, namespace: shop, labels: {app: web}}
spec: {containers: [{name: main, image: "app:1", resources: {requests: {cpu: "500m", memory: "512Mi"}}}]}
