# What operators make of their custom resources. docs/operators.md describes the format.

- group: argoproj.io
  kinds: [Rollout]
  source: argoproj/argo-rollouts utils/defaults/defaults.go, utils/replicaset/canary.go, docs/migrating.md
  exact: true
  related: {kind: $spec.workloadRef.kind, name: $spec.workloadRef.name}
  pods:
  - template: $related.spec.template | $spec.template
    update:
    - {type: Unknown, when: [spec.strategy.canary.steps.experiment]}
    - {type: Unknown, when: [spec.strategy.canary.steps.setCanaryScale.replicas]}
    - {type: Unknown, when: [spec.strategy.canary.antiAffinity.requiredDuringSchedulingIgnoredDuringExecution]}
    - {type: Unknown, when: [spec.strategy.blueGreen.antiAffinity.requiredDuringSchedulingIgnoredDuringExecution]}
    - {type: BlueGreen, when: [spec.strategy.blueGreen]}
    - {type: BlueGreen, when: [spec.strategy.canary.trafficRouting]}  # the stable pods stay until the promotion
    - type: RollingUpdate
      maxSurge: $spec.strategy.canary.maxSurge | 25%
      maxUnavailable: $spec.strategy.canary.maxUnavailable | 25%

- group: monitoring.coreos.com
  kinds: [Prometheus]
  source: prometheus-operator/prometheus-operator pkg/prometheus/server/statefulset.go, cmd/operator/main.go
  pods:
  - &prometheus
    name: prometheus-{metadata.name}
    kind: StatefulSet
    perReplica: $spec.shards | 1
    moreLabels:
    - $spec.podMetadata.labels
    - {app.kubernetes.io/name: prometheus, app.kubernetes.io/instance: $metadata.name, prometheus: $metadata.name}
    - {operator.prometheus.io/name: $metadata.name}
    claims:
    - unless: [spec.storage.emptyDir, spec.storage.ephemeral]
      spec: $spec.storage.volumeClaimTemplate.spec
    pod:
      <<: &monitoring-pod
        nodeSelector: $spec.nodeSelector
        affinity: $spec.affinity
        tolerations: $spec.tolerations
        topologySpreadConstraints: $spec.topologySpreadConstraints
        priorityClassName: $spec.priorityClassName
        schedulerName: $spec.schedulerName
        serviceAccountName: $spec.serviceAccountName
        securityContext: $spec.securityContext
        hostNetwork: $spec.hostNetwork
        initContainers: $spec.initContainers
        volumes: $spec.volumes
      containers:
      - {name: prometheus, resources: $spec.resources}
      - &reloader {name: config-reloader, resources: {limits: {cpu: 10m, memory: 50Mi}}}
      - {name: thanos-sidecar, when: [spec.thanos], resources: $spec.thanos.resources}
      - $spec.containers

- group: monitoring.coreos.com
  kinds: [PrometheusAgent]
  source: prometheus-operator/prometheus-operator pkg/prometheus/agent/statefulset.go, daemonset.go
  pods:
  - &agent
    <<: *prometheus
    name: prom-agent-{metadata.name}
    unless: [spec.mode == DaemonSet]
    labels: {app.kubernetes.io/name: prometheus-agent, app.kubernetes.io/instance: $metadata.name}
  - {<<: *agent, kind: DaemonSet, unless: [], when: [spec.mode == DaemonSet], claims: []}

- group: monitoring.coreos.com
  kinds: [Alertmanager]
  source: prometheus-operator/prometheus-operator pkg/alertmanager/statefulset.go
  pods:
  - <<: *prometheus
    name: alertmanager-{metadata.name}
    moreLabels:
    - $spec.podMetadata.labels
    - {app.kubernetes.io/name: alertmanager, app.kubernetes.io/instance: $metadata.name, alertmanager: $metadata.name}
    pod:
      <<: *monitoring-pod
      containers:
      - name: alertmanager
        resources: &at-least-200Mi
          limits: $spec.resources.limits
          requests: {cpu: $spec.resources.requests.cpu, memory: $spec.resources.requests.memory | 200Mi}
      - *reloader
      - $spec.containers

