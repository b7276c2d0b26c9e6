# For `spoiling.py`, which puts an object's name in place of NAME.
base:
- {apiVersion: v1, kind: Namespace, metadata: {name: shop}}
- {apiVersion: v1, kind: ServiceAccount, metadata: {name: default, namespace: shop}}
- {apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: high}, value: 1000}
- {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: fast}, provisioner: disk.example.com, volumeBindingMode: WaitForFirstConsumer}
- apiVersion: v1
  kind: Node
  metadata: {name: node-a, labels: {kubernetes.io/hostname: node-a, topology.kubernetes.io/zone: a, disk: ssd}}
  status: &room
    capacity: {cpu: "32", memory: 128Gi, ephemeral-storage: 500Gi, pods: "250"}
    allocatable: {cpu: 31500m, memory: 120Gi, ephemeral-storage: 450Gi, pods: "250"}
    conditions: [{type: Ready, status: "True"}]
- apiVersion: v1
  kind: Node
  metadata: {name: node-b, labels: {kubernetes.io/hostname: node-b, topology.kubernetes.io/zone: b, disk: ssd}}
  status: *room

valid:
- apiVersion: v1
  kind: Node
  metadata: {name: NAME, labels: {kubernetes.io/hostname: NAME, topology.kubernetes.io/zone: a, disk: ssd}}
  spec:
    podCIDR: 10.244.1.0/24
    unschedulable: false
    taints: [{key: dedicated, value: shop, effect: NoSchedule}]
  status: *room
- apiVersion: v1
  kind: Pod
  metadata: &metadata {name: NAME, namespace: shop, labels: &labels {app: NAME}, annotations: {example.com/team: shop}}
  spec: &pod
    priorityClassName: high
    restartPolicy: Always
    terminationGracePeriodSeconds: 20
    nodeSelector: {disk: ssd}
    tolerations:
    - {key: dedicated, operator: Equal, value: shop, effect: NoSchedule}
    - {key: flaky, operator: Exists, effect: NoExecute, tolerationSeconds: 60}
    affinity:
      nodeAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
          nodeSelectorTerms: [&zones {matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [a, b]}]}]
        preferredDuringSchedulingIgnoredDuringExecution:
        - {weight: 10, preference: {matchExpressions: [{key: cores, operator: Gt, values: ["8"]}]}}
      podAffinity:
        preferredDuringSchedulingIgnoredDuringExecution:
        - {weight: 50, podAffinityTerm: {topologyKey: topology.kubernetes.io/zone, labelSelector: &selector {matchLabels: *labels}}}
      podAntiAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
        - {topologyKey: kubernetes.io/hostname, labelSelector: {matchExpressions: [{key: app, operator: In, values: [noisy]}]}}
    topologySpreadConstraints:
    - {maxSkew: 2, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: DoNotSchedule, labelSelector: *selector}
    initContainers:
    - {name: proxy, image: "proxy:1", restartPolicy: Always, resources: {requests: {cpu: 10m, memory: 16Mi}}}
    containers:
    - name: app
      image: app:1
      imagePullPolicy: IfNotPresent
      ports: [{name: http, containerPort: 8080, protocol: TCP}]
      env: [{name: MODE, value: live}]
      resources:
        requests: {cpu: 100m, memory: 64Mi, ephemeral-storage: 100Mi}
        limits: {cpu: 500m, memory: 128Mi}
      readinessProbe: {httpGet: {path: /ready, port: http}, initialDelaySeconds: 2, periodSeconds: 5}
      volumeMounts: [{name: scratch, mountPath: /tmp}]
    volumes: [{name: scratch, emptyDir: {sizeLimit: 1Gi}}]
- apiVersion: apps/v1
  kind: Deployment
  metadata: *metadata
  spec:
    replicas: 2
    minReadySeconds: 1
    progressDeadlineSeconds: 300
    revisionHistoryLimit: 3
    strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 50%, maxUnavailable: 0}}
    selector: *selector
    template: &template {metadata: {labels: *labels}, spec: *pod}
