apiVersion: podium.dev/v1
kind: Lesson
title: "Image locality"
theme: scores
level: 2
minutes: 3
question: >-
  Two identical nodes are empty. `node-b` has already pulled the image `ml/train:7` (4 GiB). Where is `shop/train`
  scheduled?
ask: where
pod: shop/train
answer: node-b
explanation: |
  `ImageLocality` scores the size of the pod's images on a node: 0 up to 23 MiB, and 100 from 1000 MiB per container.
  The size is multiplied by the fraction of nodes that have the image, so that its pods do not accumulate on one node.
  Half of 4 GiB is still above 1000 MiB: 100 points.

  All other scores are equal, so this plugin decides.
tasks:
- say: "Add a pod requesting 1 CPU and 2Gi to `node-b`."
  change:
  - {apiVersion: v1, kind: Pod, metadata: {name: busy, namespace: shop}, spec: {nodeName: node-b, containers: [{name: main, image: "app:1", resources: {requests: {cpu: "1", memory: "2Gi"}}}]}}
  answer: node-b
  because: "The image on `node-b` outweighs the free resources of `node-a`."
- say: "Add that pod, and reduce the image to 200 MiB."
  change:
  - {apiVersion: v1, kind: Pod, metadata: {name: busy, namespace: shop}, spec: {nodeName: node-b, containers: [{name: main, image: "app:1", resources: {requests: {cpu: "1", memory: "2Gi"}}}]}}
  - {kind: Node, metadata: {name: node-b}, status: {images: [{names: ["ml/train:7"], sizeBytes: 209715200}]}}
  answer: node-a
  because: "Half of 200 MiB, less the 23 MiB threshold, scores 7 points. Free resources now outweigh the image."
---
apiVersion: v1
kind: Node
metadata: {name: node-a, labels: {kubernetes.io/hostname: node-a}}
status: {allocatable: {cpu: "4", memory: "8Gi", pods: "110"}}
---
apiVersion: v1
kind: Node
metadata: {name: node-b, labels: {kubernetes.io/hostname: node-b}}
status:
  allocatable: {cpu: "4", memory: "8Gi", pods: "110"}
  images: [{names: ["ml/train:7"], sizeBytes: 4294967296}]
---
apiVersion: v1
kind: Pod
metadata: {name: train, namespace: shop}
spec: {containers: [{name: main, image: "ml/train:7", resources: {requests: {cpu: "1", memory: "1Gi"}}}]}