- group: monitoring.coreos.com
  kinds: [ThanosRuler]
  source: prometheus-operator/prometheus-operator pkg/thanos/statefulset.go
  pods:
  - <<: *prometheus
    name: thanos-ruler-{metadata.name}
    moreLabels:
    - $spec.podMetadata.labels
    - {app.kubernetes.io/name: thanos-ruler, app.kubernetes.io/instance: $metadata.name, thanos-ruler: $metadata.name}
    pod:
      <<: *monitoring-pod
      containers: [{name: thanos-ruler, resources: *at-least-200Mi}, *reloader, $spec.containers]

- group: postgresql.cnpg.io
  kinds: [Cluster]
  source: cloudnative-pg/cloudnative-pg pkg/specs/pods.go, internal/controller/replicas.go
  restricted: true
  replaces: SameName
  switchover: {label: cnpg.io/instanceRole, primary: primary, replica: replica}
  pods:
  - kind: StatefulSet
    replicas: $spec.instances | 1
    labels: &postgres {cnpg.io/cluster: $metadata.name, cnpg.io/podRole: instance}
    moreLabels: [$spec.inheritedMetadata.labels]
    claims:
    - {each: spec.storage, spec: &postgres-claim {
        storageClassName: $item.storageClass | $item.pvcTemplate.storageClassName,
        resources: {requests: {storage: $item.size | $item.pvcTemplate.resources.requests.storage}}}}
    - {each: spec.walStorage, spec: *postgres-claim}
    - {each: spec.tablespaces.storage, spec: *postgres-claim}
    pod:
      containers: [{name: postgres, resources: $spec.resources}]
      nodeSelector: $spec.affinity.nodeSelector
      tolerations: $spec.affinity.tolerations
      topologySpreadConstraints: $spec.topologySpreadConstraints
      priorityClassName: $spec.priorityClassName
      schedulerName: $spec.schedulerName
      affinity:
        nodeAffinity: $spec.affinity.nodeAffinity
        podAffinity: $spec.affinity.additionalPodAffinity
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - $spec.affinity.additionalPodAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution
          - when: [spec.affinity.podAntiAffinityType == required]
            unless: [spec.affinity.enablePodAntiAffinity == false]
            topologyKey: $spec.affinity.topologyKey | kubernetes.io/hostname
            labelSelector: {matchLabels: *postgres}

- group: postgresql.cnpg.io
  kinds: [Pooler]
  source: cloudnative-pg/cloudnative-pg pkg/specs/pgbouncer/deployments.go
  restricted: true
  pods:
  - replicas: $spec.instances | 1
    labels: {cnpg.io/poolerName: $metadata.name}
    template: $spec.template
    pod: {containers: [{name: pgbouncer}]}
    update:
    - {type: Recreate, when: [spec.deploymentStrategy.type == Recreate]}
    - type: RollingUpdate
      maxSurge: $spec.deploymentStrategy.rollingUpdate.maxSurge | 25%
      maxUnavailable: $spec.deploymentStrategy.rollingUpdate.maxUnavailable | 25%

- group: core.strimzi.io
  kinds: [StrimziPodSet]
  source: strimzi/strimzi-kafka-operator StrimziPodSetController.java
  replaces: SameName

- group: kafka.strimzi.io
  kinds: [KafkaNodePool]
  source: strimzi/strimzi-kafka-operator KafkaPool.java, examples/kafka
  related: {kind: Kafka, name: "$metadata.labels[strimzi.io/cluster]"}
  pods:
  - name: "{metadata.labels[strimzi.io/cluster]}-{metadata.name}"
    kind: StatefulSet
    labels: {strimzi.io/cluster: "$metadata.labels[strimzi.io/cluster]", strimzi.io/pool-name: $metadata.name}
    moreLabels:
    - $spec.template.pod.metadata.labels | $related.spec.kafka.template.pod.metadata.labels
    - {strimzi.io/kind: Kafka, strimzi.io/name: "{metadata.labels[strimzi.io/cluster]}-kafka"}
    - {app.kubernetes.io/name: kafka, app.kubernetes.io/instance: "$metadata.labels[strimzi.io/cluster]"}
    claims:
    - &kafka-claim
      each: spec.storage
      when: [item.type == persistent-claim]
      spec: {storageClassName: $item.class, resources: {requests: {storage: $item.size}}}
    - {<<: *kafka-claim, each: spec.storage.volumes}
    pod:
      containers: [{name: kafka, resources: $spec.resources | $related.spec.kafka.resources}]
      affinity: $spec.template.pod.affinity | $related.spec.kafka.template.pod.affinity
      tolerations: $spec.template.pod.tolerations | $related.spec.kafka.template.pod.tolerations
      priorityClassName: $spec.template.pod.priorityClassName | $related.spec.kafka.template.pod.priorityClassName
      schedulerName: $spec.template.pod.schedulerName | $related.spec.kafka.template.pod.schedulerName
      topologySpreadConstraints: >-
        $spec.template.pod.topologySpreadConstraints | $related.spec.kafka.template.pod.topologySpreadConstraints

