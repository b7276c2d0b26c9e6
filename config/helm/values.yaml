# An image built from Podium's Dockerfile. Required.
image: ""
imagePullSecrets: []

# The URL at which browsers reach Podium. Required. Point your Ingress or Gateway at the Service, port 80.
url: ""
# Addresses or networks of the proxies in front of Podium.
trustedProxies: []

# An existing Secret with SECRET_KEY, DATABASE_URL and REDIS_URL. Every key becomes an environment variable.
secretName: podium
# Other settings, such as PODIUM_MAX_UPLOAD_MIB: 200.
env: {}
# For example, a CA certificate for the database.
volumes: []
volumeMounts: []

web:
  replicas: 2
  resources: {requests: {cpu: 250m, memory: 512Mi}}
worker:
  replicas: 1
  resources: {requests: {cpu: 250m, memory: 512Mi}}
runner:
  replicas: 1
  resources: {requests: {cpu: 100m, memory: 256Mi}}

# Mirror the cluster that Podium runs in, with a read-only ClusterRole.
mirror:
  enabled: true
  clusterName: live
  resources: {requests: {cpu: 100m, memory: 512Mi}}
