# What operators make of their custom resources. docs/reference/formats.md describes the format.

- group: argoproj.io
  kinds: [Rollout]
  source: argoproj/argo-rollouts utils/defaults/defaults.go, utils/replicaset/canary.go, docs/migrating.md
  exact: true
  labelPrefixes: [rollouts-pod-template-hash, $spec.strategy.canary.canaryMetadata.labels, $spec.strategy.canary.stableMetadata.labels,
    $spec.strategy.blueGreen.previewMetadata.labels, $spec.strategy.blueGreen.activeMetadata.labels]
  related: {kind: $spec.workloadRef.kind, name: $spec.workloadRef.name}
  pods:
  - template: $related.spec.template | $spec.template
    update:
    - {type: Unknown, when: [spec.strategy.canary.steps.experiment]}
    - {type: Unknown, when: [spec.strategy.canary.steps.setCanaryScale.replicas]}
    - {type: Unknown, when: [spec.strategy.canary.antiAffinity.requiredDuringSchedulingIgnoredDuringExecution]}
    - {type: Unknown, when: [spec.strategy.blueGreen.antiAffinity.requiredDuringSchedulingIgnoredDuringExecution]}
    - {type: BlueGreen, when: [spec.strategy.blueGreen]}
    - {type: Unknown, when: [&dynamic spec.strategy.canary.dynamicStableScale, spec.strategy.canary.steps.setCanaryScale]}
    - {type: Unknown, when: [*dynamic, spec.strategy.canary.trafficRouting.maxTrafficWeight]}
    - type: Unknown
      when: [*dynamic, spec.strategy.canary.minPodsPerReplicaSet]
      unless: [spec.strategy.canary.minPodsPerReplicaSet == 1]
    - type: BlueGreen
      when: [*dynamic, spec.strategy.canary.trafficRouting]
      steps: [{each: spec.strategy.canary.steps, $first: [$item.setWeight]}]
    - {type: BlueGreen, when: [spec.strategy.canary.trafficRouting]}  # the stable pods stay until the promotion
    - type: RollingUpdate
      maxSurge: $spec.strategy.canary.maxSurge | 25%
      maxUnavailable: $spec.strategy.canary.maxUnavailable | 25%

- group: monitoring.coreos.com
  kinds: [Prometheus]
  source: prometheus-operator/prometheus-operator pkg/prometheus/server/statefulset.go, cmd/operator/main.go
  labelPrefixes: &monitoring-prefixes [app.kubernetes.io/, operator.prometheus.io/]
  pods:
  - &prometheus
    name: prometheus-{metadata.name}
    kind: StatefulSet
    perReplica: $spec.shards | 1
    moreLabels:
    - $spec.podMetadata.labels
    - {app.kubernetes.io/name: prometheus, app.kubernetes.io/instance: $metadata.name, prometheus: $metadata.name}
    - {operator.prometheus.io/name: $metadata.name}
    - &monitoring-manager {app.kubernetes.io/managed-by: prometheus-operator}
    - {unless: [spec.shards], operator.prometheus.io/shard: "0"}
    - {when: [spec.shards == 1], operator.prometheus.io/shard: "0"}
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
      topologySpreadConstraints:
      - each: spec.topologySpreadConstraints
        $merge:
        - $item
        - when: [item.additionalLabelSelectors]
          labelSelector:
            matchLabels:
              app.kubernetes.io/instance: $metadata.name
              app.kubernetes.io/name: {$first: [{when: [kind == Prometheus], $first: [prometheus]}, prometheus-agent]}
        - when: [item.additionalLabelSelectors == OnShard]
          matchLabelKeys: [$item.matchLabelKeys, operator.prometheus.io/shard]
      containers:
        $patch:
        - {name: prometheus, resources: $spec.resources}
        - &reloader {name: config-reloader, resources: {requests: &reloader-size {cpu: 10m, memory: 50Mi}, limits: *reloader-size}}
        - {name: thanos-sidecar, when: [spec.thanos], resources: $spec.thanos.resources}
        - $spec.containers

- group: monitoring.coreos.com
  kinds: [PrometheusAgent]
  source: prometheus-operator/prometheus-operator pkg/prometheus/agent/statefulset.go, daemonset.go
  labelPrefixes: *monitoring-prefixes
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
  labelPrefixes: *monitoring-prefixes
  pods:
  - <<: *prometheus
    name: alertmanager-{metadata.name}
    moreLabels:
    - $spec.podMetadata.labels
    - {app.kubernetes.io/name: alertmanager, app.kubernetes.io/instance: $metadata.name, alertmanager: $metadata.name}
    - *monitoring-manager
    pod:
      <<: *monitoring-pod
      containers:
        $patch:
        - name: alertmanager
          resources: &at-least-200Mi
            limits: $spec.resources.limits
            requests: {cpu: $spec.resources.requests.cpu, memory: $spec.resources.requests.memory | 200Mi}
        - *reloader
        - $spec.containers

- group: monitoring.coreos.com
  kinds: [ThanosRuler]
  source: prometheus-operator/prometheus-operator pkg/thanos/statefulset.go
  labelPrefixes: *monitoring-prefixes
  pods:
  - <<: *prometheus
    name: thanos-ruler-{metadata.name}
    moreLabels:
    - $spec.podMetadata.labels
    - {app.kubernetes.io/name: thanos-ruler, app.kubernetes.io/instance: $metadata.name, thanos-ruler: $metadata.name}
    - *monitoring-manager
    pod:
      <<: *monitoring-pod
      containers: {$patch: [{name: thanos-ruler, resources: *at-least-200Mi}, *reloader, $spec.containers]}

- group: postgresql.cnpg.io
  kinds: [Cluster]
  source: cloudnative-pg/cloudnative-pg pkg/specs/pods.go, internal/controller/replicas.go
  restricted: true
  replaces: SameName
  labelPrefixes: [app.kubernetes.io/, cnpg.io/, role, postgresql]
  switchover: {label: cnpg.io/instanceRole, primary: primary, replica: replica}
  pods:
  - kind: StatefulSet
    replicas: $spec.instances | 1
    labels: &postgres {cnpg.io/cluster: $metadata.name, cnpg.io/podRole: instance}
    moreLabels:
    - {app.kubernetes.io/name: postgresql, app.kubernetes.io/instance: $metadata.name}
    - {app.kubernetes.io/component: database, app.kubernetes.io/managed-by: cloudnative-pg}
    - $spec.inheritedMetadata.labels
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
  podList: spec.pods

- group: kafka.strimzi.io
  kinds: [KafkaNodePool]
  source: strimzi/strimzi-kafka-operator KafkaPool.java, KafkaCluster.java, ModelUtils.java, examples/kafka
  labelPrefixes: &strimzi-prefixes [app.kubernetes.io/, strimzi.io/]
  related: {kind: Kafka, name: "$metadata.labels[strimzi.io/cluster]"}
  pods:
  - name: "{metadata.labels[strimzi.io/cluster]}-{metadata.name}"
    kind: StatefulSet
    labels: {strimzi.io/cluster: "$metadata.labels[strimzi.io/cluster]", strimzi.io/pool-name: $metadata.name}
    moreLabels:
    - when: [spec.roles]
      strimzi.io/broker-role: {$among: [broker, $spec.roles]}
      strimzi.io/controller-role: {$among: [controller, $spec.roles]}
    - {strimzi.io/component-type: kafka, app.kubernetes.io/managed-by: strimzi-cluster-operator}
    - {strimzi.io/kind: Kafka, strimzi.io/name: "{metadata.labels[strimzi.io/cluster]}-kafka"}
    - {app.kubernetes.io/name: kafka, app.kubernetes.io/instance: "$metadata.labels[strimzi.io/cluster]"}
    claims:
    - &kafka-claim
      each: spec.storage
      when: [item.type == persistent-claim]
      spec: {storageClassName: $item.class, resources: {requests: {storage: $item.size}}}
    - {<<: *kafka-claim, each: spec.storage.volumes}
    nodeRequirements:
    - each: spec.roles
      when: [item == broker, related.spec.kafka.rack.topologyKey]
      key: $related.spec.kafka.rack.topologyKey
      operator: Exists
    pod: {containers: [{name: kafka, resources: $spec.resources | $related.spec.kafka.resources}]}
    template:  # the pool's replaces the Kafka's as a whole
      $first:
      - &pool-template
        each: spec.template.pod
        metadata: {labels: $item.metadata.labels}
        spec:
          affinity: $item.affinity
          tolerations: $item.tolerations
          topologySpreadConstraints: $item.topologySpreadConstraints
          priorityClassName: $item.priorityClassName
          schedulerName: $item.schedulerName
      - {<<: *pool-template, each: related.spec.kafka.template.pod, unless: [spec.template.pod]}

- group: kafka.strimzi.io
  kinds: [Kafka]
  source: strimzi/strimzi-kafka-operator KafkaResources.java, CruiseControlResources.java, examples/kafka
  labelPrefixes: *strimzi-prefixes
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
    - {app.kubernetes.io/instance: $metadata.name, app.kubernetes.io/managed-by: strimzi-cluster-operator}
    nodeRequirements: &rack [{when: [item.rack.topologyKey], key: $item.rack.topologyKey, operator: Exists}]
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
    labels: {strimzi.io/name: "{metadata.name}-entity-operator"}
    replicas: 1
    moreLabels: *strimzi-labels
    pod:
      <<: *strimzi-pod
      containers:
      - {name: topic-operator, resources: $item.topicOperator.resources}
      - {name: user-operator, resources: $item.userOperator.resources}
  - each: spec.cruiseControl
    name: "{metadata.name}-cruise-control"
    labels: {strimzi.io/name: "{metadata.name}-cruise-control"}
    replicas: 1
    moreLabels: *strimzi-labels
    pod: {<<: *strimzi-pod, containers: [{name: cruise-control, resources: $item.resources}]}
  - each: spec.kafkaExporter
    name: "{metadata.name}-kafka-exporter"
    labels: {strimzi.io/name: "{metadata.name}-kafka-exporter"}
    replicas: 1
    moreLabels: *strimzi-labels
    pod: {<<: *strimzi-pod, containers: [{name: "{metadata.name}-kafka-exporter", resources: $item.resources}]}

- group: kafka.strimzi.io
  kinds: [KafkaConnect]
  source: strimzi/strimzi-kafka-operator KafkaConnectResources.java
  labelPrefixes: *strimzi-prefixes
  pods:
  - &connect
    each: spec
    name: "{metadata.name}-connect"
    kind: StatefulSet
    replicas: $spec.replicas | 3
    labels: {strimzi.io/name: "{metadata.name}-connect"}
    nodeRequirements: *rack
    moreLabels: *strimzi-labels
    pod: {<<: *strimzi-pod, containers: [{name: "{metadata.name}-connect", resources: $spec.resources}]}

- group: kafka.strimzi.io
  kinds: [KafkaMirrorMaker2]
  source: strimzi/strimzi-kafka-operator KafkaMirrorMaker2Resources.java
  labelPrefixes: *strimzi-prefixes
  pods:
  - <<: *connect
    name: "{metadata.name}-mirrormaker2"
    labels: {strimzi.io/name: "{metadata.name}-mirrormaker2"}
    pod: {<<: *strimzi-pod, containers: [{name: "{metadata.name}-mirrormaker2", resources: $spec.resources}]}