- group: kafka.strimzi.io
  kinds: [Kafka]
  source: strimzi/strimzi-kafka-operator KafkaResources.java, CruiseControlResources.java, examples/kafka
  pods:
  - &kafka  # without node pools, before Strimzi 0.46
    each: spec.kafka
    when: [item.replicas]
    unless: ["metadata.annotations[strimzi.io/node-pools] == enabled"]
    name: "{metadata.name}-kafka"
    kind: StatefulSet
    replicas: $item.replicas
    labels: {strimzi.io/name: "{metadata.name}-kafka"}
    moreLabels: &strimzi-labels
    - $item.template.pod.metadata.labels
    - {strimzi.io/cluster: $metadata.name, strimzi.io/kind: $kind}
    claims: [{<<: *kafka-claim, each: item.storage}, {<<: *kafka-claim, each: item.storage.volumes}]
    pod:
      <<: &strimzi-pod
        affinity: $item.template.pod.affinity
        tolerations: $item.template.pod.tolerations
        topologySpreadConstraints: $item.template.pod.topologySpreadConstraints
        priorityClassName: $item.template.pod.priorityClassName
        schedulerName: $item.template.pod.schedulerName
      containers: [{name: kafka, resources: $item.resources}]
  - <<: *kafka
    each: spec.zookeeper
    unless: []
    name: "{metadata.name}-zookeeper"
    labels: {strimzi.io/name: "{metadata.name}-zookeeper"}
    pod: {<<: *strimzi-pod, containers: [{name: zookeeper, resources: $item.resources}]}
  - each: spec.entityOperator
    name: "{metadata.name}-entity-operator"
    replicas: 1
    moreLabels: *strimzi-labels
    pod:
      <<: *strimzi-pod
      containers:
      - {name: topic-operator, resources: $item.topicOperator.resources}
      - {name: user-operator, resources: $item.userOperator.resources}
  - each: spec.cruiseControl
    name: "{metadata.name}-cruise-control"
    replicas: 1
    moreLabels: *strimzi-labels
    pod: {<<: *strimzi-pod, containers: [{name: cruise-control, resources: $item.resources}]}
  - each: spec.kafkaExporter
    name: "{metadata.name}-kafka-exporter"
    replicas: 1
    moreLabels: *strimzi-labels
    pod: {<<: *strimzi-pod, containers: [{name: "{metadata.name}-kafka-exporter", resources: $item.resources}]}

- group: kafka.strimzi.io
  kinds: [KafkaConnect]
  source: strimzi/strimzi-kafka-operator KafkaConnectResources.java
  pods:
  - &connect
    each: spec
    name: "{metadata.name}-connect"
    kind: StatefulSet
    replicas: $spec.replicas | 3
    labels: {strimzi.io/name: "{metadata.name}-connect"}
    moreLabels: *strimzi-labels
    pod: {<<: *strimzi-pod, containers: [{name: "{metadata.name}-connect", resources: $spec.resources}]}

- group: kafka.strimzi.io
  kinds: [KafkaMirrorMaker2]
  source: strimzi/strimzi-kafka-operator KafkaMirrorMaker2Resources.java
  pods:
  - <<: *connect
    name: "{metadata.name}-mirrormaker2"
    labels: {strimzi.io/name: "{metadata.name}-mirrormaker2"}
    pod: {<<: *strimzi-pod, containers: [{name: "{metadata.name}-mirrormaker2", resources: $spec.resources}]}

