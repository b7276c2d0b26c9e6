# Valid objects that use many fields. `write_check.py` changes one at random, and names each object.
cluster:
- {apiVersion: v1, kind: Node, metadata: {name: worker, labels: {disk: ssd, zone: a}}, status: {capacity: {cpu: "64", memory: 256Gi, pods: "20"}}}
- {apiVersion: v1, kind: ServiceAccount, metadata: {name: default, namespace: default}}
- {apiVersion: v1, kind: ServiceAccount, metadata: {name: robot, namespace: default}}
- {apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: high}, value: 1000}
- {apiVersion: node.k8s.io/v1, kind: RuntimeClass, metadata: {name: sandbox}, handler: runsc}
- {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: fast}, provisioner: disk.example.com, allowVolumeExpansion: true}
- {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: fixed}, provisioner: disk.example.com}
- {apiVersion: v1, kind: Service, metadata: {name: other, namespace: default}, spec: {type: NodePort, clusterIP: 10.96.0.9, ports: [{port: 80, nodePort: 30011}]}}

written:
- apiVersion: v1
  kind: Pod
  metadata: &metadata
    labels: {app: web, tier: front}
    annotations: {example.com/team: shop, controller.kubernetes.io/pod-deletion-cost: "5"}
  spec: &server
    serviceAccountName: robot
    terminationGracePeriodSeconds: 20
    imagePullSecrets: [{name: registry}]
    securityContext:
      runAsUser: 1000
      fsGroup: 2000
      fsGroupChangePolicy: OnRootMismatch
      supplementalGroups: [3000]
      seccompProfile: {type: RuntimeDefault}
      sysctls: [{name: net.ipv4.tcp_syncookies, value: "1"}]
    initContainers:
    - {name: prepare, image: "tools:1", command: [sh, -c, "true"]}
    - {name: proxy, image: "proxy:1", restartPolicy: Always, startupProbe: {grpc: {port: 9000}}}
    containers:
    - name: app
      image: app:1
      imagePullPolicy: IfNotPresent
      args: [--verbose]
      ports: [{name: http, containerPort: 8080}, {name: dns, containerPort: 53, hostPort: 5353, protocol: UDP}]
      env:
      - {name: MODE, value: live}
      - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
      - {name: CPUS, valueFrom: {resourceFieldRef: {resource: limits.cpu, divisor: 1m}}}
      - {name: TOKEN, valueFrom: {secretKeyRef: {name: keys, key: token, optional: true}}}
      envFrom: [{prefix: APP_, configMapRef: {name: settings}}]
      resources: {requests: {cpu: 100m, memory: 64Mi}, limits: {cpu: "1", memory: 128Mi}}
      resizePolicy: [{resourceName: memory, restartPolicy: RestartContainer}]
      livenessProbe: {httpGet: {path: /live, port: http, httpHeaders: [{name: X-Probe, value: "1"}]}, periodSeconds: 5}
      readinessProbe: {tcpSocket: {port: 8080}, successThreshold: 2}
      lifecycle: {postStart: {exec: {command: [warm]}}, preStop: {sleep: {seconds: 5}}}
      securityContext:
        allowPrivilegeEscalation: false
        capabilities: {drop: [ALL]}
        appArmorProfile: {type: Localhost, localhostProfile: strict}