- group: kafka.strimzi.io
  kinds: [KafkaBridge]
  source: strimzi/strimzi-kafka-operator KafkaBridgeResources.java
  labelPrefixes: *strimzi-prefixes
  pods:
  - <<: *connect
    name: "{metadata.name}-bridge"
    kind: Deployment
    replicas: $spec.replicas | 1
    labels: {strimzi.io/name: "{metadata.name}-bridge"}
    pod: {<<: *strimzi-pod, containers: [{name: "{metadata.name}-bridge", resources: $spec.resources}]}

- group: elasticsearch.k8s.elastic.co
  kinds: [Elasticsearch]
  source: elastic/cloud-on-k8s pkg/controller/elasticsearch/nodespec, label/label.go, volume/defaults.go
  labelPrefixes: [elasticsearch.k8s.elastic.co/, common.k8s.elastic.co/]
  pods:
  - each: spec.nodeSets
    name: "{metadata.name}-es-{item.name}"
    kind: StatefulSet
    replicas: $item.count | 0
    labels: {elasticsearch.k8s.elastic.co/statefulset-name: "{metadata.name}-es-{item.name}"}
    moreLabels:
    - {elasticsearch.k8s.elastic.co/cluster-name: $metadata.name, common.k8s.elastic.co/type: elasticsearch}
    - elasticsearch.k8s.elastic.co/node-master: {$among: [master, &roles "$item.config[node.roles] | $item.config.node.roles"]}
      elasticsearch.k8s.elastic.co/node-data: {$among: [data, *roles]}
    - unless: ["item.config[node.roles]", "item.config[node.roles] == []", item.config.node.roles, "item.config.node.roles == []"]
      $merge:
      - unless: ["item.config[node.master] == false", item.config.node.master == false]
        elasticsearch.k8s.elastic.co/node-master: "true"
      - unless: ["item.config[node.data] == false", item.config.node.data == false]
        elasticsearch.k8s.elastic.co/node-data: "true"
    nodeRequirements:
    - when: [spec.nodeSets.zoneAwareness]
      unless: [item.zoneAwareness]
      key: $spec.nodeSets.zoneAwareness.topologyKey | topology.kubernetes.io/zone
      operator: Exists
    - when: [item.zoneAwareness]
      unless: [item.zoneAwareness.zones]
      key: &zone-key $item.zoneAwareness.topologyKey | topology.kubernetes.io/zone
      operator: Exists
    - {when: [item.zoneAwareness.zones], key: *zone-key, operator: In, values: $item.zoneAwareness.zones}
    template:
      $merge:
      - $item.podTemplate
      - when: [item.zoneAwareness]
        spec:
          topologySpreadConstraints:
          - each: item.podTemplate.spec.topologySpreadConstraints
            $merge:
            - $item
            - when: [item.topologyKey == $outer.zoneAwareness.topologyKey | topology.kubernetes.io/zone]
              unless: [item.labelSelector.matchLabels, item.labelSelector.matchExpressions]
              labelSelector: {matchLabels: {elasticsearch.k8s.elastic.co/statefulset-name: "{metadata.name}-es-{outer.name}"}}
          - unless:
            - item.podTemplate.spec.topologySpreadConstraints.topologyKey == $item.zoneAwareness.topologyKey | topology.kubernetes.io/zone
            maxSkew: 1
            topologyKey: *zone-key
            whenUnsatisfiable: DoNotSchedule
            labelSelector: {matchLabels: {elasticsearch.k8s.elastic.co/statefulset-name: "{metadata.name}-es-{item.name}"}}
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
  source: elastic/cloud-on-k8s pkg/controller/kibana/pod.go, driver.go
  pods:
  - <<: &kibana {replicas: $spec.count | 0, template: $spec.podTemplate}
    name: "{metadata.name}-kb"
    labels: {kibana.k8s.elastic.co/name: $metadata.name}
    moreLabels: [{kibana.k8s.elastic.co/version: "{spec.version}", common.k8s.elastic.co/type: kibana}]
    versionLabel: kibana.k8s.elastic.co/version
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
  source: ray-project/kuberay ray-operator/controllers/ray/utils/util.go, common/pod.go, raycluster_controller.go
  labelPrefixes: &ray-prefixes [ray.io/, app.kubernetes.io/name, app.kubernetes.io/created-by]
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
    moreLabels: [{ray.io/node-type: head, ray.io/group: headgroup, ray.io/is-ray-node: "yes"}]
    update: &ray-update [{type: Recreate, when: [spec.upgradeStrategy.type == Recreate]}, {type: OnDelete}]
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
    moreLabels: [{ray.io/node-type: worker, ray.io/group: $item.groupName, ray.io/is-ray-node: "yes"}]
    update: *ray-update
    template: $item.template

- group: ray.io
  kinds: [RayService]
  source: ray-project/kuberay ray-operator/apis/ray/v1/rayservice_types.go
  labelPrefixes: *ray-prefixes
  exact: true
  unsimulated: *queued
  pods:
  - <<: [&new-cluster {labels: {}, update: [{type: BlueGreen}]}, *ray-head]
    each: spec.rayClusterConfig
  - {<<: [*new-cluster, *ray-workers], each: spec.rayClusterConfig.workerGroupSpecs}

- group: ray.io
  kinds: [RayJob]
  source: ray-project/kuberay ray-operator/controllers/ray/common/job.go
  labelPrefixes: *ray-prefixes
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
    dependsOn: [{each: item.dependsOn, name: "{metadata.name}-{item.name}", status: $item.status}]
    update: [{type: Unknown}]

- group: serving.knative.dev
  kinds: [Service, Configuration]
  source: knative/serving pkg/apis/autoscaling/register.go, pkg/deployment/config.go, revision/resources/queue.go
  unsimulated:
  - spec.template.metadata.annotations[queue.sidecar.serving.knative.dev/resource-percentage]
  - spec.template.metadata.annotations[queue.sidecar.serving.knative.dev/resourcePercentage]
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
    moreLabels: [{when: [kind == Service], serving.knative.dev/service: $metadata.name}]
    pod:
      containers:
      - name: queue-proxy
        resources:
          requests:
            cpu: $spec.template.metadata.annotations[queue.sidecar.serving.knative.dev/cpu-resource-request] | 25m
            memory: $spec.template.metadata.annotations[queue.sidecar.serving.knative.dev/memory-resource-request]
            ephemeral-storage: $spec.template.metadata.annotations[queue.sidecar.serving.knative.dev/ephemeral-storage-resource-request]
          limits:
            cpu: $spec.template.metadata.annotations[queue.sidecar.serving.knative.dev/cpu-resource-limit]
            memory: $spec.template.metadata.annotations[queue.sidecar.serving.knative.dev/memory-resource-limit]
            ephemeral-storage: $spec.template.metadata.annotations[queue.sidecar.serving.knative.dev/ephemeral-storage-resource-limit]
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

- group: rabbitmq.com
  kinds: [RabbitmqCluster]
  source: rabbitmq/cluster-operator api/v1beta1/rabbitmqcluster_types.go, internal/resource/statefulset.go
  unsimulated: [spec.override.statefulSet.spec.template.spec.hostNetwork, "spec.persistence.storageClassName =="]
  pods:
  - name: "{metadata.name}-server"
    kind: StatefulSet
    replicas: $spec.override.statefulSet.spec.replicas | $spec.replicas | 1
    labels: {app.kubernetes.io/name: $metadata.name, app.kubernetes.io/component: rabbitmq}
    moreLabels: [$metadata.labels, {app.kubernetes.io/part-of: rabbitmq}]
    claims:
    - $spec.override.statefulSet.spec.volumeClaimTemplates
    - unless:
      - spec.override.statefulSet.spec.volumeClaimTemplates
      - spec.persistence.storage == 0
      - spec.persistence.storage == 0Gi
      metadata: {name: persistence}
      spec:
        storageClassName: $spec.persistence.storageClassName
        resources: {requests: {storage: $spec.persistence.storage | 10Gi}}
    template:
      $merge:
      - spec:
          affinity: $spec.affinity
          tolerations: $spec.tolerations
          initContainers:
          - {name: setup-container, resources: {requests: &rabbitmq-setup {cpu: 20m, memory: 64Mi}, limits: *rabbitmq-setup}}
          containers:
          - name: rabbitmq
            resources:
              $first:
              - $spec.resources
              - {unless: [spec.resources], requests: {cpu: "1", memory: 2Gi}, limits: {cpu: "2", memory: 2Gi}}
      - $spec.override.statefulSet.spec.template

- group: acid.zalan.do
  kinds: [postgresql]
  source: zalando/postgres-operator pkg/cluster/k8sres.go, connection_pooler.go, charts/postgres-operator/values.yaml
  unsimulated:
  - spec.resources.requests.hugepages-2Mi
  - spec.resources.requests.hugepages-1Gi
  - spec.resources.limits.hugepages-2Mi
  - spec.resources.limits.hugepages-1Gi
  - spec.additionalVolumes.volumeSource.persistentVolumeClaim
  - spec.volume.selector
  pods:
  - kind: StatefulSet
    replicas: $spec.numberOfInstances | 0
    labels: {application: spilo, cluster-name: $metadata.name}
    claims:
    - metadata: {name: pgdata}
      spec: {storageClassName: $spec.volume.storageClass, resources: {requests: {storage: $spec.volume.size}}}
    pod:
      affinity: {nodeAffinity: $spec.nodeAffinity}
      tolerations: $spec.tolerations
      topologySpreadConstraints: $spec.topologySpreadConstraints
      priorityClassName: $spec.podPriorityClassName
      schedulerName: $spec.schedulerName
      initContainers: $spec.initContainers
      containers:
      - each: spec
        name: postgres
        resources:
          requests: &spilo-requests {cpu: $item.resources.requests.cpu | 100m, memory: $item.resources.requests.memory | 100Mi}
          limits:
            cpu: {$max: [$item.resources.limits.cpu | 1, $item.resources.requests.cpu, 250m]}
            memory: {$max: [$item.resources.limits.memory | 500Mi, $item.resources.requests.memory, 250Mi]}
      - each: spec.sidecars
        name: $item.name
        resources:
          requests: *spilo-requests
          limits:
            cpu: {$max: [$item.resources.limits.cpu | 1, $item.resources.requests.cpu | 100m]}
            memory: {$max: [$item.resources.limits.memory | 500Mi, $item.resources.requests.memory | 100Mi]}
  - &spilo-pooler
    when: [spec.enableConnectionPooler]
    name: "{metadata.name}-pooler"
    replicas: {$max: [$spec.connectionPooler.numberOfInstances | 2, 1]}
    labels: {connection-pooler: "{metadata.name}-pooler"}
    pod:
      affinity: {nodeAffinity: $spec.nodeAffinity}
      tolerations: $spec.tolerations
      containers:
      - name: connection-pooler
        resources:
          requests:
            cpu: &pooler-cpu $spec.connectionPooler.resources.requests.cpu | 500m
            memory: &pooler-memory $spec.connectionPooler.resources.requests.memory | 100Mi
          limits:
            cpu: {$max: [$spec.connectionPooler.resources.limits.cpu | 1, *pooler-cpu]}
            memory: {$max: [$spec.connectionPooler.resources.limits.memory | 100Mi, *pooler-memory]}
  - <<: *spilo-pooler
    when: [spec.connectionPooler]
    unless: [spec.enableConnectionPooler, spec.enableConnectionPooler == false]
  - <<: *spilo-pooler
    when: [spec.enableReplicaConnectionPooler]
    name: "{metadata.name}-pooler-repl"
    labels: {connection-pooler: "{metadata.name}-pooler-repl"}

