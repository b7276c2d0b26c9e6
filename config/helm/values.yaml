# An image built from Podium's Dockerfile. Required.
image: ""
imagePullSecrets: []

# The URL at which browsers reach Podium. Required. Point your Ingress or Gateway at the Service, port 80.
# kubectl needs https://, and a proxy that neither buffers its watches nor ends quiet ones.
url: ""
# Addresses or networks of the proxies in front of Podium.
trustedProxies: []
# The cluster's DNS domain, so that Podium answers to the Service's full name.
clusterDomain: cluster.local

# An existing Secret with SECRET_KEY, DATABASE_URL and REDIS_URL. Every key becomes an environment variable.
secretName: podium
# Other settings, such as PODIUM_MAX_UPLOAD_MIB: 200. Lists and maps are accepted.
# ALLOWED_HOSTS adds to the chart's names.
env: {}
# For example, a CA certificate for the database, or for PODIUM_PROXY_CA_FILE.
volumes: []
volumeMounts: []

# Pods run as user and group 10001. Set this to leave the IDs to the cluster, as OpenShift's restricted-v2 requires.
openshift: false
# Fields that replace those of the chart's security contexts, such as runAsUser: 2000.
podSecurityContext: {}
securityContext: {}

# For all pods. web, worker, runner, mirror and migrate also take these five values: there, labels and annotations
# are added, and the others replace what is set here.
nodeSelector: {}
tolerations: []
affinity: {}
podLabels: {}
podAnnotations: {}

web:
  replicas: 2
  resources: {requests: {cpu: 250m, memory: 512Mi}}
worker:
  replicas: 1
  resources: {requests: {cpu: 250m, memory: 512Mi}}
runner:
  replicas: 1
  resources: {requests: {cpu: 100m, memory: 256Mi}}
# The Job that migrates the database. It has the runner's resources.
migrate: {}

# Mirror the cluster that Podium runs in, with a read-only ClusterRole.
mirror:
  enabled: true
  clusterName: live
  # The real scheduler's KubeSchedulerConfiguration, as a map or with --set-file. The mirror keeps the last one it was given.
  schedulerConfig: null
  # Custom resources to read besides the well-known ones, such as [{apiGroups: [postgresql.cnpg.io], resources: [clusters]}].
  customResources: []
  # More arguments for `podium watch`, such as [--retention, 30d].
  args: []
  resources: {requests: {cpu: 100m, memory: 512Mi}}
