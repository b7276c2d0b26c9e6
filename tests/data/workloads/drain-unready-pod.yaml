# Right (seen on real 1.34.3): evicted at once: the pod is not Ready (unhealthyPodEvictionPolicy AlwaysAllow).
apiVersion: v1
kind: Node
metadata:
  creationTimestamp: '2026-12-25T09:02:14Z'
  labels: {kubernetes.io/hostname: dsick-0, t: dsick, topology.kubernetes.io/zone: a}
  name: dsick-0
  uid: 7d9bc222-f67d-429b-89ee-13a7afcb1a2b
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
  creationTimestamp: '2026-12-25T09:02:14Z'
  labels: {kubernetes.io/hostname: dsick-1, t: dsick, topology.kubernetes.io/zone: b}
  name: dsick-1
  uid: 272318af-efbe-4140-beed-eec3019b1ed2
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
  creationTimestamp: '2026-12-25T09:02:17Z'
  generateName: w-c66678467-
  generation: 1
  labels: {app: w, pod-template-hash: c66678467}
  name: w-c66678467-8t2tn
  namespace: dsick
  ownerReferences:
  - {apiVersion: apps/v1, blockOwnerDeletion: true, controller: true, kind: ReplicaSet, name: w-c66678467, uid: 0e137156-b5f2-4a61-8faf-af8b0aee0fec}
  uid: 61b126e7-dada-4a13-8641-22823e54bd42
spec:
  containers:
  - image: app:1
    name: main
    resources:
      requests: {cpu: 250m, memory: 512Mi}
  nodeName: dsick-0
  nodeSelector: {t: dsick}
  preemptionPolicy: PreemptLowerPriority
  priority: 0
  restartPolicy: Always
  schedulerName: default-scheduler
  tolerations:
  - {effect: NoExecute, key: node.kubernetes.io/not-ready, operator: Exists, tolerationSeconds: 300}
  - {effect: NoExecute, key: node.kubernetes.io/unreachable, operator: Exists, tolerationSeconds: 300}
status:
  conditions:
  - {lastTransitionTime: '2026-12-25T09:02:22Z', status: 'True', type: Initialized}
  - {lastTransitionTime: '2026-12-25T09:02:22Z', status: 'True', type: ContainersReady}
  - {lastTransitionTime: '2026-12-25T09:02:22Z', status: 'False', type: Ready}
  - {lastTransitionTime: '2026-12-25T09:02:18Z', status: 'True', type: PodScheduled}
  phase: Running
  qosClass: Burstable
  startTime: '2026-12-25T09:02:22Z'
---
apiVersion: v1
kind: Pod
metadata:
  creationTimestamp: '2026-12-25T09:02:17Z'
  generateName: w-c66678467-
  generation: 1
  labels: {app: w, pod-template-hash: c66678467}
  name: w-c66678467-krzc2
  namespace: dsick
  ownerReferences:
  - {apiVersion: apps/v1, blockOwnerDeletion: true, controller: true, kind: ReplicaSet, name: w-c66678467, uid: 0e137156-b5f2-4a61-8faf-af8b0aee0fec}
  uid: 48b52831-bd6a-4ee8-8f6c-8b9ebbafc484
spec:
  containers:
  - image: app:1
    name: main
    resources:
      requests: {cpu: 250m, memory: 512Mi}
  nodeName: dsick-1
  nodeSelector: {t: dsick}
  preemptionPolicy: PreemptLowerPriority
  priority: 0
  restartPolicy: Always
  schedulerName: default-scheduler
  tolerations:
  - {effect: NoExecute, key: node.kubernetes.io/not-ready, operator: Exists, tolerationSeconds: 300}
  - {effect: NoExecute, key: node.kubernetes.io/unreachable, operator: Exists, tolerationSeconds: 300}