- group: postgres-operator.crunchydata.com
  kinds: [PostgresCluster]
  source: CrunchyData/postgres-operator internal/postgres/reconcile.go, pgbackrest/reconcile.go, pgbouncer/reconcile.go
  unsimulated: [not spec.instances, spec.userInterface, spec.instrumentation, spec.dataSource, spec.paused, spec.shutdown,
    spec.instances.volumes, spec.instances.tablespaceVolumes, spec.backups.pgbackrest.repoHost.volumes,
    spec.proxy.pgBouncer.volumes]
  pods:
  - &crunchy-instances
    each: spec.instances
    name: "{metadata.name}-{item.name}"
    kind: StatefulSet
    replicas: $item.replicas | 1
    labels:
      postgres-operator.crunchydata.com/cluster: $metadata.name
      postgres-operator.crunchydata.com/instance-set: {$first: [$item.name, "00"]}
    moreLabels: [$spec.metadata.labels, $item.metadata.labels, {postgres-operator.crunchydata.com/data: postgres}]
    claims: [{spec: $item.dataVolumeClaimSpec}, {spec: $item.walVolumeClaimSpec}]
    pod:
      <<: &crunchy-pod
        affinity: $item.affinity
        tolerations: $item.tolerations
        topologySpreadConstraints: $item.topologySpreadConstraints
        priorityClassName: $item.priorityClassName
      containers:
      - {name: database, resources: $item.resources}
      - {name: replication-cert-copy, resources: $item.sidecars.replicaCertCopy.resources}
      - {each: spec.backups.pgbackrest, name: pgbackrest, resources: $item.sidecars.pgbackrest.resources}
      - &pgbackrest-config
        {each: spec.backups.pgbackrest, name: pgbackrest-config, resources: $item.sidecars.pgbackrestConfig.resources}
      - {each: spec.monitoring.pgmonitor.exporter, name: exporter, resources: $item.resources}
      - $item.containers
  - &crunchy-repository
    each: spec.backups.pgbackrest
    when: [item.repos.volume]
    name: "{metadata.name}-repo-host"
    kind: StatefulSet
    replicas: 1
    labels: {postgres-operator.crunchydata.com/cluster: $metadata.name, postgres-operator.crunchydata.com/data: pgbackrest}
    moreLabels: [$spec.metadata.labels, $item.metadata.labels]
    claims: [{each: item.repos, spec: $item.volume.volumeClaimSpec}]
    pod: &crunchy-repository-pod
      affinity: $item.repoHost.affinity
      tolerations: $item.repoHost.tolerations
      topologySpreadConstraints: $item.repoHost.topologySpreadConstraints
      priorityClassName: $item.repoHost.priorityClassName
      containers: [{name: pgbackrest, resources: $item.repoHost.resources}, *pgbackrest-config]
  - &crunchy-pgbouncer
    each: spec.proxy.pgBouncer
    name: "{metadata.name}-pgbouncer"
    replicas: $item.replicas | 1
    labels: {postgres-operator.crunchydata.com/cluster: $metadata.name, postgres-operator.crunchydata.com/role: pgbouncer}
    moreLabels: [$spec.metadata.labels, $item.metadata.labels]
    pod:
      <<: *crunchy-pod
      containers:
      - {name: pgbouncer, resources: $item.resources}
      - name: pgbouncer-config
        resources:
          $first: [$item.sidecars.pgbouncerConfig.resources, {when: [item.resources], limits: {cpu: 5m, memory: 16Mi}}]
      - $item.containers

- group: mongodbcommunity.mongodb.com
  kinds: [MongoDBCommunity]
  source: mongodb/mongodb-kubernetes-operator controllers/construct/mongodbstatefulset.go, pkg/util/merge
  unsimulated: [spec.statefulSet.spec.replicas, spec.statefulSet.spec.template.spec.hostNetwork]
  pods:
  - &mongodb
    kind: StatefulSet
    replicas: $spec.members | 0
    moreLabels: [{app: {$first: [$spec.statefulSet.spec.serviceName, "{metadata.name}-svc"]}}]
    claims:
    - {metadata: {name: data-volume}, spec: {resources: {requests: {storage: 10G}}}}
    - {metadata: {name: logs-volume}, spec: {resources: {requests: {storage: 2G}}}}
    - $spec.statefulSet.spec.volumeClaimTemplates
    pod:
      containers:
      - name: mongod
        resources: &mongodb-resources
          requests: &mongodb-requests {cpu: 500m, memory: 400M}
          limits: &mongodb-limits {cpu: "1", memory: 500M}
      - {name: mongodb-agent, resources: *mongodb-resources}
      initContainers:
      - {name: mongod-posthook, resources: *mongodb-resources}
      - {name: mongodb-agent-readinessprobe, resources: *mongodb-resources}
    template:  # a container's requests, and its limits, are each replaced as a whole
      $merge:
      - $spec.statefulSet.spec.template
      - spec:
          containers:
          - &mongodb-override
            each: spec.statefulSet.spec.template.spec.containers
            when: [item.name == mongod]
            name: $item.name
            resources:
              requests: {$first: [$item.resources.requests, *mongodb-requests]}
              limits: {$first: [$item.resources.limits, *mongodb-limits]}
          - {<<: *mongodb-override, when: [item.name == mongodb-agent]}
          initContainers:
          - &mongodb-init-override
            <<: *mongodb-override
            each: spec.statefulSet.spec.template.spec.initContainers
            when: [item.name == mongod-posthook]
          - {<<: *mongodb-init-override, when: [item.name == mongodb-agent-readinessprobe]}
  - {<<: *mongodb, name: "{metadata.name}-arb", when: [spec.arbiters], replicas: $spec.arbiters}

- group: pxc.percona.com
  kinds: [PerconaXtraDBCluster]
  source: percona/percona-xtradb-cluster-operator pkg/apis/pxc/v1/pxc_types.go, pkg/pxc/app/statefulset
  unsimulated: [not spec.pxc, spec.pause, spec.backup.pitr.enabled, spec.pxc.extraPVCs]
  pods:
  - &xtradb
    each: spec.pxc
    name: "{metadata.name}-pxc"
    kind: StatefulSet
    replicas: $item.size | 0
    labels: &xtradb-labels
      app.kubernetes.io/name: percona-xtradb-cluster
      app.kubernetes.io/instance: $metadata.name
      app.kubernetes.io/component: pxc
    moreLabels: [$item.labels]
    claims: &percona-claims [{spec: $item.volumeSpec.persistentVolumeClaim}, $item.sidecarPVCs]
    gaps:
    - &percona-topology
      name: antiAffinityTopologyKey
      when: [item.affinity.antiAffinityTopologyKey]
      unless:
      - item.affinity.antiAffinityTopologyKey == none
      - item.affinity.antiAffinityTopologyKey == kubernetes.io/hostname
      - item.affinity.antiAffinityTopologyKey == topology.kubernetes.io/zone
    - &percona-host-path {name: volumeSpec.hostPath, when: [item.volumeSpec.hostPath]}
    - name: a size that the operator may raise or refuse
      unless: [item.size == 3, item.size == 5, spec.unsafeFlags.pxcSize, spec.allowUnsafeConfigurations]
    pod: &xtradb-pod
      <<: &percona-pod
        nodeSelector: $item.nodeSelector
        tolerations: $item.tolerations
        topologySpreadConstraints: $item.topologySpreadConstraints
        priorityClassName: $item.priorityClassName
        runtimeClassName: $item.runtimeClassName
        schedulerName: $item.schedulerName | $spec.schedulerName
        volumes: $item.sidecarVolumes
      affinity:
        $first:
        - $item.affinity.advanced
        - unless: [item.affinity.antiAffinityTopologyKey == none]
          podAntiAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: $item.affinity.antiAffinityTopologyKey | kubernetes.io/hostname
              labelSelector: {matchLabels: *xtradb-labels}
      initContainers:
      - {name: pxc-init, resources: {$first: [$spec.initContainer.resources, {limits: {cpu: 50m, memory: 50M}}]}}
      containers:
      - {name: pxc, resources: $item.resources}
      - &percona-logs {name: logs, when: [spec.logcollector.enabled], resources: $spec.logcollector.resources}
      - &percona-logrotate {<<: *percona-logs, name: logrotate}
      - &pmm {name: pmm-client, when: [spec.pmm.enabled], resources: $spec.pmm.resources}
      - $item.sidecars
  - &haproxy
    <<: *xtradb
    each: spec.haproxy
    when: [item.enabled]
    name: "{metadata.name}-haproxy"
    labels: &haproxy-labels {<<: *xtradb-labels, app.kubernetes.io/component: haproxy}
    gaps:
    - *percona-topology
    - *percona-host-path
    - name: a size that the operator may raise or refuse
      when: [item.size == 1]
      unless: [spec.unsafeFlags.proxySize, spec.allowUnsafeConfigurations]
    pod:
      <<: *xtradb-pod
      affinity:
        $first:
        - $item.affinity.advanced
        - unless: [item.affinity.antiAffinityTopologyKey == none]
          podAntiAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: $item.affinity.antiAffinityTopologyKey | kubernetes.io/hostname
              labelSelector: {matchLabels: *haproxy-labels}
      containers:
      - {name: haproxy, resources: $item.resources}
      - &pxc-monitor {name: pxc-monitor, resources: $item.sidecarResources}
      - *pmm
      - $item.sidecars
  - <<: *haproxy
    each: spec.proxysql
    name: "{metadata.name}-proxysql"
    labels: &proxysql-labels {<<: *xtradb-labels, app.kubernetes.io/component: proxysql}
    pod:
      <<: *xtradb-pod
      affinity:
        $first:
        - $item.affinity.advanced
        - unless: [item.affinity.antiAffinityTopologyKey == none]
          podAntiAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: $item.affinity.antiAffinityTopologyKey | kubernetes.io/hostname
              labelSelector: {matchLabels: *proxysql-labels}
      containers:
      - {name: proxysql, resources: $item.resources}
      - *pxc-monitor
      - {<<: *pxc-monitor, name: proxysql-monitor}
      - *pmm
      - $item.sidecars