- group: kafka.strimzi.io
  kinds: [KafkaBridge]
  source: strimzi/strimzi-kafka-operator KafkaBridgeResources.java
  pods:
  - <<: *connect
    name: "{metadata.name}-bridge"
    kind: Deployment
    replicas: $spec.replicas | 1
    labels: {strimzi.io/name: "{metadata.name}-bridge"}
    pod: {<<: *strimzi-pod, containers: [{name: "{metadata.name}-bridge", resources: $spec.resources}]}

- group: elasticsearch.k8s.elastic.co
  kinds: [Elasticsearch]
  source: elastic/cloud-on-k8s pkg/controller/elasticsearch/nodespec/defaults.go, volume/defaults.go
  pods:
  - each: spec.nodeSets
    name: "{metadata.name}-es-{item.name}"
    kind: StatefulSet
    replicas: $item.count | 0
    labels: {elasticsearch.k8s.elastic.co/statefulset-name: "{metadata.name}-es-{item.name}"}
    moreLabels: [{elasticsearch.k8s.elastic.co/cluster-name: $metadata.name, common.k8s.elastic.co/type: elasticsearch}]
    template: $item.podTemplate
    claims:
    - $item.volumeClaimTemplates
    - unless: [item.volumeClaimTemplates, item.podTemplate.spec.volumes.name == elasticsearch-data]
      metadata: {name: elasticsearch-data}
      spec: {resources: {requests: {storage: 1Gi}}}
    pod:
      containers:
      - {name: elasticsearch, resources: {limits: {memory: 2Gi}}}
      - {name: elasticsearch, resources: $item.resources}

- group: kibana.k8s.elastic.co
  kinds: [Kibana]
  source: elastic/cloud-on-k8s pkg/controller/kibana/pod.go
  pods:
  - &kibana
    name: "{metadata.name}-kb"
    replicas: $spec.count | 0
    labels: {kibana.k8s.elastic.co/name: $metadata.name}
    template: $spec.podTemplate
    pod: {containers: [{name: kibana, resources: {limits: {memory: 2Gi}}}, {name: kibana, resources: $spec.resources}]}

- group: apm.k8s.elastic.co
  kinds: [ApmServer]
  source: elastic/cloud-on-k8s pkg/controller/apmserver/pod.go
  pods:
  - <<: *kibana
    name: "{metadata.name}-apm-server"
    labels: {apm.k8s.elastic.co/name: $metadata.name}
    pod:
      containers:
      - {name: apm-server, resources: {limits: {memory: 512Mi}}}
      - {name: apm-server, resources: $spec.resources}

- group: enterprisesearch.k8s.elastic.co
  kinds: [EnterpriseSearch]
  source: elastic/cloud-on-k8s pkg/controller/enterprisesearch/pod.go
  pods:
  - <<: *kibana
    name: "{metadata.name}-ent"
    labels: {enterprisesearch.k8s.elastic.co/name: $metadata.name}
    pod:
      containers:
      - {name: enterprise-search, resources: {limits: {memory: 4Gi}}}
      - {name: enterprise-search, resources: $spec.resources}

- group: logstash.k8s.elastic.co
  kinds: [Logstash]
  source: elastic/cloud-on-k8s pkg/controller/logstash/pod.go
  pods:
  - <<: *kibana
    name: "{metadata.name}-ls"
    kind: StatefulSet
    labels: {logstash.k8s.elastic.co/name: $metadata.name}
    claims:
    - $spec.volumeClaimTemplates
    - unless: [spec.volumeClaimTemplates.metadata.name == logstash-data, spec.podTemplate.spec.volumes.name == logstash-data]
      metadata: {name: logstash-data}
      spec: {resources: {requests: {storage: 1536Mi}}}
    pod:
      containers:
      - {name: logstash, resources: {requests: {cpu: "1"}, limits: {cpu: "2", memory: 2Gi}}}
      - {name: logstash, resources: $spec.resources}

- group: beat.k8s.elastic.co
  kinds: [Beat]
  source: elastic/cloud-on-k8s pkg/controller/beat/common/pod.go
  pods:
  - &beat
    each: spec.deployment
    name: "{metadata.name}-beat-{spec.type}"
    replicas: $item.replicas | 1
    labels: {beat.k8s.elastic.co/name: $metadata.name}
    template: $item.podTemplate
    pod:
      containers:
      - {name: $spec.type, resources: {limits: {cpu: 100m, memory: 300Mi}}}
      - {name: $spec.type, resources: $spec.resources}
  - {<<: *beat, each: spec.daemonSet, kind: DaemonSet}

