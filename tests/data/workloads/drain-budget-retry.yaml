# Right (seen on real 1.34.3): kubectl drain retries after 5 s and evicts both, exit 0.
apiVersion: v1
kind: Node
metadata:
  creationTimestamp: '2026-12-25T09:01:57Z'
  labels: {kubernetes.io/hostname: dpdb-0, t: dpdb, topology.kubernetes.io/zone: a}
  name: dpdb-0
  uid: e0ca370d-6266-4187-bf6d-d996f549d705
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
  creationTimestamp: '2026-12-25T09:01:57Z'
  labels: {kubernetes.io/hostname: dpdb-1, t: dpdb, topology.kubernetes.io/zone: b}
  name: dpdb-1
  uid: b52ade24-22d8-4342-bf48-ea99a5feb361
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
  creationTimestamp: '2026-12-25T09:02:01Z'
  generateName: w-5d9d9c8fc7-
  generation: 1
  labels: {app: w, pod-template-hash: 5d9d9c8fc7}
  name: w-5d9d9c8fc7-h4b67
  namespace: dpdb
  ownerReferences:
  - {apiVersion: apps/v1, blockOwnerDeletion: true, controller: true, kind: ReplicaSet, name: w-5d9d9c8fc7, uid: 223f7429-6cc7-49cf-ad8f-5459a7ca7084}
  uid: 405700c0-79d4-422b-a9df-895005dc3ee0
spec:
  containers:
  - image: app:1
    name: main
    resources:
      requests: {cpu: 250m, memory: 512Mi}
  nodeName: dpdb-0
  nodeSelector: {t: dpdb}
  preemptionPolicy: PreemptLowerPriority
  priority: 0
  restartPolicy: Always
  schedulerName: default-scheduler
  tolerations:
  - {effect: NoExecute, key: node.kubernetes.io/not-ready, operator: Exists, tolerationSeconds: 300}
  - {effect: NoExecute, key: node.kubernetes.io/unreachable, operator: Exists, tolerationSeconds: 300}
status:
  conditions:
  - {lastTransitionTime: '2026-12-25T09:02:10Z', status: 'True', type: Initialized}
  - {lastTransitionTime: '2026-12-25T09:02:10Z', status: 'True', type: ContainersReady}
  - {lastTransitionTime: '2026-12-25T09:02:10Z', status: 'True', type: Ready}
  - {lastTransitionTime: '2026-12-25T09:02:04Z', status: 'True', type: PodScheduled}
  phase: Running
  qosClass: Burstable
  startTime: '2026-12-25T09:02:10Z'
---
apiVersion: v1
kind: Pod
metadata:
  creationTimestamp: '2026-12-25T09:02:01Z'
  generateName: w-5d9d9c8fc7-
  generation: 1
  labels: {app: w, pod-template-hash: 5d9d9c8fc7}
  name: w-5d9d9c8fc7-sxqxh
  namespace: dpdb
  ownerReferences:
  - {apiVersion: apps/v1, blockOwnerDeletion: true, controller: true, kind: ReplicaSet, name: w-5d9d9c8fc7, uid: 223f7429-6cc7-49cf-ad8f-5459a7ca7084}
  uid: 6bc0a4fd-f6ee-49da-92f9-ee7fd5185dc7
spec:
  containers:
  - image: app:1
    name: main
    resources:
      requests: {cpu: 250m, memory: 512Mi}
  nodeName: dpdb-1
  nodeSelector: {t: dpdb}
  preemptionPolicy: PreemptLowerPriority
  priority: 0
  restartPolicy: Always
  schedulerName: default-scheduler
  tolerations:
  - {effect: NoExecute, key: node.kubernetes.io/not-ready, operator: Exists, tolerationSeconds: 300}
  - {effect: NoExecute, key: node.kubernetes.io/unreachable, operator: Exists, tolerationSeconds: 300}
status:
  conditions:
  - {lastTransitionTime: '2026-12-25T09:02:03Z', status: 'True', type: Initialized}
  - {lastTransitionTime: '2026-12-25T09:02:03Z', status: 'True', type: ContainersReady}
  - {lastTransitionTime: '2026-12-25T09:02:03Z', status: 'True', type: Ready}
  - {lastTransitionTime: '2026-12-25T09:02:02Z', status: 'True', type: PodScheduled}
  phase: Running
  qosClass: Burstable
  startTime: '2026-12-25T09:02:03Z'
---
apiVersion: v1
kind: Pod
metadata:
  creationTimestamp: '2026-12-25T09:02:02Z'
  generateName: w-5d9d9c8fc7-
  generation: 1
  labels: {app: w, pod-template-hash: 5d9d9c8fc7}
  name: w-5d9d9c8fc7-xljz2
  namespace: dpdb
  ownerReferences:
  - {apiVersion: apps/v1, blockOwnerDeletion: true, controller: true, kind: ReplicaSet, name: w-5d9d9c8fc7, uid: 223f7429-6cc7-49cf-ad8f-5459a7ca7084}
  uid: 0e48c7aa-d876-4576-b082-5eeb8035d28d
spec:
  containers:
  - image: app:1
    name: main
    resources:
      requests: {cpu: 250m, memory: 512Mi}
  nodeName: dpdb-0
  nodeSelector: {t: dpdb}
  preemptionPolicy: PreemptLowerPriority
  priority: 0
  restartPolicy: Always
  schedulerName: default-scheduler
  tolerations:
  - {effect: NoExecute, key: node.kubernetes.io/not-ready, operator: Exists, tolerationSeconds: 300}
  - {effect: NoExecute, key: node.kubernetes.io/unreachable, operator: Exists, tolerationSeconds: 300}