- group: psmdb.percona.com
  kinds: [PerconaServerMongoDB]
  source: percona/percona-server-mongodb-operator pkg/apis/psmdb/v1/psmdb_defaults.go, pkg/psmdb/statefulset.go, mongos.go
  unsimulated: [not spec.replsets, spec.pause, spec.search.enabled, spec.replsets.arbiter.enabled, spec.replsets.nonvoting.enabled,
    spec.replsets.hidden.enabled]
  pods:
  - &replica-set
    each: spec.replsets
    name: "{metadata.name}-{item.name}"
    kind: StatefulSet
    replicas: $item.size | 3
    labels: &replica-set-labels
      <<: &mongos-labels
        app.kubernetes.io/name: percona-server-mongodb
        app.kubernetes.io/instance: $metadata.name
        app.kubernetes.io/component: mongos
      app.kubernetes.io/component: mongod
      app.kubernetes.io/replset: $item.name
    moreLabels: [$item.labels]
    claims: *percona-claims
    gaps:
    - *percona-topology
    - *percona-host-path
    - name: a size that the operator may raise or refuse
      unless: [item.size == 3, item.size == 5, item.size == 7, spec.unsafeFlags.replsetSize, spec.allowUnsafeConfigurations]
    pod: &replica-set-pod
      <<: *percona-pod
      affinity:
        $first:
        - $item.affinity.advanced
        - unless: [item.affinity.antiAffinityTopologyKey == none]
          podAntiAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: $item.affinity.antiAffinityTopologyKey | kubernetes.io/hostname
              labelSelector: {matchLabels: *replica-set-labels}
      containers:
      - {name: mongod, resources: $item.resources}
      - {name: backup-agent, when: [spec.backup.enabled], resources: $spec.backup.resources}
      - *percona-logs
      - *percona-logrotate
      - *pmm
      - $item.sidecars
  - <<: *replica-set
    each: spec.sharding.configsvrReplSet
    when: [spec.sharding.enabled]
    name: "{metadata.name}-cfg"
    labels: &config-server-labels {<<: *mongos-labels, app.kubernetes.io/component: cfg}
    pod:
      <<: *replica-set-pod
      affinity:
        $first:
        - $item.affinity.advanced
        - unless: [item.affinity.antiAffinityTopologyKey == none]
          podAntiAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: $item.affinity.antiAffinityTopologyKey | kubernetes.io/hostname
              labelSelector: {matchLabels: *config-server-labels}
  - <<: *replica-set
    each: spec.sharding.mongos
    when: [spec.sharding.enabled]
    name: "{metadata.name}-mongos"
    labels: *mongos-labels
    gaps:
    - *percona-topology
    - name: a size that the operator may raise or refuse
      when: [item.size == 1]
      unless: [spec.unsafeFlags.mongosSize, spec.allowUnsafeConfigurations]
    pod:
      <<: *percona-pod
      affinity:
        $first:
        - $item.affinity.advanced
        - unless: [item.affinity.antiAffinityTopologyKey == none]
          podAntiAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: $item.affinity.antiAffinityTopologyKey | kubernetes.io/hostname
              labelSelector: {matchLabels: *mongos-labels}
      containers: [{name: mongos, resources: $item.resources}, *pmm, $item.sidecars]

- group: k8s.mariadb.com
  kinds: [MariaDB]
  source: mariadb-operator/mariadb-operator api/v1alpha1/mariadb_types.go, pkg/builder/container_builder.go
  unsimulated: [spec.maxScale.enabled, spec.bootstrapFrom, spec.suspend, spec.metrics.exporter.affinity.antiAffinityEnabled]
  pods:
  - kind: StatefulSet
    labels: {app.kubernetes.io/name: mariadb, app.kubernetes.io/instance: $metadata.name}
    moreLabels: [$spec.inheritMetadata.labels, $spec.podMetadata.labels]
    claims:
    - unless: [spec.storage.ephemeral]
      spec:
        $merge:
        - $spec.storage.volumeClaimTemplate
        - {storageClassName: $spec.storage.storageClassName, resources: {requests: {storage: $spec.storage.size}}}
    - when: [spec.galera.enabled]
      unless: [spec.galera.config.reuseStorageVolume]
      spec: {$first: [$spec.galera.config.volumeClaimTemplate, {resources: {requests: {storage: 100Mi}}}]}
    pod:
      <<: &placement
        nodeSelector: $spec.nodeSelector
        affinity: $spec.affinity
        tolerations: $spec.tolerations
        topologySpreadConstraints: $spec.topologySpreadConstraints
        priorityClassName: $spec.priorityClassName
      affinity:
        nodeAffinity: $spec.affinity.nodeAffinity
        podAntiAffinity:
          $first:
          - $spec.affinity.podAntiAffinity
          - when: [spec.affinity.antiAffinityEnabled]
            requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app.kubernetes.io/instance: $metadata.name}}}
      volumes: $spec.volumes
      initContainers:
      - {each: spec.initContainers, name: $item.name | unnamed-init, resources: $item.resources}
      - {name: init, when: [spec.galera.enabled], resources: $spec.galera.initContainer.resources}
      - {name: init, when: [spec.replication.enabled], resources: $spec.replication.initContainer.resources}
      containers:
      - {name: mariadb, resources: $spec.resources}
      - {name: agent, when: [spec.galera.enabled], resources: $spec.galera.agent.resources}
      - {name: agent, when: [spec.replication.enabled], resources: $spec.replication.agent.resources}
      - {each: spec.sidecarContainers, name: $item.name | unnamed, resources: $item.resources}
    gaps: [{each: spec.sidecarContainers, when: [item.resources], unless: [item.name], name: a sidecar without a name}]
  - each: spec.metrics
    when: [item.enabled]
    name: "{metadata.name}-metrics"
    replicas: 1
    pod:
      nodeSelector: $item.exporter.nodeSelector
      affinity: {nodeAffinity: $item.exporter.affinity.nodeAffinity, podAntiAffinity: $item.exporter.affinity.podAntiAffinity}
      tolerations: $item.exporter.tolerations
      priorityClassName: $item.exporter.priorityClassName
      containers: [{name: exporter, resources: $item.exporter.resources}]

- group: mysql.oracle.com
  kinds: [InnoDBCluster]
  source: mysql/mysql-operator mysqloperator/controller/innodbcluster/cluster_objects.py, router_objects.py
  unsimulated: [spec.readReplicas, spec.metrics.enable, spec.logs.collector, spec.podSpec.hostNetwork,
    spec.router.podSpec.hostNetwork]
  pods:
  - kind: StatefulSet
    replicas: $spec.instances | 1
    labels: {mysql.oracle.com/cluster: $metadata.name, component: mysqld}
    moreLabels: [$spec.podLabels, {tier: mysql, app.kubernetes.io/component: database}]
    claims: [{spec: {$merge: [{resources: {requests: {storage: 2Gi}}}, $spec.datadirVolumeClaimTemplate]}}]
    template: {spec: $spec.podSpec}
    pod:
      initContainers: [{name: fixdatadir}, {name: initconf}, {name: initmysql}]
      containers: [{name: sidecar}, {name: mysql}]
  - name: "{metadata.name}-router"
    replicas: $spec.router.instances | 1
    labels: {mysql.oracle.com/cluster: $metadata.name, component: mysqlrouter}
    moreLabels: [$spec.router.podLabels, {tier: mysql, app.kubernetes.io/component: router}]
    template: {spec: $spec.router.podSpec}
    pod: {containers: [{name: router}]}

- group: cassandra.datastax.com
  kinds: [CassandraDatacenter]
  source: k8ssandra/cass-operator pkg/reconciliation/construct_podtemplatespec.go, defaults.go
  unsimulated: [spec.stopped, spec.podTemplateSpec.spec, spec.networking.hostNetwork, spec.nodeAffinityLabels,
    spec.datacenterName, spec.racks.zone, spec.racks.nodeAffinityLabels, spec.racks.affinity]
  pods:
  - kind: StatefulSet
    replicas: $spec.size | 1
    labels: {cassandra.datastax.com/datacenter: $metadata.name}
    moreLabels: [{cassandra.datastax.com/cluster: unknown, cassandra.datastax.com/rack: default}]
    claims:
    - {spec: $spec.storageConfig.cassandraDataVolumeClaimSpec}
    - {each: spec.storageConfig.additionalVolumes, spec: $item.pvcSpec}
    pod:
      nodeSelector: $spec.nodeSelector
      tolerations: $spec.tolerations
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - unless: [spec.allowMultipleNodesPerWorker]
            topologyKey: kubernetes.io/hostname
            labelSelector: {matchExpressions: [{key: cassandra.datastax.com/rack, operator: Exists}]}
      initContainers:
      - name: server-config-init
        resources:
          $first: [$spec.configBuilderResources, {requests: {cpu: "1", memory: 256M}, limits: {cpu: "1", memory: 384M}}]
      containers:
      - {name: cassandra, resources: $spec.resources}
      - name: server-system-logger
        unless: [spec.disableSystemLoggerSidecar]
        resources: {$first: [$spec.systemLoggerResources, {requests: {cpu: 100m, memory: 64M}, limits: {memory: 128M}}]}

- group: redis.redis.opstreelabs.in
  kinds: [Redis]
  source: OT-CONTAINER-KIT/redis-operator internal/k8sutils/statefulset.go, redis-standalone.go
  unsimulated: &redis-gaps [spec.hostPort, spec.hostNetwork, spec.sentinel.size,
    spec.storage.volumeMount.volume.persistentVolumeClaim]
  pods:
  - &redis
    kind: StatefulSet
    replicas: 1
    labels: {app: $metadata.name, redis_setup_type: standalone}
    moreLabels: [$metadata.labels, {role: standalone}]
    claims:
    - {spec: $spec.storage.volumeClaimTemplate.spec}
    - {when: [spec.storage.nodeConfVolume], spec: $spec.storage.nodeConfVolumeClaimTemplate.spec}
    pod:
      <<: *placement
      serviceAccountName: $spec.serviceAccountName
      initContainers: &redis-init
      - {name: "init{metadata.name}", when: [spec.initContainer.enabled], resources: $spec.initContainer.resources}
      containers:
      - {name: $metadata.name, resources: $spec.kubernetesConfig.resources}
      - &redis-exporter {name: redis-exporter, when: [spec.redisExporter.enabled], resources: $spec.redisExporter.resources}
      - &redis-sidecars {each: spec.sidecars, name: $item.name, resources: $item.resources}

- group: redis.redis.opstreelabs.in
  kinds: [RedisReplication]
  source: OT-CONTAINER-KIT/redis-operator internal/k8sutils/redis-replication.go
  unsimulated: *redis-gaps
  pods:
  - <<: *redis
    replicas: $spec.clusterSize | 1
    labels: {app: $metadata.name, redis_setup_type: replication}
    moreLabels: [$metadata.labels, {role: replication}]

- group: redis.redis.opstreelabs.in
  kinds: [RedisSentinel]
  source: OT-CONTAINER-KIT/redis-operator internal/k8sutils/redis-sentinel.go
  unsimulated: *redis-gaps
  pods:
  - <<: *redis
    name: "{metadata.name}-sentinel"
    replicas: $spec.clusterSize | 3
    labels: {app: "{metadata.name}-sentinel", redis_setup_type: sentinel}
    moreLabels: [$metadata.labels, {role: sentinel}]

- group: redis.redis.opstreelabs.in
  kinds: [RedisCluster]
  source: OT-CONTAINER-KIT/redis-operator internal/k8sutils/redis-cluster.go
  unsimulated: *redis-gaps
  pods:
  - <<: *redis
    name: "{metadata.name}-leader"
    replicas: $spec.redisLeader.replicas | $spec.clusterSize | 3
    labels: {app: "{metadata.name}-leader", redis_setup_type: cluster}
    moreLabels: [$metadata.labels, {role: leader}]
    pod:
      nodeSelector: $spec.redisLeader.nodeSelector
      affinity: $spec.redisLeader.affinity
      tolerations: $spec.redisLeader.tolerations
      topologySpreadConstraints: $spec.redisLeader.topologySpreadConstraints
      priorityClassName: $spec.priorityClassName
      serviceAccountName: $spec.serviceAccountName
      initContainers: *redis-init
      containers:
      - {name: "{metadata.name}-leader", resources: $spec.redisLeader.resources | $spec.kubernetesConfig.resources}
      - *redis-exporter
      - *redis-sidecars
  - <<: *redis
    name: "{metadata.name}-follower"
    replicas: $spec.redisFollower.replicas | $spec.clusterSize | 3
    labels: {app: "{metadata.name}-follower", redis_setup_type: cluster}
    moreLabels: [$metadata.labels, {role: follower}]
    pod:
      nodeSelector: $spec.redisFollower.nodeSelector
      affinity: $spec.redisFollower.affinity
      tolerations: $spec.redisFollower.tolerations
      topologySpreadConstraints: $spec.redisFollower.topologySpreadConstraints
      priorityClassName: $spec.priorityClassName
      serviceAccountName: $spec.serviceAccountName
      initContainers: *redis-init
      containers:
      - {name: "{metadata.name}-follower", resources: $spec.redisFollower.resources | $spec.kubernetesConfig.resources}
      - *redis-exporter
      - *redis-sidecars