- group: agent.k8s.elastic.co
  kinds: [Agent]
  source: elastic/cloud-on-k8s pkg/controller/agent/pod.go
  pods:
  - &elastic-agent
    <<: *beat
    name: "{metadata.name}-agent"
    labels: {agent.k8s.elastic.co/name: $metadata.name}
    pod:
      containers:
      - {name: agent, resources: {limits: {cpu: 200m, memory: 400Mi}}}
      - {name: agent, when: [spec.mode == fleet], resources: {limits: {cpu: 200m, memory: 1Gi}}}
      - {name: agent, resources: $spec.resources}
  - {<<: *elastic-agent, each: spec.daemonSet, kind: DaemonSet}
  - {<<: *elastic-agent, each: spec.statefulSet, kind: StatefulSet, claims: [$item.volumeClaimTemplates]}

- group: ray.io
  kinds: [RayCluster]
  source: ray-project/kuberay ray-operator/controllers/ray/utils/util.go, common/pod.go
  exact: true
  replaces: NewName
  unsimulated: &queued ["metadata.labels[kueue.x-k8s.io/queue-name]", "metadata.labels[ray.io/scheduler-name]"]
  pods:
  - &ray-head
    each: spec
    unless: [spec.suspend]
    name: "{metadata.name}-head"
    replicas: 1
    labels: {ray.io/cluster: $metadata.name, ray.io/node-type: head}
    template: $item.headGroupSpec.template
    pod:
      containers:
      - {name: autoscaler, when: [item.enableInTreeAutoscaling], resources: {limits: {cpu: 500m, memory: 512Mi}}}
      - {name: autoscaler, when: [item.enableInTreeAutoscaling], resources: $item.autoscalerOptions.resources}
  - &ray-workers
    each: spec.workerGroupSpecs
    unless: [spec.suspend, item.suspend]
    name: "{metadata.name}-{item.groupName}"
    replicas: $item.replicas | 0
    minReplicas: $item.minReplicas
    maxReplicas: $item.maxReplicas
    perReplica: $item.numOfHosts
    labels: {ray.io/cluster: $metadata.name, ray.io/group: $item.groupName}
    template: $item.template

- group: ray.io
  kinds: [RayService]
  source: ray-project/kuberay ray-operator/apis/ray/v1/rayservice_types.go
  exact: true
  unsimulated: *queued
  pods:
  - <<: [&new-cluster {labels: {}, update: [{type: BlueGreen}]}, *ray-head]
    each: spec.rayClusterConfig
  - {<<: [*new-cluster, *ray-workers], each: spec.rayClusterConfig.workerGroupSpecs}

- group: ray.io
  kinds: [RayJob]
  source: ray-project/kuberay ray-operator/controllers/ray/common/job.go
  exact: true
  unsimulated: *queued
  pods:
  - {<<: [*new-cluster, *ray-head], each: spec.rayClusterSpec}
  - {<<: [*new-cluster, *ray-workers], each: spec.rayClusterSpec.workerGroupSpecs}
  - {kind: Job, replicas: 1, when: [spec.submitterPodTemplate], unless: [spec.suspend], template: $spec.submitterPodTemplate}
  - kind: Job
    replicas: 1
    unless: [spec.suspend, spec.submitterPodTemplate, spec.submissionMode == HTTPMode, spec.submissionMode == InteractiveMode]
    pod:
      containers:
      - {name: ray-job-submitter, resources: {requests: {cpu: 500m, memory: 200Mi}, limits: {cpu: "1", memory: 1Gi}}}

