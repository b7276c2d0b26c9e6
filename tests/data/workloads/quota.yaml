# Right (seen on real 1.34.3): 2 pods.
apiVersion: v1
kind: Namespace
metadata: {name: quota}
---
apiVersion: v1
kind: Node
metadata:
  name: quota-0
  labels: {kubernetes.io/hostname: quota-0, topology.kubernetes.io/zone: a, t: quota}
spec: {}
status:
  capacity: {cpu: '4', memory: 16Gi, pods: '110', ephemeral-storage: 50Gi}
  allocatable: {cpu: '4', memory: 16Gi, pods: '110', ephemeral-storage: 50Gi}
  images: []
  conditions:
  - {type: Ready, status: 'True'}
---
apiVersion: v1
kind: ResourceQuota
metadata: {name: q, namespace: quota}
spec:
  hard: {pods: '2'}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: w, namespace: quota}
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
      nodeSelector: {t: quota}
  selector:
    matchLabels: {app: w}
  replicas: 4