- group: databases.spotahome.com
  kinds: [RedisFailover]
  source: spotahome/redis-operator operator/redisfailover/service/generator.go, api/redisfailover/v1/defaults.go
  unsimulated: [spec.redis.hostNetwork, spec.sentinel.hostNetwork, spec.redis.replicas == 0, spec.sentinel.replicas == 0,
    spec.bootstrapNode.allowSentinels]
  pods:
  - name: rfr-{metadata.name}
    kind: StatefulSet
    replicas: $spec.redis.replicas | 3
    labels: {app.kubernetes.io/name: $metadata.name, app.kubernetes.io/component: redis, app.kubernetes.io/part-of: redis-failover}
    moreLabels: [$metadata.labels]
    claims: [{spec: $spec.redis.storage.persistentVolumeClaim.spec}]
    template:
      $merge:
      - &failover-pod
        each: spec.redis
        spec:
          <<: &item-placement
            nodeSelector: $item.nodeSelector
            affinity: $item.affinity
            tolerations: $item.tolerations
            topologySpreadConstraints: $item.topologySpreadConstraints
            priorityClassName: $item.priorityClassName
          serviceAccountName: $item.serviceAccountName
          volumes: $item.extraVolumes
          initContainers: $item.initContainers
          containers: $item.extraContainers
    pod:
      containers:
      - {name: redis, resources: $spec.redis.resources}
      - &failover-exporter
        each: spec.redis.exporter
        when: [item.enabled]
        name: redis-exporter
        resources: {$first: [$item.resources, {requests: {cpu: 10m, memory: 50Mi}, limits: {cpu: "1", memory: 100Mi}}]}
  - name: rfs-{metadata.name}
    unless: [spec.bootstrapNode]
    replicas: $spec.sentinel.replicas | 3
    labels: {app.kubernetes.io/name: $metadata.name, app.kubernetes.io/component: sentinel, app.kubernetes.io/part-of: redis-failover}
    moreLabels: [$metadata.labels]
    template: {$merge: [{<<: *failover-pod, each: spec.sentinel}]}
    pod:
      initContainers: [{name: sentinel-config-copy, resources: {limits: {cpu: 10m, memory: 32Mi}}}]
      containers:
      - {name: sentinel, resources: $spec.sentinel.resources}
      - {<<: *failover-exporter, each: spec.sentinel.exporter, name: sentinel-exporter}

- group: dragonflydb.io
  kinds: [Dragonfly]
  source: dragonflydb/dragonfly-operator internal/resources/resources.go
  pods:
  - kind: StatefulSet
    replicas: $spec.replicas | 0
    labels: {app: $metadata.name, app.kubernetes.io/name: dragonfly}
    moreLabels: [$spec.labels, $spec.podMetadata.labels, {app.kubernetes.io/part-of: dragonfly}]
    claims: [{spec: $spec.snapshot.persistentVolumeClaimSpec}, {spec: $spec.tiering.persistentVolumeClaimSpec}]
    pod:
      <<: *placement
      serviceAccountName: $spec.serviceAccountName
      initContainers: $spec.initContainers
      containers: [{name: dragonfly, resources: $spec.resources}, $spec.additionalContainers]
      volumes:
      - $spec.additionalVolumes
      - when: [spec.snapshot.existingPersistentVolumeClaimName]
        name: df
        persistentVolumeClaim: {claimName: $spec.snapshot.existingPersistentVolumeClaimName}

- group: minio.min.io
  kinds: [Tenant]
  source: minio/operator pkg/resources/statefulsets/minio-statefulset.go
  unsimulated: [spec.kes, not spec.pools]
  pods:
  - each: spec.pools
    name: "{metadata.name}-{item.name}"
    kind: StatefulSet
    replicas: $item.servers | 0
    labels: {v1.min.io/tenant: $metadata.name, v1.min.io/pool: $item.name}
    moreLabels: [$spec.poolsMetadata.labels, $item.labels]
    claims:
    - {$repeat: [$item.volumesPerServer | 1, {spec: $item.volumeClaimTemplate.spec}]}
    - $spec.sideCars.volumeClaimTemplates
    pod:
      <<: *item-placement
      priorityClassName: $spec.priorityClassName
      runtimeClassName: $item.runtimeClassName
      schedulerName: $scheduler.name
      volumes: [$spec.sideCars.volumes, $spec.additionalVolumes]
      initContainers: [{name: validate-arguments, resources: $spec.sideCars.resources}, $spec.initContainers]
      containers:
      - {name: minio, resources: $item.resources}
      - {name: sidecar, resources: $spec.sideCars.resources}
      - $spec.sideCars.containers

- group: opentelemetry.io
  kinds: [OpenTelemetryCollector]
  source: open-telemetry/opentelemetry-operator apis/v1beta1, internal/manifests/collector
  unsimulated: [spec.hostNetwork, spec.managementState == unmanaged]
  pods:
  - &collector
    unless: [spec.mode == daemonset, spec.mode == statefulset, spec.mode == sidecar]
    name: "{metadata.name}-collector"
    minReplicas: $spec.autoscaler.minReplicas | $spec.minReplicas
    moreLabels:
    - $metadata.labels
    - app.kubernetes.io/name: "{metadata.name}-collector"
      app.kubernetes.io/instance: "{metadata.namespace}.{metadata.name}"
      app.kubernetes.io/component: opentelemetry-collector
      app.kubernetes.io/managed-by: opentelemetry-operator
      app.kubernetes.io/part-of: opentelemetry
    pod:
      <<: *placement
      serviceAccountName: $spec.serviceAccount
      securityContext: $spec.podSecurityContext
      hostPID: $spec.hostPID
      volumes: $spec.volumes
      initContainers: $spec.initContainers
      containers:
      - name: otc-container
        resources: $spec.resources
        securityContext: $spec.securityContext
        ports:
        - {each: spec.ports, when: [item.hostPort], containerPort: $item.port, hostPort: $item.hostPort, protocol: $item.protocol}
      - $spec.additionalContainers
    update:
    - {type: Recreate, when: [spec.deploymentUpdateStrategy.type == Recreate]}
    - type: RollingUpdate
      maxSurge: $spec.deploymentUpdateStrategy.rollingUpdate.maxSurge | 25%
      maxUnavailable: $spec.deploymentUpdateStrategy.rollingUpdate.maxUnavailable | 25%
  - {<<: *collector, unless: [], when: [spec.mode == daemonset], kind: DaemonSet}
  - {<<: *collector, unless: [], when: [spec.mode == statefulset], kind: StatefulSet, claims: [$spec.volumeClaimTemplates]}
  - when: [spec.mode == sidecar, spec.resources]
    replicas: 0
    pod: {containers: [{name: otc-container}]}
    gaps: [{name: the sidecar that it adds to other pods}]
  - each: spec.targetAllocator
    when: [item.enabled]
    name: "{metadata.name}-targetallocator"
    replicas: $item.replicas | 1
    labels: {app.kubernetes.io/name: "{metadata.name}-targetallocator", app.kubernetes.io/component: opentelemetry-targetallocator}
    pod: {<<: *item-placement, serviceAccountName: $item.serviceAccount, containers: [{name: ta-container, resources: $item.resources}]}

- group: grafana.integreatly.org
  kinds: [Grafana]
  source: grafana/grafana-operator controllers/reconcilers/grafana/deployment_reconciler.go, pvc_reconciler.go
  unsimulated: [spec.suspend, spec.deployment.spec.template.spec.hostNetwork]
  pods:
  - &grafana
    unless: [spec.external, spec.persistentVolumeClaim]
    name: "{metadata.name}-deployment"
    replicas: $spec.deployment.spec.replicas | 1
    moreLabels: [{app: $metadata.name}]
    template:
      $merge:
      - spec: {containers: [{name: grafana, resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 1Gi}}}]}
      - $spec.deployment.spec.template
    update:
    - {type: Recreate, when: [spec.deployment.spec.strategy.type == Recreate]}
    - type: RollingUpdate
      maxSurge: $spec.deployment.spec.strategy.rollingUpdate.maxSurge | 25%
      maxUnavailable: $spec.deployment.spec.strategy.rollingUpdate.maxUnavailable | 25%
  - <<: *grafana  # a claim template stands in for the claim that the operator creates
    when: [spec.persistentVolumeClaim]
    unless: [spec.external]
    kind: StatefulSet
    claims:
    - each: spec.deployment.spec.template.spec.volumes
      when: [item.persistentVolumeClaim]
      metadata: {name: $item.name}
      spec: $spec.persistentVolumeClaim.spec
    gaps:
    - {when: [spec.deployment.spec.replicas], unless: [spec.deployment.spec.replicas == 1], name: a claim that replicas share}
    - each: spec.deployment.spec.template.spec.volumes
      when: [item.persistentVolumeClaim]
      unless: [item.name == grafana-data]
      name: the volume {item.name}

- group: operator.victoriametrics.com
  kinds: [VMSingle]
  source: &victoria VictoriaMetrics/operator internal/config/config.go, internal/controller/operator/factory
  unsimulated: [spec.ingestOnlyMode == false]
  pods:
  - &vmsingle
    each: spec
    name: vmsingle-{metadata.name}
    kind: StatefulSet  # a Deployment that is recreated, with one claim
    replicas: $item.replicaCount | 1
    labels: {app.kubernetes.io/name: vmsingle, app.kubernetes.io/instance: $metadata.name}
    moreLabels: [$item.podMetadata.labels, {app.kubernetes.io/component: monitoring, managed-by: vm-operator}]
    claims: [{spec: $item.storage}]
    gaps:
    - {when: [item.hostNetwork], name: hostNetwork}
    - {when: [item.vmBackup], name: vmBackup}
    - {when: [item.hpa], name: hpa}
    - {when: [item.vpa], name: vpa}
    - {when: [item.paused], name: paused}
    - {when: [spec.useLegacyNaming], name: useLegacyNaming}
    pod: &victoria-pod
      <<: *item-placement
      schedulerName: $item.schedulerName
      runtimeClassName: $item.runtimeClassName
      serviceAccountName: $spec.serviceAccountName
      volumes: $item.volumes
      initContainers: $item.initContainers
      containers:
      - name: vmsingle
        resources:
          $merge:
          - &victoria-cpu
            unless: [item.resources.requests.cpu, item.resources.limits.cpu, item.useDefaultResources == false]
            requests: {cpu: 150m}
            limits: {cpu: 1200m}
          - &victoria-memory
            unless: [item.resources.requests.memory, item.resources.limits.memory, item.useDefaultResources == false]
            requests: {memory: 500Mi}
            limits: {memory: 1500Mi}
          - $item.resources
      - $item.containers

