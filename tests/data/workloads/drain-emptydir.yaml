# Right (seen on real 1.34.3): kubectl drain --force --ignore-daemonsets evicts nothing, exit 1: 'cannot delete Pods with local storage (use --delete-
#   emptydir-data to override)'.
apiVersion: v1
kind: Node
metadata:
  creationTimestamp: '2026-12-25T09:02:12Z'
  labels: {kubernetes.io/hostname: dempty-0, t: dempty, topology.kubernetes.io/zone: a}
  name: dempty-0
  uid: d7c09798-830d-42e3-91ff-7c9b80da6259
spec: {}
status:
  allocatable: {cpu: '4', ephemeral-storage: 50Gi, memory: 16Gi, pods: '110'}
  capacity: {cpu: '4', ephemeral-storage: 50Gi, memory: 16Gi, pods: '110'}
  conditions:
  - {status: 'True', type: Ready}
---
apiVersion: v1
kind: Node
metadata:
  creationTimestamp: '2026-12-25T09:02:13Z'
  labels: {kubernetes.io/hostname: dempty-1, t: dempty, topology.kubernetes.io/zone: b}
  name: dempty-1
  uid: cc2a3b16-458b-49a1-9251-cb42e7f117d1
spec: {}
status:
  allocatable: {cpu: '4', ephemeral-storage: 50Gi, memory: 16Gi, pods: '110'}
  capacity: {cpu: '4', ephemeral-storage: 50Gi, memory: 16Gi, pods: '110'}
  conditions:
  - {status: 'True', type: Ready}
---
apiVersion: v1
kind: Pod
metadata:
  creationTimestamp: '2026-12-25T09:02:15Z'
  generateName: w-6b9cddf9f5-
  generation: 1
  labels: {app: w, pod-template-hash: 6b9cddf9f5}
  name: w-6b9cddf9f5-tnlfj
  namespace: dempty
  ownerReferences:
  - {apiVersion: apps/v1, blockOwnerDeletion: true, controller: true, kind: ReplicaSet, name: w-6b9cddf9f5, uid: a7e7064b-d6ac-49ee-bee3-2d62868d65a4}
  uid: fb918291-1f8b-4f50-bbe6-9910990f4c48
spec:
  containers:
  - image: app:1
    name: main
    resources:
      requests: {cpu: 250m, memory: 512Mi}
  nodeName: dempty-0
  nodeSelector: {t: dempty}
  preemptionPolicy: PreemptLowerPriority
  priority: 0
  restartPolicy: Always
  schedulerName: default-scheduler
  tolerations:
  - {effect: NoExecute, key: node.kubernetes.io/not-ready, operator: Exists, tolerationSeconds: 300}
  - {effect: NoExecute, key: node.kubernetes.io/unreachable, operator: Exists, tolerationSeconds: 300}
  volumes:
  - emptyDir: {}
    name: t
status:
  conditions:
  - {lastTransitionTime: '2026-12-25T09:02:22Z', status: 'True', type: Initialized}
  - {lastTransitionTime: '2026-12-25T09:02:22Z', status: 'True', type: ContainersReady}
  - {lastTransitionTime: '2026-12-25T09:02:22Z', status: 'True', type: Ready}
  - {lastTransitionTime: '2026-12-25T09:02:15Z', status: 'True', type: PodScheduled}
  phase: Running
  qosClass: Burstable
  startTime: '2026-12-25T09:02:22Z'
---
apiVersion: v1
kind: Pod
metadata:
  creationTimestamp: '2026-12-25T09:02:14Z'
  generateName: w-6b9cddf9f5-
  generation: 1
  labels: {app: w, pod-template-hash: 6b9cddf9f5}
  name: w-6b9cddf9f5-z87wf
  namespace: dempty
  ownerReferences:
  - {apiVersion: apps/v1, blockOwnerDeletion: true, controller: true, kind: ReplicaSet, name: w-6b9cddf9f5, uid: a7e7064b-d6ac-49ee-bee3-2d62868d65a4}
  uid: d8d2ca7e-7d8c-4557-badf-93f930346d8c