- group: leaderworkerset.x-k8s.io
  kinds: [LeaderWorkerSet]
  source: kubernetes-sigs/lws api/leaderworkerset/v1/leaderworkerset_types.go
  exact: true
  unsimulated:
  - metadata.annotations[leaderworkerset.sigs.k8s.io/exclusive-topology]
  - metadata.annotations[leaderworkerset.sigs.k8s.io/subgroup-exclusive-topology]
  - metadata.labels[kueue.x-k8s.io/queue-name]
  pods:
  - &leaders
    kind: StatefulSet
    labels: {leaderworkerset.sigs.k8s.io/name: $metadata.name, leaderworkerset.sigs.k8s.io/worker-index: "0"}
    template: $spec.leaderWorkerTemplate.leaderTemplate | $spec.leaderWorkerTemplate.workerTemplate
    claims: [$spec.leaderWorkerTemplate.volumeClaimTemplates]
    update: [{type: Unknown, when: [spec.rolloutStrategy.rollingUpdateConfiguration.maxSurge]}]
  - <<: *leaders
    name: "{metadata.name}-workers"
    perReplica: $spec.leaderWorkerTemplate.size | 1
    perReplicaOffset: -1
    labels: {leaderworkerset.sigs.k8s.io/name: $metadata.name}
    template: $spec.leaderWorkerTemplate.workerTemplate

- group: jobset.x-k8s.io
  kinds: [JobSet]
  source: kubernetes-sigs/jobset api/jobset/v1alpha2/jobset_types.go
  exact: true
  unsimulated:
  - metadata.annotations[alpha.jobset.sigs.k8s.io/exclusive-topology]
  - spec.replicatedJobs.template.metadata.annotations[alpha.jobset.sigs.k8s.io/exclusive-topology]
  - metadata.labels[kueue.x-k8s.io/queue-name]
  - spec.volumeClaimPolicies
  pods:
  - each: spec.replicatedJobs
    unless: [spec.suspend]
    name: "{metadata.name}-{item.name}"
    kind: Job
    replicas: $item.replicas | 1
    perReplica: $item.template.spec.parallelism
    labels: {jobset.sigs.k8s.io/jobset-name: $metadata.name, jobset.sigs.k8s.io/replicatedjob-name: $item.name}
    template: $item.template.spec.template
    update: [{type: Unknown}]

- group: serving.knative.dev
  kinds: [Service, Configuration]
  source: knative/serving pkg/apis/autoscaling/register.go, pkg/deployment/config.go
  pods:
  - autoscaled: true
    replicas: >-
      $spec.template.metadata.annotations[autoscaling.knative.dev/initial-scale]
      | $spec.template.metadata.annotations[autoscaling.knative.dev/initialScale] | 1
    minReplicas: >-
      $spec.template.metadata.annotations[autoscaling.knative.dev/min-scale]
      | $spec.template.metadata.annotations[autoscaling.knative.dev/minScale] | 1
    labels: {serving.knative.dev/configuration: $metadata.name}
    template: $spec.template
    pod: {containers: [{name: queue-proxy, resources: {requests: {cpu: 25m}}}]}
    update: [{type: BlueGreen}]

- group: keda.sh
  kinds: [ScaledObject]
  source: kedacore/keda apis/keda/v1alpha1/scaledobject_types.go
  pods: []
  scales:
    kind: $spec.scaleTargetRef.kind | Deployment
    name: $spec.scaleTargetRef.name
    minReplicas: $metadata.annotations[autoscaling.keda.sh/paused-replicas] | $spec.minReplicaCount | 0
    maxReplicas: $metadata.annotations[autoscaling.keda.sh/paused-replicas] | $spec.maxReplicaCount | 100

- group: keda.sh
  kinds: [ScaledJob]
  source: kedacore/keda apis/keda/v1alpha1/scaledjob_types.go
  exact: true
  pods:
  - kind: Job
    replicas: 1
    minReplicas: $spec.minReplicaCount
    perReplica: $spec.jobTargetRef.parallelism
    template: $spec.jobTargetRef.template
    update: [{type: BlueGreen}]

# These kinds have fields that look like those of pods, but ask for none.
- {group: kafka.strimzi.io, kinds: [KafkaTopic, KafkaConnector, KafkaUser], pods: []}
- {group: postgresql.cnpg.io, kinds: [ImageCatalog, ClusterImageCatalog], pods: []}
- {group: cert-manager.io, kinds: [Issuer, ClusterIssuer], pods: []}
- {group: kyverno.io, kinds: [Policy, ClusterPolicy], pods: []}
- {group: tekton.dev, kinds: [Task, Pipeline], pods: []}
- {group: kueue.x-k8s.io, kinds: [ResourceFlavor], pods: []}