- group: operator.victoriametrics.com
  kinds: [VMAlert]
  source: *victoria
  pods:
  - &vmalert
    <<: *vmsingle
    name: vmalert-{metadata.name}
    kind: Deployment
    labels: {app.kubernetes.io/name: vmalert, app.kubernetes.io/instance: $metadata.name}
    claims: []
    update:
    - {type: Recreate, when: [item.updateStrategy == Recreate]}
    - {type: RollingUpdate, maxSurge: $item.rollingUpdate.maxSurge | 25%, maxUnavailable: $item.rollingUpdate.maxUnavailable | 25%}
    pod:
      <<: *victoria-pod
      containers:
      - name: vmalert
        resources:
          $merge:
          - {<<: *victoria-cpu, requests: {cpu: 50m}, limits: {cpu: 200m}}
          - {<<: *victoria-memory, requests: {memory: 200Mi}, limits: {memory: 500Mi}}
          - $item.resources
      - &victoria-reloader
        name: config-reloader
        resources:
          $merge:
          - unless: [item.configReloaderResources.limits.cpu, item.useDefaultResources == false]
            requests: {cpu: 10m}
          - unless: [item.configReloaderResources.limits.memory, item.useDefaultResources == false]
            requests: {memory: 25Mi}
          - $item.configReloaderResources
      - $item.containers

- group: operator.victoriametrics.com
  kinds: [VMAgent]
  source: *victoria
  pods:
  - &vmagent
    <<: *vmalert
    unless: [spec.statefulMode, spec.daemonSetMode]
    name: vmagent-{metadata.name}
    perReplica: {$max: [$spec.shardCount, 1]}
    labels: {app.kubernetes.io/name: vmagent, app.kubernetes.io/instance: $metadata.name}
    pod:
      <<: *victoria-pod
      containers:
      - name: vmagent
        resources:
          $merge:
          - {<<: *victoria-cpu, requests: {cpu: 50m}, limits: {cpu: 200m}}
          - {<<: *victoria-memory, requests: {memory: 200Mi}, limits: {memory: 500Mi}}
          - $item.resources
      - {<<: *victoria-reloader, unless: [spec.ingestOnlyMode]}
      - $item.containers
  - <<: *vmagent
    when: [spec.statefulMode]
    unless: [spec.daemonSetMode]
    kind: StatefulSet
    claims: [{unless: [item.statefulStorage.emptyDir], spec: $item.statefulStorage.volumeClaimTemplate.spec}, $item.claimTemplates]
  - {<<: *vmagent, when: [spec.daemonSetMode], unless: [], kind: DaemonSet}

- group: operator.victoriametrics.com
  kinds: [VMAuth]
  source: *victoria
  pods:
  - <<: *vmalert
    name: vmauth-{metadata.name}
    labels: {app.kubernetes.io/name: vmauth, app.kubernetes.io/instance: $metadata.name}
    pod:
      <<: *victoria-pod
      containers:
      - name: vmauth
        resources:
          $merge:
          - {<<: *victoria-cpu, requests: {cpu: 50m}, limits: {cpu: 200m}}
          - {<<: *victoria-memory, requests: {memory: 100Mi}, limits: {memory: 300Mi}}
          - $item.resources
      - *victoria-reloader
      - $item.containers

- group: operator.victoriametrics.com
  kinds: [VMAlertmanager]
  source: *victoria
  pods:
  - &vmalertmanager
    <<: *vmsingle
    name: vmalertmanager-{metadata.name}
    labels: {app.kubernetes.io/name: vmalertmanager, app.kubernetes.io/instance: $metadata.name}
    claims: [{unless: [item.storage.emptyDir], spec: $item.storage.volumeClaimTemplate.spec}, $item.claimTemplates]
    pod:
      <<: *victoria-pod
      containers:
      - name: alertmanager
        resources:
          $merge:
          - {<<: *victoria-cpu, requests: {cpu: 30m}, limits: {cpu: 100m}}
          - {<<: *victoria-memory, requests: {memory: 56Mi}, limits: {memory: 256Mi}}
          - $item.resources
      - *victoria-reloader
      - $item.containers

- group: operator.victoriametrics.com
  kinds: [VMCluster]
  source: *victoria
  unsimulated: [spec.paused, spec.requestsLoadBalancer.enabled]
  pods:
  - <<: *vmalertmanager
    each: spec.vmstorage
    name: vmstorage-{metadata.name}
    labels: {app.kubernetes.io/name: vmstorage, app.kubernetes.io/instance: $metadata.name}
    pod:
      <<: *victoria-pod
      containers:
      - name: vmstorage
        resources:
          $merge:
          - {<<: *victoria-cpu, requests: {cpu: 250m}, limits: {cpu: "1"}}
          - {<<: *victoria-memory, requests: {memory: 500Mi}, limits: {memory: 1500Mi}}
          - $item.resources
      - $item.containers
  - <<: *vmalertmanager
    each: spec.vmselect
    name: vmselect-{metadata.name}
    labels: {app.kubernetes.io/name: vmselect, app.kubernetes.io/instance: $metadata.name}
    pod:
      <<: *victoria-pod
      containers:
      - name: vmselect
        resources:
          $merge:
          - {<<: *victoria-cpu, requests: {cpu: 100m}, limits: {cpu: 500m}}
          - {<<: *victoria-memory, requests: {memory: 500Mi}, limits: {memory: 1000Mi}}
          - $item.resources
      - $item.containers
  - <<: *vmalert
    each: spec.vminsert
    name: vminsert-{metadata.name}
    labels: {app.kubernetes.io/name: vminsert, app.kubernetes.io/instance: $metadata.name}
    pod:
      <<: *victoria-pod
      containers:
      - name: vminsert
        resources:
          $merge:
          - {<<: *victoria-cpu, requests: {cpu: 150m}, limits: {cpu: 500m}}
          - {<<: *victoria-memory, requests: {memory: 200Mi}, limits: {memory: 500Mi}}
          - $item.resources
      - $item.containers

- group: k8s.keycloak.org
  kinds: [Keycloak]
  source: keycloak/keycloak operator KeycloakDeploymentDependentResource.java, Utils.java
  unsimulated: [spec.unsupported.podTemplate.spec.containers.resources, spec.unsupported.podTemplate.spec.hostNetwork]
  pods:
  - kind: StatefulSet
    replicas: $spec.instances | 1
    labels: {app: keycloak, app.kubernetes.io/instance: $metadata.name}
    moreLabels: [{app.kubernetes.io/managed-by: keycloak-operator, app.kubernetes.io/component: server}]
    template: $spec.unsupported.podTemplate
    pod:
      affinity: $spec.scheduling.affinity
      tolerations: $spec.scheduling.tolerations
      topologySpreadConstraints: $spec.scheduling.topologySpreadConstraints
      priorityClassName: $spec.scheduling.priorityClassName
      containers: [{name: keycloak, resources: {$merge: [{requests: {memory: 1700Mi}, limits: {memory: 2Gi}}, $spec.resources]}}]

- group: sparkoperator.k8s.io
  kinds: [SparkApplication]
  source: kubeflow/spark-operator api/v1beta2/defaults.go, internal/scheduler/yunikorn/resourceusage, internal/webhook
  unsimulated:
  - metadata.labels[kueue.x-k8s.io/queue-name]
  - spec.batchScheduler
  - spec.mode == client
  - spec.driver.hostNetwork
  - spec.executor.hostNetwork
  - spec.sparkConf[spark.kubernetes.node.selector.*]
  - spec.sparkConf[spark.kubernetes.scheduler.name]
  - spec.sparkConf[spark.kubernetes.memoryOverheadFactor]
  - spec.sparkConf[spark.dynamicAllocation.initialExecutors]
  - spec.sparkConf[spark.dynamicAllocation.minExecutors]
  - spec.sparkConf[spark.memory.offHeap.size]
  - spec.sparkConf[spark.executor.pyspark.memory]
  - spec.sparkConf[spark.driver.resource.*]
  - spec.sparkConf[spark.driver.memoryOverheadFactor]
  - spec.sparkConf[spark.driver.minMemoryOverhead]
  - spec.sparkConf[spark.kubernetes.driver.node.selector.*]
  - spec.sparkConf[spark.kubernetes.driver.volumes.*]
  - spec.sparkConf[spark.kubernetes.driver.podTemplateFile]
  - spec.sparkConf[spark.kubernetes.driver.scheduler.name]
  - spec.sparkConf[spark.executor.resource.*]
  - spec.sparkConf[spark.executor.memoryOverheadFactor]
  - spec.sparkConf[spark.executor.minMemoryOverhead]
  - spec.sparkConf[spark.kubernetes.executor.node.selector.*]
  - spec.sparkConf[spark.kubernetes.executor.volumes.*]
  - spec.sparkConf[spark.kubernetes.executor.podTemplateFile]
  - spec.sparkConf[spark.kubernetes.executor.scheduler.name]
  pods:
  - &spark-driver
    unless: [spec.suspend]
    name: "{metadata.name}-driver"
    kind: Job
    replicas: 1
    labels: {sparkoperator.k8s.io/app-name: $metadata.name, spark-role: driver}
    moreLabels: [$metadata.labels, $spec.driver.labels]
    update: [{type: Unknown}]
    gaps:
    - &spark-gpu {each: spec.driver.gpu, unless: [item.name == nvidia.com/gpu], name: "the GPU {item.name}"}
    - {<<: *spark-gpu, each: spec.executor.gpu}
    template:
      $merge:
      - $spec.driver.template
      - &spark-pod
        each: spec.driver
        spec:
          nodeSelector: {$merge: [$spec.nodeSelector, $item.nodeSelector]}
          affinity: $item.affinity
          tolerations: $item.tolerations
          priorityClassName: $item.priorityClassName
          schedulerName: $item.schedulerName
          serviceAccountName: $item.serviceAccount
          securityContext: $item.podSecurityContext
          initContainers: $item.initContainers
          containers: $item.sidecars
          volumes: [{when: [item.volumeMounts], $repeat: [1, $spec.volumes]}]
      - spec:
          containers:
          - name: spark-kubernetes-driver
            securityContext: $spec.driver.securityContext
            resources:
              requests:
                cpu: >-
                  $spec.driver.coreRequest | $spec.sparkConf[spark.kubernetes.driver.request.cores]
                  | $spec.driver.cores | $spec.sparkConf[spark.driver.cores] | 1
                memory: &driver-memory
                  $product:
                  - 1Mi
                  - $sum:
                    - &driver-heap
                      $mebibytes: ["$spec.driver.memory | $spec.sparkConf[spark.driver.memory] | 1g"]
                    - $first:
                      - $mebibytes: ["$spec.driver.memoryOverhead | $spec.sparkConf[spark.driver.memoryOverhead]"]
                      - $max:
                        - 384
                        - $product:
                          - *driver-heap
                          - &spark-overhead
                            $first:
                            - $spec.memoryOverheadFactor
                            - {unless: [spec.type == Python, spec.type == R], $first: ["0.1"]}
                            - "0.4"
              limits:
                cpu: $spec.driver.coreLimit | $spec.sparkConf[spark.kubernetes.driver.limit.cores]
                memory:
                  $first: [{when: [spec.driver.memoryLimit], $product: [1Mi, {$mebibytes: [$spec.driver.memoryLimit]}]}, *driver-memory]
                nvidia.com/gpu: {$first: [{when: [spec.driver.gpu.name == nvidia.com/gpu], $first: [$spec.driver.gpu.quantity]}]}
  - <<: *spark-driver
    name: "{metadata.name}-exec"
    replicas:
      $max:
      - $spec.executor.instances | $spec.sparkConf[spark.executor.instances] | 1
      - {when: [spec.dynamicAllocation.enabled], $max: [$spec.dynamicAllocation.initialExecutors, $spec.dynamicAllocation.minExecutors]}
    labels: {sparkoperator.k8s.io/app-name: $metadata.name, spark-role: executor}
    moreLabels: [$metadata.labels, $spec.executor.labels]
    template:
      $merge:
      - $spec.executor.template
      - {<<: *spark-pod, each: spec.executor}
      - spec:
          containers:
          - name: spark-kubernetes-executor
            securityContext: $spec.executor.securityContext
            resources:
              requests:
                cpu: >-
                  $spec.executor.coreRequest | $spec.sparkConf[spark.kubernetes.executor.request.cores]
                  | $spec.executor.cores | $spec.sparkConf[spark.executor.cores] | 1
                memory: &executor-memory
                  $product:
                  - 1Mi
                  - $sum:
                    - &executor-heap
                      $mebibytes: ["$spec.executor.memory | $spec.sparkConf[spark.executor.memory] | 1g"]
                    - $first:
                      - $mebibytes: ["$spec.executor.memoryOverhead | $spec.sparkConf[spark.executor.memoryOverhead]"]
                      - $max:
                        - 384
                        - $product:
                          - *executor-heap
                          - *spark-overhead
              limits:
                cpu: $spec.executor.coreLimit | $spec.sparkConf[spark.kubernetes.executor.limit.cores]
                memory:
                  $first: [{when: [spec.executor.memoryLimit], $product: [1Mi, {$mebibytes: [$spec.executor.memoryLimit]}]}, *executor-memory]
                nvidia.com/gpu: {$first: [{when: [spec.executor.gpu.name == nvidia.com/gpu], $first: [$spec.executor.gpu.quantity]}]}