status:
  conditions:
  - {lastTransitionTime: '2026-12-25T09:02:22Z', status: 'True', type: Initialized}
  - {lastTransitionTime: '2026-12-25T09:02:22Z', status: 'True', type: ContainersReady}
  - {lastTransitionTime: '2026-12-25T09:02:22Z', status: 'True', type: Ready}
  - {lastTransitionTime: '2026-12-25T09:02:17Z', status: 'True', type: PodScheduled}
  phase: Running
  qosClass: Burstable
  startTime: '2026-12-25T09:02:22Z'
---
apiVersion: v1
kind: Namespace
metadata:
  creationTimestamp: '2026-12-25T09:02:13Z'
  labels: {kubernetes.io/metadata.name: dsick}
  name: dsick
  uid: 70d8ec27-fe4c-4251-b52f-72931a1133fc
spec:
  finalizers: [kubernetes]
status: {phase: Active}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {creationTimestamp: '2026-12-25T09:02:15Z', generation: 1, name: w, namespace: dsick, uid: e185dd52-5710-41c2-8fe3-e88e1cfa3fd5}
spec:
  minAvailable: 1
  selector:
    matchLabels: {app: w}
  unhealthyPodEvictionPolicy: AlwaysAllow
status:
  conditions:
  - {lastTransitionTime: '2026-12-25T09:02:43Z', message: '', observedGeneration: 1, reason: InsufficientPods, status: 'False', type: DisruptionAllowed}
  currentHealthy: 1
  desiredHealthy: 1
  disruptionsAllowed: 0
  expectedPods: 2
  observedGeneration: 1
---
apiVersion: apps/v1
kind: ReplicaSet
metadata:
  annotations: {deployment.kubernetes.io/desired-replicas: '2', deployment.kubernetes.io/max-replicas: '3', deployment.kubernetes.io/revision: '1'}
  creationTimestamp: '2026-12-25T09:02:15Z'
  generation: 1
  labels: {app: w, pod-template-hash: c66678467}
  name: w-c66678467
  namespace: dsick
  ownerReferences:
  - {apiVersion: apps/v1, blockOwnerDeletion: true, controller: true, kind: Deployment, name: w, uid: 5526ec73-df55-4051-9d00-07283fb42e56}
  uid: 0e137156-b5f2-4a61-8faf-af8b0aee0fec
spec:
  replicas: 2
  selector:
    matchLabels: {app: w, pod-template-hash: c66678467}
  template:
    metadata:
      labels: {app: w, pod-template-hash: c66678467}
    spec:
      containers:
      - image: app:1
        name: main
        resources:
          requests: {cpu: 250m, memory: 512Mi}
      nodeSelector: {t: dsick}
      restartPolicy: Always
      schedulerName: default-scheduler
status: {availableReplicas: 1, fullyLabeledReplicas: 2, observedGeneration: 1, readyReplicas: 1, replicas: 2}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  annotations: {deployment.kubernetes.io/revision: '1'}
  creationTimestamp: '2026-12-25T09:02:14Z'
  generation: 1
  name: w
  namespace: dsick
  uid: 5526ec73-df55-4051-9d00-07283fb42e56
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
      nodeSelector: {t: dsick}
      restartPolicy: Always
      schedulerName: default-scheduler
status:
  availableReplicas: 1
  conditions:
  - {lastTransitionTime: '2026-12-25T09:02:15Z', lastUpdateTime: '2026-12-25T09:02:24Z', message: ReplicaSet "w-c66678467" has successfully progressed.,
    reason: NewReplicaSetAvailable, status: 'True', type: Progressing}
  - {lastTransitionTime: '2026-12-25T09:02:43Z', lastUpdateTime: '2026-12-25T09:02:43Z', message: Deployment does not have minimum availability., reason: MinimumReplicasUnavailable,
    status: 'False', type: Available}
  observedGeneration: 1
  readyReplicas: 1
  replicas: 2
  unavailableReplicas: 1
  updatedReplicas: 2