- apiVersion: v1
  kind: Pod
  metadata: *metadata
  spec: &stored
    hostname: store
    subdomain: stores
    os: {name: linux}
    dnsPolicy: None
    dnsConfig: {nameservers: [192.0.2.53], searches: [example.com], options: [{name: ndots, value: "2"}]}
    hostAliases: [{ip: 192.0.2.1, hostnames: [peer.example.com]}]
    containers:
    - name: app
      image: store:latest
      volumeMounts:
      - {name: scratch, mountPath: /tmp}
      - {name: settings, mountPath: /etc/app, subPath: app.conf, readOnly: true}
      - {name: logs, mountPath: /logs, mountPropagation: HostToContainer}
      volumeDevices: [{name: raw, devicePath: /dev/raw}]
    volumes:
    - {name: scratch, emptyDir: {medium: Memory, sizeLimit: 1Gi}}
    - {name: settings, configMap: {name: settings, items: [{key: conf, path: app.conf, mode: 256}]}}
    - {name: keys, secret: {secretName: keys, defaultMode: 256}}
    - {name: logs, hostPath: {path: /var/log, type: Directory}}
    - {name: raw, persistentVolumeClaim: {claimName: raw}}
    - {name: shared, nfs: {server: files.example.com, path: /export}}
    - {name: vault, csi: {driver: vault.example.com, volumeAttributes: {role: app}}}
    - name: cache
      ephemeral: {volumeClaimTemplate: {spec: &claim {accessModes: [ReadWriteOnce], storageClassName: fast, resources: {requests: {storage: 1Gi}}}}}
    - name: identity
      projected:
        sources:
        - serviceAccountToken: {path: token, expirationSeconds: 3600}
        - downwardAPI: {items: [{path: labels, fieldRef: {fieldPath: metadata.labels}}]}
        - secret: {name: keys, items: [{key: ca, path: ca.crt}]}
- apiVersion: v1
  kind: Pod
  metadata: *metadata
  spec: &placed
    priorityClassName: high
    runtimeClassName: sandbox
    schedulingGates: [{name: example.com/quota}]
    readinessGates: [{conditionType: example.com/registered}]
    nodeSelector: {disk: ssd}
    tolerations:
    - {key: dedicated, operator: Equal, value: shop, effect: NoSchedule}
    - {key: flaky, operator: Exists, effect: NoExecute, tolerationSeconds: 60}
    affinity:
      nodeAffinity:
        requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: zone, operator: In, values: [a, b]}]}]}
        preferredDuringSchedulingIgnoredDuringExecution: [{weight: 10, preference: {matchExpressions: [{key: cores, operator: Gt, values: ["8"]}]}}]
      podAntiAffinity:
        preferredDuringSchedulingIgnoredDuringExecution: [{weight: 50, podAffinityTerm: {topologyKey: zone, labelSelector: &selector {matchLabels: {app: web}}}}]
    topologySpreadConstraints: [{maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule, labelSelector: *selector, matchLabelKeys: [tier]}]
    resourceClaims: [{name: gpu, resourceClaimTemplateName: gpus}]
    containers:
    - {name: app, image: "app:1", resources: {claims: [{name: gpu}], limits: {memory: 1Gi, hugepages-2Mi: 4Mi, example.com/fpga: "1"}}}
- apiVersion: v1
  kind: Pod
  metadata:
    finalizers: [example.com/audit]
    ownerReferences: [{apiVersion: example.com/v1, kind: Task, name: nightly, uid: task-1, controller: true}]
  spec: &batch
    restartPolicy: Never
    activeDeadlineSeconds: 600
    hostNetwork: true
    resources: {limits: {cpu: "2", memory: 1Gi}}
    containers: [{name: app, image: "task:1", ports: [{containerPort: 9100}], resources: {limits: {cpu: 500m}}}]
- apiVersion: apps/v1
  kind: Deployment
  metadata: *metadata
  spec:
    replicas: 1
    minReadySeconds: 5
    progressDeadlineSeconds: 300
    revisionHistoryLimit: 3
    strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 50%, maxUnavailable: 0}}
    selector: *selector
    template: {metadata: *metadata, spec: *server}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {}
  spec:
    strategy: {type: Recreate}
    selector: {matchExpressions: [{key: app, operator: In, values: [web]}]}
    template: {metadata: *metadata, spec: *placed}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {}
  spec:
    replicas: 2
    serviceName: stores
    podManagementPolicy: Parallel
    ordinals: {start: 1}
    updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 1}}
    persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete, whenScaled: Retain}
    volumeClaimTemplates: [{metadata: {name: data}, spec: *claim}]
    selector: *selector
    template: {metadata: *metadata, spec: *stored}