- group: flink.apache.org
  kinds: [FlinkDeployment]
  source: apache/flink-kubernetes-operator FlinkConfigBuilder.java, ResourceConfigUtils.java
  unsimulated:
  - not spec.jobManager
  - not spec.taskManager
  - spec.flinkConfiguration.kubernetes
  - spec.flinkConfiguration[kubernetes.jobmanager.*]
  - spec.flinkConfiguration[kubernetes.taskmanager.*]
  - spec.flinkConfiguration[kubernetes.pod-template*]
  - spec.flinkConfiguration[kubernetes.hostnetwork.enabled]
  - spec.flinkConfiguration[external-resource*]
  - spec.flinkConfiguration[slotmanager*]
  - spec.flinkConfiguration[pipeline.jobvertex-parallelism-overrides]
  pods:
  - &flink
    each: spec.jobManager
    unless: [spec.job.state == suspended]
    replicas: $item.replicas | 1
    labels: {app: $metadata.name, component: jobmanager}
    update: [{type: Unknown}]
    gaps:
    - {unless: [item.resource.memory, item.resources.requests.memory], name: memory that is set in flinkConfiguration}
    - {unless: [item.resource.cpu, item.resources.requests.cpu], name: CPU that the resource does not set}
    template:
      $merge:
      - $spec.podTemplate
      - $item.podTemplate
      - spec:
          serviceAccountName: $spec.serviceAccount
          containers:
          - name: flink-main-container
            resources:
              requests: &flink-requests
                cpu: $item.resources.requests.cpu | $item.resource.cpu
                memory: {$product: [{$mebibytes: [$item.resources.requests.memory | $item.resource.memory | 0m]}, 1Mi]}
                ephemeral-storage: $item.resources.requests.ephemeral-storage | $item.resource.ephemeralStorage
              limits:
                <<: *flink-requests
                cpu: $item.resources.limits.cpu | $item.resources.requests.cpu | $item.resource.cpu
                memory:
                  $product:
                  - $mebibytes: [$item.resources.limits.memory | $item.resources.requests.memory | $item.resource.memory | 0m]
                  - 1Mi
                nvidia.com/gpu: $item.resources.limits[nvidia.com/gpu]
  - <<: *flink
    each: spec.taskManager
    name: "{metadata.name}-taskmanager"
    labels: {app: $metadata.name, component: taskmanager}
    replicas:
      $first:
      - {when: [spec.job], $first: [$item.replicas]}
      - when: [spec.job]
        $divide:
        - $spec.job.parallelism | $spec.flinkConfiguration[parallelism.default] | $spec.flinkConfiguration.parallelism.default | 1
        - $spec.flinkConfiguration[taskmanager.numberOfTaskSlots] | $spec.flinkConfiguration.taskmanager.numberOfTaskSlots | 1
      - {when: [spec.mode == standalone], $first: [$item.replicas, 1]}
      - 0  # a native session starts them when it gets a job

- group: pgv2.percona.com
  kinds: [PerconaPGCluster]
  source: percona/percona-postgresql-operator pkg/apis/pgv2.percona.com/v2, which builds on Crunchy's operator
  unsimulated: [not spec.instances, spec.pause, spec.unmanaged, spec.dataSource, spec.logicalReplicas,
    spec.logcollector.resources, spec.initContainer.resources, spec.instances.initContainer.resources,
    spec.instances.extraVolumes, spec.instances.sidecarPVCs, spec.instances.tablespaceVolumes,
    spec.backups.pgbackrest.initContainer.resources, spec.backups.pgbackrest.repoHost.sidecars,
    spec.backups.pgbackrest.sidecars, spec.proxy.pgBouncer.sidecarPVCs]
  pods:
  - <<: *crunchy-instances
    pod:
      <<: *crunchy-pod
      volumes: $item.sidecarVolumes
      initContainers: $item.initContainers
      containers:
      - {name: database, resources: $item.resources}
      - {name: replication-cert-copy, resources: $item.containers.replicaCertCopy.resources}
      - name: pgbackrest
        unless: [spec.backups.enabled == false]
        resources: $spec.backups.pgbackrest.containers.pgbackrest.resources
      - &percona-pgbackrest-config
        name: pgbackrest-config
        unless: [spec.backups.enabled == false]
        resources: $spec.backups.pgbackrest.containers.pgbackrestConfig.resources
      - *pmm
      - $item.sidecars
  - <<: *crunchy-repository
    unless: [spec.backups.enabled == false]
    pod:
      <<: *crunchy-repository-pod
      containers: [{name: pgbackrest, resources: $item.repoHost.resources}, *percona-pgbackrest-config]
  - <<: *crunchy-pgbouncer
    pod:
      <<: *crunchy-pod
      volumes: $item.sidecarVolumes
      containers:
      - {name: pgbouncer, resources: $item.resources}
      - name: pgbouncer-config
        resources:
          $first: [$item.containers.pgbouncerConfig.resources, {when: [item.resources], limits: {cpu: 5m, memory: 16Mi}}]
      - $item.sidecars

- group: clickhouse.altinity.com
  kinds: [ClickHouseInstallation]
  source: Altinity/clickhouse-operator pkg/apis/clickhouse.altinity.com/v1, docs/custom_resource_explained.md
  unsimulated: [not spec.configuration.clusters, spec.useTemplates, spec.stop == yes, spec.stop == true,
    spec.configuration.clusters.layout.shards, spec.configuration.clusters.layout.replicas,
    spec.templates.podTemplates.podDistribution, spec.templates.podTemplates.distribution,
    spec.templates.podTemplates.zone, spec.templates.podTemplates.spec.hostNetwork]
  pods:
  - each: spec.configuration.clusters
    name: chi-{metadata.name}-{item.name}
    kind: StatefulSet
    replicas: {$max: [$item.layout.shardsCount, 1]}
    perReplica: {$max: [$item.layout.replicasCount, 1]}
    labels: {clickhouse.altinity.com/chi: $metadata.name, clickhouse.altinity.com/cluster: $item.name}
    moreLabels: [$metadata.labels, {clickhouse.altinity.com/app: chop}]
    claims:
    - &clickhouse-claim
      each: spec.templates.volumeClaimTemplates
      when: [item.name == $outer.templates.dataVolumeClaimTemplate | $spec.defaults.templates.dataVolumeClaimTemplate]
      metadata: {name: $item.name}
      spec: $item.spec
    - <<: *clickhouse-claim
      when: [item.name == $outer.templates.logVolumeClaimTemplate | $spec.defaults.templates.logVolumeClaimTemplate]
    - <<: *clickhouse-claim
      when: [item.name == $outer.templates.volumeClaimTemplate | $spec.defaults.templates.volumeClaimTemplate]
    - <<: *clickhouse-claim
      when: [spec.templates.podTemplates.spec.containers.volumeMounts.name == $item.name]
    template:
      $first:
      - each: spec.templates.podTemplates
        when: [item.name == $outer.templates.podTemplate | $spec.defaults.templates.podTemplate]
        metadata: {labels: $item.metadata.labels}
        spec: {$merge: [{unless: [item.spec.containers], containers: [{name: clickhouse}]}, $item.spec]}
      - spec: {containers: [{name: clickhouse}]}

- &opensearch
  group: opensearch.org
  kinds: [OpenSearchCluster]
  source: opensearch-project/opensearch-k8s-operator pkg/builders/cluster.go, dashboards.go
  unsimulated: [not spec.nodePools, spec.general.hostNetwork, spec.bootstrap.resources, spec.bootstrap.nodeSelector,
    spec.bootstrap.affinity, spec.nodePools.persistence.hostPath, spec.general.additionalVolumes.persistentVolumeClaim]
  pods:
  - each: spec.nodePools
    name: "{metadata.name}-{item.component}"
    kind: StatefulSet
    replicas: $item.replicas | 0
    moreLabels:
    - $item.labels
    - {opensearch.org/opensearch-cluster: $metadata.name, opensearch.org/opensearch-nodepool: $item.component}
    - {opster.io/opensearch-cluster: $metadata.name, opster.io/opensearch-nodepool: $item.component}
    claims:
    - unless: [item.persistence.emptyDir, item.persistence.hostPath]
      spec:
        storageClassName: $item.persistence.pvc.storageClass
        resources: {requests: {storage: $item.diskSize | 30Gi}}
    pod:
      <<: *item-placement
      serviceAccountName: $spec.general.serviceAccount
      initContainers:
      - {name: init, resources: $spec.initHelper.resources}
      - name: init-sysctl
        unless: [spec.general.setVMMaxMapCount == false]
        resources: $spec.initHelper.resources
        securityContext: {privileged: true}
      - $item.initContainers
      containers: [{name: opensearch, resources: $item.resources}, $item.sidecarContainers]
  - each: spec.dashboards
    when: [item.enable]
    name: "{metadata.name}-dashboards"
    replicas: $item.replicas | 1
    moreLabels: [$item.labels]
    pod: {<<: *item-placement, containers: [{name: dashboards, resources: $item.resources}]}

- {<<: *opensearch, group: opensearch.opster.io}

- group: zookeeper.pravega.io
  kinds: [ZookeeperCluster]
  source: pravega/zookeeper-operator api/v1beta1/zookeepercluster_types.go, pkg/zk/generators.go
  unsimulated: [spec.replicas == 0, spec.ports.hostPort]
  pods:
  - kind: StatefulSet
    replicas: $spec.replicas | 3
    moreLabels: [{app: $metadata.name, release: $metadata.name}, $spec.labels, $spec.pod.labels]
    claims:
    - unless: [spec.storageType == ephemeral]
      spec: {$merge: [{resources: {requests: {storage: 20Gi}}}, $spec.persistence.spec]}
    pod:
      nodeSelector: $spec.pod.nodeSelector
      affinity: $spec.pod.affinity
      tolerations: $spec.pod.tolerations
      topologySpreadConstraints: $spec.pod.topologySpreadConstraints
      serviceAccountName: $spec.pod.serviceAccountName
      volumes: $spec.volumes
      initContainers: $spec.initContainers
      containers: [{name: zookeeper, resources: $spec.pod.resources}, $spec.containers]

