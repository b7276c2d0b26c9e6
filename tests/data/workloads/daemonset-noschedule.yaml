# Right (seen on real 1.34.3): 2 pods; the running one stays.
apiVersion: v1
kind: Namespace
metadata: {name: ds}
---
apiVersion: v1
kind: Node
metadata:
  name: ds-0
  labels: {kubernetes.io/hostname: ds-0, topology.kubernetes.io/zone: a, t: ds}
spec: {}
status:
  capacity: {cpu: '4', memory: 16Gi, pods: '110', ephemeral-storage: 50Gi}
  allocatable: {cpu: '4', memory: 16Gi, pods: '110', ephemeral-storage: 50Gi}
  images: []
  conditions:
  - {type: Ready, status: 'True'}
---
apiVersion: v1
kind: Node
metadata:
  name: ds-1
  labels: {kubernetes.io/hostname: ds-1, topology.kubernetes.io/zone: b, t: ds}
spec: {}
status:
  capacity: {cpu: '4', memory: 16Gi, pods: '110', ephemeral-storage: 50Gi}
  allocatable: {cpu: '4', memory: 16Gi, pods: '110', ephemeral-storage: 50Gi}
  images: []
  conditions:
  - {type: Ready, status: 'True'}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: w, namespace: ds}
spec:
  template:
    metadata:
      labels: {app: w}
    spec:
      containers:
      - name: main
        image: app:1
        resources:
          requests: {cpu: 250m, memory: 512Mi}
          limits: {}
      nodeSelector: {t: ds}
  selector:
    matchLabels: {app: w}
