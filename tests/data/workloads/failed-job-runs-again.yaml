# Right (seen on real 1.34.3): no pod.
apiVersion: v1
kind: Node
metadata:
  creationTimestamp: '2026-12-25T09:01:51Z'
  labels: {kubernetes.io/hostname: failed-0, t: failed, topology.kubernetes.io/zone: a}
  name: failed-0
  uid: be36626a-bd32-4550-a9ef-484da6c2a7c9
spec: {}
status:
  allocatable: {cpu: '4', ephemeral-storage: 50Gi, memory: 16Gi, pods: '110'}
  capacity: {cpu: '4', ephemeral-storage: 50Gi, memory: 16Gi, pods: '110'}
  conditions:
  - {status: 'True', type: Ready}
---
apiVersion: v1
kind: Namespace
metadata:
  creationTimestamp: '2026-12-25T09:01:50Z'
  labels: {kubernetes.io/metadata.name: failed}
  name: failed
  uid: 9e532760-7460-4e1d-8422-9afa474ca63a
spec:
  finalizers: [kubernetes]
status: {phase: Active}
---
apiVersion: batch/v1
kind: Job
metadata:
  creationTimestamp: '2026-12-25T09:01:52Z'
  generation: 1
  labels: {app: w, batch.kubernetes.io/controller-uid: 092f7347-a663-4259-8e62-2a8115435de8, batch.kubernetes.io/job-name: w, controller-uid: 092f7347-a663-4259-8e62-2a8115435de8,
    job-name: w}
  name: w
  namespace: failed
  uid: 092f7347-a663-4259-8e62-2a8115435de8
spec:
  activeDeadlineSeconds: 2
  backoffLimit: 6
  completionMode: NonIndexed
  completions: 2
  manualSelector: false
  parallelism: 1
  podReplacementPolicy: TerminatingOrFailed
  selector:
    matchLabels: {batch.kubernetes.io/controller-uid: 092f7347-a663-4259-8e62-2a8115435de8}
  suspend: false
  template:
    metadata:
      labels: {app: w, batch.kubernetes.io/controller-uid: 092f7347-a663-4259-8e62-2a8115435de8, batch.kubernetes.io/job-name: w, controller-uid: 092f7347-a663-4259-8e62-2a8115435de8,
        job-name: w}
    spec:
      containers:
      - image: app:1
        name: main
        resources:
          requests: {cpu: 250m, memory: 512Mi}
      nodeSelector: {t: failed}
      restartPolicy: Never
      schedulerName: default-scheduler
status:
  conditions:
  - {lastTransitionTime: '2026-12-25T09:01:56Z', message: Job was active longer than specified deadline, reason: DeadlineExceeded, status: 'True', type: FailureTarget}
  - {lastTransitionTime: '2026-12-25T09:02:09Z', message: Job was active longer than specified deadline, reason: DeadlineExceeded, status: 'True', type: Failed}
  failed: 1
  ready: 0
  startTime: '2026-12-25T09:01:53Z'
  terminating: 0
  uncountedTerminatedPods: {}