- group: jaegertracing.io
  kinds: [Jaeger]
  source: jaegertracing/jaeger-operator pkg/deployment/all_in_one.go, pkg/util/util.go
  unsimulated: [spec.agent.strategy == DaemonSet, spec.strategy == production, spec.strategy == streaming,
    spec.storage.type == elasticsearch, spec.storage.type == cassandra, spec.allInOne.strategy]
  pods:
  - unless: [spec.strategy == production, spec.strategy == streaming]
    replicas: 1
    moreLabels: [{app: jaeger, app.kubernetes.io/instance: $metadata.name}, $spec.labels, $spec.allInOne.labels]
    update: [{type: Recreate}]
    pod:
      affinity: $spec.allInOne.affinity | $spec.affinity
      tolerations: [$spec.allInOne.tolerations, $spec.tolerations]
      priorityClassName: $spec.allInOne.priorityClassName
      volumes: [$spec.allInOne.volumes, $spec.volumes]
      containers: [{name: jaeger, resources: {$merge: [$spec.resources, $spec.allInOne.resources]}}]

- group: argoproj.io
  kinds: [ArgoCD]
  source: argoproj-labs/argocd-operator controllers/argocd/deployment.go, statefulset.go, applicationset.go
  unsimulated: [spec.ha.enabled, spec.sso, spec.dex, spec.argoCDAgent, spec.imageUpdater.enabled, spec.prometheus.enabled,
    spec.import, spec.server.autoscale.enabled, spec.controller.sharding, spec.redis.remote, spec.repo.remote]
  pods:
  - name: "{metadata.name}-server"
    unless: [spec.server.enabled == false]
    replicas: $spec.server.replicas | 1
    pod:
      <<: &argocd-pod
        nodeSelector: {$merge: [{kubernetes.io/os: linux}, $spec.nodePlacement.nodeSelector]}
        tolerations: $spec.nodePlacement.tolerations
      volumes: $spec.server.volumes
      initContainers: $spec.server.initContainers
      containers: [{name: argocd-server, resources: $spec.server.resources}, $spec.server.sidecarContainers]
  - name: "{metadata.name}-repo-server"
    unless: [spec.repo.enabled == false]
    replicas: $spec.repo.replicas | 1
    pod:
      <<: *argocd-pod
      volumes: $spec.repo.volumes
      initContainers: $spec.repo.initContainers
      containers: [{name: argocd-repo-server, resources: $spec.repo.resources}, $spec.repo.sidecarContainers]
  - name: "{metadata.name}-application-controller"
    kind: StatefulSet
    unless: [spec.controller.enabled == false]
    replicas: 1
    pod:
      <<: *argocd-pod
      volumes: $spec.controller.volumes
      initContainers: $spec.controller.initContainers
      containers: [{name: argocd-application-controller, resources: $spec.controller.resources}, $spec.controller.sidecarContainers]
  - name: "{metadata.name}-redis"
    unless: [spec.redis.enabled == false]
    replicas: 1
    pod:
      <<: *argocd-pod
      containers: [{name: redis, resources: $spec.redis.resources}]
  - name: "{metadata.name}-applicationset-controller"
    when: [spec.applicationSet]
    unless: [spec.applicationSet.enabled == false]
    replicas: 1
    pod:
      <<: *argocd-pod
      containers: [{name: argocd-applicationset-controller, resources: $spec.applicationSet.resources}]
  - name: "{metadata.name}-notifications-controller"
    when: [spec.notifications.enabled]
    replicas: 1
    pod:
      <<: *argocd-pod
      containers: [{name: argocd-notifications-controller, resources: $spec.notifications.resources}]

- group: crdb.cockroachlabs.com
  kinds: [CrdbCluster]
  source: cockroachdb/cockroach-operator pkg/resource/statefulset.go, pkg/features
  # The first three depend on the operator's feature gates.
  unsimulated: [spec.affinity, spec.tolerations, spec.topologySpreadConstraints, spec.dataStore.hostPath]
  pods:
  - kind: StatefulSet
    replicas: $spec.nodes | 3
    labels: {app.kubernetes.io/name: cockroachdb, app.kubernetes.io/instance: $metadata.name, app.kubernetes.io/component: database}
    moreLabels: [$spec.additionalLabels]
    claims: [{spec: $spec.dataStore.pvc.spec}]
    pod:
      nodeSelector: $spec.nodeSelector
      tolerations: $spec.tolerations
      priorityClassName: $spec.priorityClassName
      initContainers:
      - {name: db-init, when: [spec.tlsEnabled], resources: {requests: {cpu: 50m, memory: 100Mi}, limits: {cpu: 100m, memory: 200Mi}}}
      containers: [{name: db, resources: $spec.resources}]

- group: solr.apache.org
  kinds: [SolrCloud]
  source: apache/solr-operator api/v1beta1/solrcloud_types.go, controllers/util/solr_util.go, zk_util.go
  unsimulated: [spec.backupRepositories.volume, spec.dataStorage.ephemeral.hostPath, spec.zookeeperRef.provided.volumes,
    spec.customSolrKubeOptions.podOptions.volumes.source.persistentVolumeClaim]
  pods:
  - name: "{metadata.name}-solrcloud"
    kind: StatefulSet
    replicas: $spec.replicas | 3
    labels: {solr-cloud: $metadata.name, technology: solr-cloud}
    moreLabels: [$metadata.labels, $spec.customSolrKubeOptions.podOptions.labels]
    claims:
    - when: [spec.dataStorage.persistent]
      spec: {$merge: [{accessModes: [ReadWriteOnce]}, $spec.dataStorage.persistent.pvcTemplate.spec]}
    template:
      $merge:
      - each: spec.customSolrKubeOptions.podOptions
        spec:
          <<: *item-placement
          serviceAccountName: $item.serviceAccountName
          initContainers: $item.initContainers
          containers: [{name: solrcloud-node, resources: $item.resources}, $item.sidecarContainers]
    pod:
      initContainers:
      - name: cp-solr-xml
        resources: {$first: [$spec.customSolrKubeOptions.podOptions.defaultInitContainerResources, {limits: {cpu: 50m, memory: 50M}}]}
      containers: [{name: solrcloud-node}]
  - unless: [spec.zookeeperRef.connectionInfo]
    name: "{metadata.name}-solrcloud-zookeeper"
    kind: StatefulSet
    replicas: $spec.zookeeperRef.provided.replicas | 3
    labels: {app: "{metadata.name}-solrcloud-zookeeper"}
    moreLabels: [$spec.zookeeperRef.provided.zookeeperPodPolicy.labels]
    claims:
    - {each: spec.zookeeperRef.provided.persistence, spec: {$merge: [{resources: {requests: {storage: 5Gi}}}, $item.spec]}}
    - when: [spec.dataStorage.persistent]
      unless: [spec.zookeeperRef.provided.persistence, spec.zookeeperRef.provided.ephemeral]
      spec: {resources: {requests: {storage: 20Gi}}}
    template: {$merge: [{each: spec.zookeeperRef.provided.zookeeperPodPolicy, spec: *item-placement}]}
    pod:
      initContainers: $spec.zookeeperRef.provided.initContainers
      containers:
      - {name: zookeeper, resources: $spec.zookeeperRef.provided.zookeeperPodPolicy.resources}
      - $spec.zookeeperRef.provided.containers

- group: awx.ansible.com
  kinds: [AWX]
  source: ansible/awx-operator roles/installer/defaults/main.yml, templates/deployments, templates/statefulsets
  unsimulated: [spec.postgres_configuration_secret, spec.projects_persistence, spec.extra_volumes,
    spec.postgres_extra_volumes, spec.postgres_selector, spec.postgres_tolerations, spec.postgres_data_volume_init,
    spec.node_selector, spec.tolerations, spec.topology_spread_constraints,
    spec.web_node_selector, spec.web_tolerations, spec.web_topology_spread_constraints, spec.web_affinity,
    spec.task_node_selector, spec.task_tolerations, spec.task_topology_spread_constraints, spec.task_affinity]
  pods:
  - name: "{metadata.name}-web"
    replicas: $spec.web_replicas | $spec.replicas | 1
    pod: &awx-pod
      affinity: $spec.affinity
      priorityClassName: $spec.control_plane_priority_class
      containers:
      - &awx-redis {name: redis, resources: {$first: [$spec.redis_resource_requirements, {requests: {cpu: 50m, memory: 64Mi}}]}}
      - name: "{metadata.name}-web"
        resources: {$first: [$spec.web_resource_requirements, &awx-resources {requests: {cpu: 100m, memory: 128Mi}}]}
      - &awx-rsyslog {name: "{metadata.name}-rsyslog", resources: {$first: [$spec.rsyslog_resource_requirements, *awx-resources]}}
  - name: "{metadata.name}-task"
    replicas: $spec.task_replicas | $spec.replicas | 1
    pod:
      <<: *awx-pod
      initContainers: [{name: init-receptor, resources: {$first: [$spec.init_container_resource_requirements, *awx-resources]}}]
      containers:
      - *awx-redis
      - {name: "{metadata.name}-task", resources: {$first: [$spec.task_resource_requirements, *awx-resources]}}
      - {name: "{metadata.name}-ee", resources: {$first: [$spec.ee_resource_requirements, {requests: {cpu: 100m, memory: 64Mi}}]}}
      - *awx-rsyslog
  - unless: [spec.postgres_configuration_secret]
    name: "{metadata.name}-postgres-15"
    kind: StatefulSet
    replicas: 1
    claims:
    - spec:
        storageClassName: $spec.postgres_storage_class
        resources: {requests: {storage: $spec.postgres_storage_requirements.requests.storage | 8Gi}}
    pod:
      priorityClassName: $spec.postgres_priority_class
      containers: [{name: postgres, resources: {$first: [$spec.postgres_resource_requirements, {requests: {cpu: 10m, memory: 64Mi}}]}}]

# These kinds stand for manifests that are not in the input.
- {group: helm.toolkit.fluxcd.io, kinds: [HelmRelease], renderWith: helm template}
- {group: kustomize.toolkit.fluxcd.io, kinds: [Kustomization], renderWith: flux build kustomization}
- {group: argoproj.io, kinds: [Application], renderWith: argocd app manifests}
- {group: argoproj.io, kinds: [ApplicationSet], renderWith: argocd appset generate and argocd app manifests}

# These kinds have fields that look like those of pods, but ask for none.
- {group: kafka.strimzi.io, kinds: [KafkaTopic, KafkaConnector, KafkaUser], pods: []}
- {group: postgresql.cnpg.io, kinds: [ImageCatalog, ClusterImageCatalog], pods: []}
- {group: cert-manager.io, kinds: [Issuer, ClusterIssuer], pods: []}
- {group: kyverno.io, kinds: [Policy, ClusterPolicy], pods: []}
- {group: tekton.dev, kinds: [Task, Pipeline], pods: []}
- {group: kueue.x-k8s.io, kinds: [ResourceFlavor], pods: []}
