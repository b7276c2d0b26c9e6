apiVersion: podium.dev/v1
kind: Lesson
title: "Host port conflicts"
theme: resources
level: 1
minutes: 2
question: >-
  `shop/ingress-2` needs host port 443, which `ingress-1` already uses on `node-a`. Where is it scheduled?
ask: where
pod: shop/ingress-2
answer: node-b
explanation: |
  A host port can be used only once per node, protocol and address, so `NodePorts` rejects `node-a`.

  Once every node runs a replica, any further pod of the Deployment stays Pending.
tasks:
- say: "Bind the port to 10.0.0.5 only."
  change:
  - {kind: Pod, metadata: {name: ingress-2, namespace: shop}, spec: {containers: [{name: main, image: "app:1", resources: {requests: {cpu: "100m", memory: "64Mi"}}, ports: [{containerPort: 443, hostPort: 443, hostIP: "10.0.0.5"}]}]}}
  answer: node-b
  because: "`ingress-1` binds the port on all addresses (0.0.0.0), so the ports still conflict."
- say: "Change the protocol to UDP."
  change:
  - {kind: Pod, metadata: {name: ingress-2, namespace: shop}, spec: {containers: [{name: main, image: "app:1", resources: {requests: {cpu: "100m", memory: "64Mi"}}, ports: [{containerPort: 443, hostPort: 443, protocol: UDP}]}]}}
  answer: node-b
  because: "Ports with different protocols do not conflict. The pod fits on both nodes, and `node-b` has more free resources."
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
metadata: {name: ingress-1, namespace: shop}
spec:
  nodeName: node-a
  containers:
  - {name: main, image: "app:1", resources: {requests: {cpu: "100m", memory: "64Mi"}}, ports: [{containerPort: 443, hostPort: 443}]}
---
apiVersion: v1
kind: Pod
metadata: {name: ingress-2, namespace: shop}
spec:
  containers:
  - {name: main, image: "app:1", resources: {requests: {cpu: "100m", memory: "64Mi"}}, ports: [{containerPort: 443, hostPort: 443}]}