- {apiVersion: apps/v1, kind: ReplicaSet, metadata: *metadata, spec: {replicas: 1, selector: *selector, template: *template}}
- {apiVersion: v1, kind: ReplicationController, metadata: *metadata, spec: {replicas: 1, selector: *labels, template: *template}}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: *metadata
  spec: &stateful
    replicas: 2
    serviceName: NAME
    podManagementPolicy: Parallel
    updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 0}}
    persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete, whenScaled: Retain}
    volumeClaimTemplates:
    - metadata: {name: data}
      spec: &claim {accessModes: [ReadWriteOnce], storageClassName: fast, volumeMode: Filesystem, resources: {requests: {storage: 1Gi}}}
    selector: *selector
    template: *template
- {apiVersion: apps.kruise.io/v1beta1, kind: StatefulSet, metadata: *metadata, spec: *stateful}
- apiVersion: apps.kruise.io/v1alpha1
  kind: CloneSet
  metadata: *metadata
  spec:
    replicas: 2
    updateStrategy: {type: InPlaceIfPossible, partition: 0, maxSurge: 1, maxUnavailable: 20%}
    selector: *selector
    template: *template
- apiVersion: apps/v1
  kind: DaemonSet
  metadata: *metadata
  spec:
    updateStrategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 10%}}
    selector: *selector
    template: *template
- apiVersion: batch/v1
  kind: Job
  metadata: *metadata
  spec: &job
    completionMode: Indexed
    completions: 2
    parallelism: 2
    backoffLimit: 2
    activeDeadlineSeconds: 900
    ttlSecondsAfterFinished: 600
    template: {metadata: {labels: *labels}, spec: {<<: *pod, restartPolicy: Never}}
- apiVersion: batch/v1
  kind: CronJob
  metadata: *metadata
  spec: {schedule: "*/15 2 * * 1-5", concurrencyPolicy: Forbid, startingDeadlineSeconds: 120, jobTemplate: {spec: *job}}
- apiVersion: apps.kruise.io/v1alpha1
  kind: UnitedDeployment
  metadata: *metadata
  spec:
    replicas: 2
    selector: *selector
    template:
      deploymentTemplate: {metadata: {labels: *labels}, spec: {selector: *selector, template: *template}}
    topology:
      subsets:
      - name: a
        replicas: 50%
        nodeSelectorTerm: {matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [a]}]}
        tolerations: [{key: spot, operator: Exists, effect: NoSchedule}]
      - name: b
        nodeSelectorTerm: {matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [b]}]}
        patch: {spec: {containers: [{name: app, resources: {requests: {cpu: 200m}}}]}}
- apiVersion: policy/v1
  kind: PodDisruptionBudget
  metadata: *metadata
  spec: {maxUnavailable: 50%, unhealthyPodEvictionPolicy: AlwaysAllow, selector: {matchLabels: {app: deployment}}}
- apiVersion: autoscaling/v2
  kind: HorizontalPodAutoscaler
  metadata: *metadata
  spec:
    scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: deployment}
    minReplicas: 2
    maxReplicas: 4
    metrics:
    - {type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 70}}}
    - {type: Resource, resource: {name: memory, target: {type: AverageValue, averageValue: 100Mi}}}
    behavior: {scaleDown: {stabilizationWindowSeconds: 60, policies: [{type: Pods, value: 1, periodSeconds: 30}]}}
- apiVersion: v1
  kind: Service
  metadata: *metadata
  spec: {type: ClusterIP, sessionAffinity: None, selector: {app: deployment}, ports: [{name: http, port: 80, targetPort: http, protocol: TCP}]}
- {apiVersion: v1, kind: PersistentVolumeClaim, metadata: *metadata, spec: *claim}
- apiVersion: v1
  kind: PersistentVolume
  metadata: &unscoped {name: NAME, labels: *labels}
  spec:
    capacity: {storage: 10Gi}
    accessModes: [ReadWriteOnce]
    storageClassName: fast
    volumeMode: Filesystem
    persistentVolumeReclaimPolicy: Retain
    csi: {driver: disk.example.com, volumeHandle: NAME}
    nodeAffinity: {required: {nodeSelectorTerms: [*zones]}}
