{{/* The pod spec that all parts share. Takes root, args and resources; the web server's also takes isWeb. */}}
{{- define "podium.pod" -}}
{{- $values := .root.Values -}}
enableServiceLinks: false
imagePullSecrets: {{ toJson $values.imagePullSecrets }}
securityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  seccompProfile: {type: RuntimeDefault}
volumes:
- {name: data, emptyDir: {}}
- {name: tmp, emptyDir: {}}
{{- range $values.volumes }}
- {{ toJson . }}
{{- end }}
containers:
- name: podium
  image: {{ required "Set image to an image built from Podium's Dockerfile." $values.image | quote }}
  args: {{ toJson .args }}
  resources: {{ toJson .resources }}
  envFrom:
  - secretRef: {name: {{ quote $values.secretName }}}
  env:
  {{- range list "SECRET_KEY" "DATABASE_URL" "REDIS_URL" }}
  {{- /* Named one by one, so that a pod does not start with a database of its own when one is missing. */}}
  - name: {{ . }}
    valueFrom: {secretKeyRef: {name: {{ quote $values.secretName }}, key: {{ . }}}}
  {{- end }}
  - name: POD_IP
    valueFrom: {fieldRef: {fieldPath: status.podIP}}
  {{- $env := dict
    "PODIUM_URL" (required "Set url to the URL at which browsers reach Podium." $values.url)
    "PODIUM_TRUSTED_PROXIES" (join "," $values.trustedProxies)
    "ALLOWED_HOSTS" (printf "$(POD_IP),%s.%s.svc" .root.Release.Name .root.Release.Namespace) }}
  {{- range $name, $value := merge (deepCopy $values.env) $env }}
  - {name: {{ quote $name }}, value: {{ toString $value | quote }}}
  {{- end }}
  securityContext:
    allowPrivilegeEscalation: false
    readOnlyRootFilesystem: true
    capabilities: {drop: [ALL]}
  volumeMounts:
  - {name: data, mountPath: /data}
  - {name: tmp, mountPath: /tmp}
  {{- range $values.volumeMounts }}
  - {{ toJson . }}
  {{- end }}
  {{- if .isWeb }}
  ports:
  - {name: http, containerPort: 8000}
  startupProbe: {httpGet: {path: /livez, port: http}, periodSeconds: 2, failureThreshold: 90}
  livenessProbe: {httpGet: {path: /livez, port: http}, timeoutSeconds: 10, failureThreshold: 6}
  readinessProbe: {httpGet: {path: /readyz, port: http}, timeoutSeconds: 10}
  {{- end }}
{{- end }}
