apiVersion: podium.dev/v1
kind: Lesson
title: "Map, reduce, select"
theme: basics
level: 1
minutes: 4
question: >-
  Map has given each node a raw score from each plugin. `shop/web-4` prefers SSDs, a node with a cache, and a zone with
  few other replicas. Which node is selected?
ask: where
pod: shop/web-4
choices: [a-1, a-2, b-1, b-2, c-1, c-2]
answer: c-1
picture: map-reduce
explanation: |
  Map scores each node on its own, so the nodes can be divided among workers. Raw scores cannot be added up: each plugin
  has its own scale, and for `PodTopologySpread` lower is better. `a-1` has the highest raw sum, and loses.

  Reduce scales one plugin's column to 0–100. It needs the lowest or highest score of all nodes, so it waits for Map.
  An affinity term with weight 10 then counts as much as one with weight 80: only the profile's weights compare plugins.

  Select adds the weighted scores and takes the highest total. If nodes tie, it picks one at random.
tasks:
- say: "The cache on `c-1` runs on `b-2` instead."
  change: [{kind: Pod, metadata: {name: cache-2, namespace: shop}, spec: {nodeName: b-2}}]
  answer: b-2
  because: "`InterPodAffinity` gives its 200 points to `b-2`, which also has an SSD."
---
apiVersion: v1
kind: Node
metadata: {name: a-1, labels: {kubernetes.io/hostname: a-1, topology.kubernetes.io/zone: zone-a, disk: ssd}}
status: {allocatable: {cpu: "16", memory: "32Gi", pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: a-2, labels: {kubernetes.io/hostname: a-2, topology.kubernetes.io/zone: zone-a}}
status: {allocatable: {cpu: "4", memory: "8Gi", pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: b-1, labels: {kubernetes.io/hostname: b-1, topology.kubernetes.io/zone: zone-b}}
status: {allocatable: {cpu: "4", memory: "8Gi", pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: b-2, labels: {kubernetes.io/hostname: b-2, topology.kubernetes.io/zone: zone-b, disk: ssd}}
status: {allocatable: {cpu: "4", memory: "8Gi", pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: c-1, labels: {kubernetes.io/hostname: c-1, topology.kubernetes.io/zone: zone-c, disk: ssd}}
status: {allocatable: {cpu: "4", memory: "8Gi", pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: c-2, labels: {kubernetes.io/hostname: c-2, topology.kubernetes.io/zone: zone-c}}
status: {allocatable: {cpu: "4", memory: "8Gi", pods: "110"}}
---
apiVersion: v1
kind: Pod
metadata: {name: web-1, namespace: shop, labels: {app: web}}
spec: {nodeName: a-1, containers: [{name: main, image: "web:1", resources: {requests: {cpu: "1", memory: "1Gi"}}}]}
---
apiVersion: v1
kind: Pod
metadata: {name: web-2, namespace: shop, labels: {app: web}}
spec: {nodeName: a-2, containers: [{name: main, image: "web:1", resources: {requests: {cpu: "1", memory: "1Gi"}}}]}
---
apiVersion: v1
kind: Pod
metadata: {name: web-3, namespace: shop, labels: {app: web}}
spec: {nodeName: b-1, containers: [{name: main, image: "web:1", resources: {requests: {cpu: "1", memory: "1Gi"}}}]}
---
apiVersion: v1
kind: Pod
metadata: {name: cache-1, namespace: shop, labels: {app: cache}}
spec: {nodeName: a-1, containers: [{name: main, image: "cache:1", resources: {requests: {cpu: "1", memory: "4Gi"}}}]}
---
apiVersion: v1
kind: Pod
metadata: {name: cache-2, namespace: shop, labels: {app: cache}}
spec: {nodeName: c-1, containers: [{name: main, image: "cache:1", resources: {requests: {cpu: "1", memory: "4Gi"}}}]}
---
apiVersion: v1
kind: Pod
metadata: {name: web-4, namespace: shop, labels: {app: web}}
spec:
  containers: [{name: main, image: "web:1", resources: {requests: {cpu: "1", memory: "1Gi"}}}]
  affinity:
    nodeAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
      - {weight: 80, preference: {matchExpressions: [{key: disk, operator: In, values: [ssd]}]}}
    podAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
      - {weight: 10, podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: cache}}}}
  topologySpreadConstraints:
  - {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {app: web}}}