- apiVersion: apps/v1
  kind: DaemonSet
  metadata: {}
  spec:
    updateStrategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 10%}}
    selector: *selector
    template: {metadata: *metadata, spec: *server}
- {apiVersion: apps/v1, kind: ReplicaSet, metadata: {}, spec: {replicas: 1, selector: *selector, template: {metadata: *metadata, spec: *stored}}}
- {apiVersion: v1, kind: ReplicationController, metadata: {}, spec: {replicas: 1, selector: {app: web}, template: {metadata: *metadata, spec: *placed}}}
- apiVersion: batch/v1
  kind: Job
  metadata: {}
  spec: &indexed
    completionMode: Indexed
    completions: 4
    parallelism: 2
    backoffLimitPerIndex: 1
    maxFailedIndexes: 2
    podReplacementPolicy: Failed
    successPolicy: {rules: [{succeededIndexes: "0,2-3", succeededCount: 2}]}
    podFailurePolicy:
      rules:
      - {action: FailIndex, onExitCodes: {containerName: app, operator: In, values: [1, 42]}}
      - {action: Ignore, onPodConditions: [{type: DisruptionTarget}]}
    template: {spec: *batch}
- apiVersion: batch/v1
  kind: Job
  metadata: {}
  spec:
    suspend: true
    backoffLimit: 2
    activeDeadlineSeconds: 900
    ttlSecondsAfterFinished: 60
    template: {metadata: *metadata, spec: {<<: *placed, restartPolicy: OnFailure}}
- apiVersion: batch/v1
  kind: CronJob
  metadata: {}
  spec:
    schedule: "*/15 2 * * 1-5"
    timeZone: Etc/UTC
    concurrencyPolicy: Forbid
    startingDeadlineSeconds: 120
    successfulJobsHistoryLimit: 2
    jobTemplate: {metadata: *metadata, spec: *indexed}
- apiVersion: v1
  kind: Service
  metadata: *metadata
  spec:
    type: ClusterIP
    clusterIP: 10.96.0.20
    ipFamilies: [IPv4]
    ipFamilyPolicy: SingleStack
    externalIPs: [192.0.2.7]
    sessionAffinity: ClientIP
    sessionAffinityConfig: {clientIP: {timeoutSeconds: 600}}
    trafficDistribution: PreferClose
    selector: {app: web}
    ports: [{name: http, port: 80, targetPort: http, appProtocol: http}, {name: dns, port: 53, protocol: UDP}]
- apiVersion: v1
  kind: Service
  metadata: {}
  spec:
    type: LoadBalancer
    loadBalancerClass: example.com/edge
    loadBalancerSourceRanges: [192.0.2.0/24]
    externalTrafficPolicy: Local
    healthCheckNodePort: 30020
    selector: {app: web}
    ports: [{port: 443, targetPort: 8443, nodePort: 30010}]
- {apiVersion: v1, kind: Service, metadata: {}, spec: {type: NodePort, internalTrafficPolicy: Local, selector: {app: web}, ports: [{port: 80}]}}
- {apiVersion: v1, kind: Service, metadata: {}, spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: web}}}
- {apiVersion: v1, kind: Service, metadata: {}, spec: {type: ExternalName, externalName: db.example.com}}
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: *metadata
  spec:
    accessModes: [ReadWriteMany, ReadOnlyMany]
    storageClassName: fixed
    volumeMode: Block
    selector: *selector
    dataSource: {apiGroup: snapshot.storage.k8s.io, kind: VolumeSnapshot, name: nightly}
    resources: {requests: {storage: 1Gi}}
# Before an update, these are bound.
- {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {}, spec: {<<: *claim, volumeName: disk-1}}
- {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {}, spec: {<<: *claim, volumeName: disk-2, storageClassName: fixed}}