status:
  conditions:
  - {lastTransitionTime: '2026-12-25T09:02:03Z', status: 'True', type: Initialized}
  - {lastTransitionTime: '2026-12-25T09:02:03Z', status: 'True', type: ContainersReady}
  - {lastTransitionTime: '2026-12-25T09:02:03Z', status: 'True', type: Ready}
  - {lastTransitionTime: '2026-12-25T09:02:03Z', status: 'True', type: PodScheduled}
  phase: Running
  qosClass: Burstable
  startTime: '2026-12-25T09:02:03Z'
---
apiVersion: v1
kind: Pod
metadata:
  creationTimestamp: '2026-12-25T09:02:03Z'
  generateName: w-5d9d9c8fc7-
  generation: 1
  labels: {app: w, pod-template-hash: 5d9d9c8fc7}
  name: w-5d9d9c8fc7-zsrmd
  namespace: dpdb
  ownerReferences:
  - {apiVersion: apps/v1, blockOwnerDeletion: true, controller: true, kind: ReplicaSet, name: w-5d9d9c8fc7, uid: 223f7429-6cc7-49cf-ad8f-5459a7ca7084}
  uid: 2720252d-2af1-4cc2-aac4-f80e7bfa9a92
spec:
  containers:
  - image: app:1
    name: main
    resources:
      requests: {cpu: 250m, memory: 512Mi}
  nodeName: dpdb-1
  nodeSelector: {t: dpdb}
  preemptionPolicy: PreemptLowerPriority
  priority: 0
  restartPolicy: Always
  schedulerName: default-scheduler
  tolerations:
  - {effect: NoExecute, key: node.kubernetes.io/not-ready, operator: Exists, tolerationSeconds: 300}
  - {effect: NoExecute, key: node.kubernetes.io/unreachable, operator: Exists, tolerationSeconds: 300}
status:
  conditions:
  - {lastTransitionTime: '2026-12-25T09:02:10Z', status: 'True', type: Initialized}
  - {lastTransitionTime: '2026-12-25T09:02:10Z', status: 'True', type: ContainersReady}
  - {lastTransitionTime: '2026-12-25T09:02:10Z', status: 'True', type: Ready}
  - {lastTransitionTime: '2026-12-25T09:02:05Z', status: 'True', type: PodScheduled}
  phase: Running
  qosClass: Burstable
  startTime: '2026-12-25T09:02:10Z'
---
apiVersion: v1
kind: Namespace
metadata:
  creationTimestamp: '2026-12-25T09:01:56Z'
  labels: {kubernetes.io/metadata.name: dpdb}
  name: dpdb
  uid: a794fbe6-efe3-486b-b24b-1edfd00a4e43
spec:
  finalizers: [kubernetes]
status: {phase: Active}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {creationTimestamp: '2026-12-25T09:01:59Z', generation: 1, name: w, namespace: dpdb, uid: c88c5f27-b635-4d51-91f5-3f8377bc9fdb}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: w}
status:
  conditions:
  - {lastTransitionTime: '2026-12-25T09:02:15Z', message: '', observedGeneration: 1, reason: SufficientPods, status: 'True', type: DisruptionAllowed}
  currentHealthy: 4
  desiredHealthy: 3
  disruptionsAllowed: 1
  expectedPods: 4
  observedGeneration: 1
---
apiVersion: apps/v1
kind: ReplicaSet
metadata:
  annotations: {deployment.kubernetes.io/desired-replicas: '4', deployment.kubernetes.io/max-replicas: '5', deployment.kubernetes.io/revision: '1'}
  creationTimestamp: '2026-12-25T09:01:59Z'
  generation: 1
  labels: {app: w, pod-template-hash: 5d9d9c8fc7}
  name: w-5d9d9c8fc7
  namespace: dpdb
  ownerReferences:
  - {apiVersion: apps/v1, blockOwnerDeletion: true, controller: true, kind: Deployment, name: w, uid: 977a3161-4244-4b6e-9a91-56ef149adb65}
  uid: 223f7429-6cc7-49cf-ad8f-5459a7ca7084
spec:
  replicas: 4
  selector:
    matchLabels: {app: w, pod-template-hash: 5d9d9c8fc7}
  template:
    metadata:
      labels: {app: w, pod-template-hash: 5d9d9c8fc7}
    spec:
      containers:
      - image: app:1
        name: main
        resources:
          requests: {cpu: 250m, memory: 512Mi}
      nodeSelector: {t: dpdb}
      restartPolicy: Always
      schedulerName: default-scheduler
status: {availableReplicas: 4, fullyLabeledReplicas: 4, observedGeneration: 1, readyReplicas: 4, replicas: 4}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  annotations: {deployment.kubernetes.io/revision: '1'}
  creationTimestamp: '2026-12-25T09:01:59Z'
  generation: 1
  name: w
  namespace: dpdb
  uid: 977a3161-4244-4b6e-9a91-56ef149adb65
spec:
  progressDeadlineSeconds: 600
  replicas: 4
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
      nodeSelector: {t: dpdb}
      restartPolicy: Always
      schedulerName: default-scheduler
status:
  availableReplicas: 4
  conditions:
  - {lastTransitionTime: '2026-12-25T09:02:14Z', lastUpdateTime: '2026-12-25T09:02:14Z', message: Deployment has minimum availability., reason: MinimumReplicasAvailable,
    status: 'True', type: Available}
  - {lastTransitionTime: '2026-12-25T09:02:00Z', lastUpdateTime: '2026-12-25T09:02:15Z', message: ReplicaSet "w-5d9d9c8fc7" has successfully progressed.,
    reason: NewReplicaSetAvailable, status: 'True', type: Progressing}
  observedGeneration: 1
  readyReplicas: 4
  replicas: 4
  updatedReplicas: 4
