# Right (seen on real 1.34.3): both are evicted, exit 0.
apiVersion: v1
kind: Namespace
metadata: {name: dpdb}
---
apiVersion: v1
kind: Node
metadata:
  name: dpdb-0
  labels: {kubernetes.io/hostname: dpdb-0, topology.kubernetes.io/zone: a, t: dpdb}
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
  name: dpdb-1
  labels: {kubernetes.io/hostname: dpdb-1, topology.kubernetes.io/zone: b, t: dpdb}
spec: {}
status:
  capacity: {cpu: '4', memory: 16Gi, pods: '110', ephemeral-storage: 50Gi}
  allocatable: {cpu: '4', memory: 16Gi, pods: '110', ephemeral-storage: 50Gi}
  images: []
  conditions:
  - {type: Ready, status: 'True'}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: w, namespace: dpdb}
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
      nodeSelector: {t: dpdb}
  selector:
    matchLabels: {app: w}
  replicas: 4
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: w, namespace: dpdb}
spec:
  selector:
    matchLabels: {app: w}
  maxUnavailable: 1