- apiVersion: storage.k8s.io/v1
  kind: StorageClass
  metadata: *unscoped
  provisioner: disk.example.com
  reclaimPolicy: Delete
  volumeBindingMode: WaitForFirstConsumer
  allowVolumeExpansion: true
  allowedTopologies: [{matchLabelExpressions: [{key: topology.kubernetes.io/zone, values: [a, b]}]}]
- {apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: *unscoped, value: 500, globalDefault: false, preemptionPolicy: Never}
- apiVersion: node.k8s.io/v1
  kind: RuntimeClass
  metadata: *unscoped
  handler: runsc
  overhead: {podFixed: {cpu: 50m, memory: 32Mi}}
  scheduling: {nodeSelector: {disk: ssd}, tolerations: [{key: sandbox, operator: Exists, effect: NoSchedule}]}
- {apiVersion: v1, kind: Namespace, metadata: {name: NAME, labels: {team: shop}}}
- {apiVersion: v1, kind: ServiceAccount, metadata: *metadata, automountServiceAccountToken: false}
- apiVersion: v1
  kind: ResourceQuota
  metadata: *metadata
  spec:
    hard: {pods: "900", requests.cpu: "200", requests.memory: 1Ti}
    scopeSelector: {matchExpressions: [{scopeName: PriorityClass, operator: In, values: [high]}]}
- apiVersion: v1
  kind: LimitRange
  metadata: *metadata
  spec:
    limits:
    - {type: Container, min: {cpu: 1m}, max: {cpu: "8", memory: 16Gi}, default: {cpu: "1", memory: 1Gi}, defaultRequest: {cpu: 50m, memory: 32Mi}}
- apiVersion: storage.k8s.io/v1
  kind: CSIDriver
  metadata: *unscoped
  spec: {attachRequired: true, storageCapacity: false, volumeLifecycleModes: [Persistent]}
- apiVersion: storage.k8s.io/v1
  kind: CSINode
  metadata: *unscoped
  spec: {drivers: [{name: disk.example.com, nodeID: NAME, topologyKeys: [topology.kubernetes.io/zone], allocatable: {count: 16}}]}
- apiVersion: storage.k8s.io/v1
  kind: CSIStorageCapacity
  metadata: *metadata
  storageClassName: fast
  capacity: 100Gi
  nodeTopology: {matchLabels: {topology.kubernetes.io/zone: a}}
- apiVersion: resource.k8s.io/v1
  kind: DeviceClass
  metadata: *unscoped
  spec: {selectors: [{cel: {expression: 'device.driver == "gpu.example.com"'}}]}
- apiVersion: resource.k8s.io/v1
  kind: ResourceSlice
  metadata: *unscoped
  spec:
    driver: gpu.example.com
    nodeName: node-a
    pool: {name: NAME, generation: 1, resourceSliceCount: 1}
    devices: [{name: gpu-0, attributes: {model: {string: large}}, capacity: {memory: {value: 16Gi}}}]
- apiVersion: resource.k8s.io/v1
  kind: ResourceClaim
  metadata: *metadata
  spec: &devices {devices: {requests: [{name: gpu, exactly: {deviceClassName: deviceclass, allocationMode: ExactCount, count: 1}}]}}
- {apiVersion: resource.k8s.io/v1, kind: ResourceClaimTemplate, metadata: *metadata, spec: {spec: *devices}}
- apiVersion: karpenter.sh/v1
  kind: NodePool
  metadata: *unscoped
  spec:
    weight: 10
    limits: {cpu: "100", memory: 400Gi}
    disruption: {consolidationPolicy: WhenEmpty, consolidateAfter: 30s, budgets: [{nodes: 10%}]}
    template:
      metadata: {labels: {disk: ssd}}
      spec:
        nodeClassRef: {group: karpenter.kwok.sh, kind: KWOKNodeClass, name: default}
        requirements: [{key: karpenter.sh/capacity-type, operator: In, values: [on-demand]}]
        taints: [{key: dedicated, value: shop, effect: NoSchedule}]