spec:
  containers:
  - image: app:1
    name: main
    resources:
      requests: {cpu: 250m, memory: 512Mi}
  nodeName: dempty-1
  nodeSelector: {t: dempty}
  preemptionPolicy: PreemptLowerPriority
  priority: 0
  restartPolicy: Always
  schedulerName: default-scheduler
  tolerations:
  - {effect: NoExecute, key: node.kubernetes.io/not-ready, operator: Exists, tolerationSeconds: 300}
  - {effect: NoExecute, key: node.kubernetes.io/unreachable, operator: Exists, tolerationSeconds: 300}
  volumes:
  - emptyDir: {}
    name: t
status:
  conditions:
  - {lastTransitionTime: '2026-12-25T09:02:15Z', status: 'True', type: Initialized}
  - {lastTransitionTime: '2026-12-25T09:02:15Z', status: 'True', type: ContainersReady}
  - {lastTransitionTime: '2026-12-25T09:02:15Z', status: 'True', type: Ready}
  - {lastTransitionTime: '2026-12-25T09:02:15Z', status: 'True', type: PodScheduled}
  phase: Running
  qosClass: Burstable
  startTime: '2026-12-25T09:02:15Z'
---
apiVersion: v1
kind: Namespace
metadata:
  creationTimestamp: '2026-12-25T09:02:11Z'
  labels: {kubernetes.io/metadata.name: dempty}
  name: dempty
  uid: ac64062f-94d2-4b5c-9f48-36e10f9b2715
spec:
  finalizers: [kubernetes]
status: {phase: Active}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata:
  annotations: {deployment.kubernetes.io/desired-replicas: '2', deployment.kubernetes.io/max-replicas: '3', deployment.kubernetes.io/revision: '1'}
  creationTimestamp: '2026-12-25T09:02:13Z'
  generation: 1
  labels: {app: w, pod-template-hash: 6b9cddf9f5}
  name: w-6b9cddf9f5
  namespace: dempty
  ownerReferences:
  - {apiVersion: apps/v1, blockOwnerDeletion: true, controller: true, kind: Deployment, name: w, uid: 8a2df710-85ac-4b7c-a7d5-e3b77d23da32}
  uid: a7e7064b-d6ac-49ee-bee3-2d62868d65a4
spec:
  replicas: 2
  selector:
    matchLabels: {app: w, pod-template-hash: 6b9cddf9f5}
  template:
    metadata:
      labels: {app: w, pod-template-hash: 6b9cddf9f5}
    spec:
      containers:
      - image: app:1
        name: main
        resources:
          requests: {cpu: 250m, memory: 512Mi}
      nodeSelector: {t: dempty}
      restartPolicy: Always
      schedulerName: default-scheduler
      volumes:
      - emptyDir: {}
        name: t
status: {availableReplicas: 2, fullyLabeledReplicas: 2, observedGeneration: 1, readyReplicas: 2, replicas: 2}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  annotations: {deployment.kubernetes.io/revision: '1'}
  creationTimestamp: '2026-12-25T09:02:13Z'
  generation: 1
  name: w
  namespace: dempty
  uid: 8a2df710-85ac-4b7c-a7d5-e3b77d23da32
spec:
  progressDeadlineSeconds: 600
  replicas: 2
  revisionHistoryLimit: 10
  selector:
    matchLabels: {app: w}
  strategy:
    rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}
    type: RollingUpdate
  template:
    metadata:
      labels: {app: w}
    spec:
      containers:
      - image: app:1
        name: main
        resources:
          requests: {cpu: 250m, memory: 512Mi}
      nodeSelector: {t: dempty}
      restartPolicy: Always
      schedulerName: default-scheduler
      volumes:
      - emptyDir: {}
        name: t
status:
  availableReplicas: 2
  conditions:
  - {lastTransitionTime: '2026-12-25T09:02:23Z', lastUpdateTime: '2026-12-25T09:02:23Z', message: Deployment has minimum availability., reason: MinimumReplicasAvailable,
    status: 'True', type: Available}
  - {lastTransitionTime: '2026-12-25T09:02:13Z', lastUpdateTime: '2026-12-25T09:02:23Z', message: ReplicaSet "w-6b9cddf9f5" has successfully progressed.,
    reason: NewReplicaSetAvailable, status: 'True', type: Progressing}
  observedGeneration: 1
  readyReplicas: 2
  replicas: 2
  updatedReplicas: 2
