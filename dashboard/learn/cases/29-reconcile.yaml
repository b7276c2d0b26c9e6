apiVersion: podium.dev/v1
kind: Lesson
title: "One reconcile, step by step"
theme: UnitedDeployments
level: 3
minutes: 6
question: >-
  `shop/checkout` starts with 4 replicas in `zone-a` and 2 in `legacy`. One edit sets a new image and 14 replicas, removes
  `legacy`, and gives `zone-a` 50% and a partition of 2. It adds `spot` with exactly 2 replicas, and `zone-b` and `zone-c`
  without a count. How many pods does `zone-c` get?
ask: count
subset: shop/checkout/zone-c
choices: ["0", "2", "3", "5"]
answer: "3"
picture: reconcile
explanation: |
  `getNameToSubset` lists the workloads that the UnitedDeployment owns, and maps them by their subset label. It finds
  `legacy` and `zone-a`. Since OpenKruise 1.9 it is called `getExistingSubsets`.

  `GetAllocatedReplicas` serves the subsets with a count first: 7 for `zone-a` and 2 for `spot`. The others share the
  remaining 5. They are sorted by current size and then by name, and the last one, `zone-c`, gets the odd replica. Since
  1.6 this is the `Alloc` method of an allocator.

  `calcNextPartitions` caps each requested partition at the subset's replicas. `zone-a` keeps 2 pods at the old revision.

  `manageSubsets` creates the missing workloads in name order, with a slow start: batches of 1, 2, 4 and so on, until a
  batch has an error. It then deletes the workloads of removed subsets, even after such an error. If all of that
  succeeded, it updates the remaining workloads that differ, again with a slow start.

  `ApplySubsetTemplate` builds the workload for each create and update. It copies the template, sets the replicas,
  selector and partition, and adds the subset's labels, node affinity, tolerations and patch. The workload's own
  controller then creates the pods.
tasks:
- say: "Every attempt to create the workload of `spot` fails."
  change:
  - {kind: UnitedDeployment, metadata: {name: checkout, namespace: shop, annotations: {podium.dev/fail-create: spot}}}
  answer: "0"
  because: "`spot` is alone in the first batch, so the second never starts. `legacy` is deleted anyway, and `zone-a` is not updated."
- say: "Every attempt to create the workload of `zone-b` fails."
  change:
  - {kind: UnitedDeployment, metadata: {name: checkout, namespace: shop, annotations: {podium.dev/fail-create: zone-b}}}
  answer: "3"
  because: "`zone-c` is in the same batch as `zone-b`, and a batch always runs to its end."
source:
  text: "OpenKruise, pkg/controller/uniteddeployment"
  url: https://github.com/openkruise/kruise/tree/07169cfac7b9/pkg/controller/uniteddeployment
settings: {controllers: true}
scenario:
- at: "10s"
  action: patch
  object:
    apiVersion: apps.kruise.io/v1beta1
    kind: UnitedDeployment
    metadata: {name: checkout, namespace: shop}
    spec:
      replicas: 14
      template: {cloneSetTemplate: {spec: {template: {spec: {containers: [{name: web, image: "checkout:2"}]}}}}}
      updateStrategy: {type: Manual, manualUpdate: {partitions: {zone-a: 2}}}
      topology:
        subsets:
        - {name: zone-a, replicas: "50%", nodeSelectorTerm: {matchExpressions: [{key: pool, operator: In, values: [a]}]}}
        - {name: zone-b, nodeSelectorTerm: {matchExpressions: [{key: pool, operator: In, values: [b]}]}}
        - {name: zone-c, nodeSelectorTerm: {matchExpressions: [{key: pool, operator: In, values: [c]}]}}
        - name: spot
          replicas: 2
          nodeSelectorTerm: {matchExpressions: [{key: pool, operator: In, values: [spot]}]}
          tolerations: [{key: spot, operator: Exists, effect: NoSchedule}]
---
apiVersion: v1
kind: Node
metadata: {name: node-a, labels: {kubernetes.io/hostname: node-a, pool: a}}
status: {allocatable: {cpu: "8", memory: "16Gi", pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: node-b, labels: {kubernetes.io/hostname: node-b, pool: b}}
status: {allocatable: {cpu: "8", memory: "16Gi", pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: node-c, labels: {kubernetes.io/hostname: node-c, pool: c}}
status: {allocatable: {cpu: "8", memory: "16Gi", pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: node-spot, labels: {kubernetes.io/hostname: node-spot, pool: spot}}
spec: {taints: [{key: spot, effect: NoSchedule}]}
status: {allocatable: {cpu: "8", memory: "16Gi", pods: "110"}}
---
apiVersion: apps.kruise.io/v1beta1
kind: UnitedDeployment
metadata: {name: checkout, namespace: shop}
spec:
  replicas: 6
  selector: {matchLabels: {app: checkout}}
  template:
    cloneSetTemplate:
      metadata: {labels: {app: checkout}}
      spec:
        template:
          metadata: {labels: {app: checkout}}
          spec: {containers: [{name: web, image: "checkout:1"}]}
  topology:
    subsets:
    - {name: zone-a, replicas: 4, nodeSelectorTerm: {matchExpressions: [{key: pool, operator: In, values: [a]}]}}
    - {name: legacy, nodeSelectorTerm: {matchExpressions: [{key: pool, operator: In, values: [b]}]}}
