{{/* `helm upgrade --reuse-values` ignores this version's values.yaml, so any value may be missing here. */}}

{{/* A pod's metadata. Takes root, part, and the chart's own labels and annotations, which win. */}}
{{- define "podium.podMetadata" -}}
{{- $own := get .root.Values .part | default dict -}}
labels: {{ include "podium.overlayStrings" (list .root.Values.podLabels $own.podLabels .labels) }}
annotations: {{ include "podium.overlayStrings" (list .root.Values.podAnnotations $own.podAnnotations .annotations) }}
{{- end }}

{{/* The pod spec that all parts share. Takes root, part, args and resources. */}}
{{- define "podium.pod" -}}
{{- $values := .root.Values }}
{{- $own := get $values .part | default dict }}
{{- $hasSchedulerConfig := and (eq .part "mirror") $own.schedulerConfig }}
{{- $podDefaults := dict "runAsNonRoot" true "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- $ids := $values.openshift | default false | ternary dict (dict "runAsUser" 10001 "runAsGroup" 10001 "fsGroup" 10001) }}
{{- $containerDefaults := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) -}}
enableServiceLinks: false
imagePullSecrets: {{ toJson $values.imagePullSecrets }}
securityContext: {{ include "podium.overlay" (list $podDefaults $ids $values.podSecurityContext) }}
{{- with $own.nodeSelector | default $values.nodeSelector }}
nodeSelector: {{ include "podium.overlayStrings" (list .) }}
{{- end }}
{{- with $own.tolerations | default $values.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
{{- with $own.affinity | default $values.affinity }}
affinity: {{ toJson . }}
{{- end }}
volumes:
- {name: data, emptyDir: {}}
- {name: tmp, emptyDir: {}}
{{- if $hasSchedulerConfig }}
- {name: podium-scheduler-config, configMap: {name: {{ .root.Release.Name }}-scheduler-config}}
{{- end }}
{{- range $values.volumes }}
- {{ toJson . }}
{{- end }}
containers:
- name: podium
  image: {{ required "Set image to an image built from Podium's Dockerfile." $values.image | quote }}
  args:
  {{- range .args }}
  - {{ include "podium.text" . | quote }}
  {{- end }}
  resources: {{ toJson .resources }}
  envFrom:
  - secretRef: {name: {{ include "podium.text" $values.secretName | quote }}}
  env:
  {{- range list "SECRET_KEY" "DATABASE_URL" "REDIS_URL" }}
  {{- /* Named one by one, so that a pod does not start with a database of its own when one is missing. */}}
  - name: {{ . }}
    valueFrom: {secretKeyRef: {name: {{ include "podium.text" $values.secretName | quote }}, key: {{ . }}}}
  {{- end }}
  - name: POD_IP
    valueFrom: {fieldRef: {fieldPath: status.podIP}}
  - name: POD_IPS
    valueFrom: {fieldRef: {fieldPath: status.podIPs}}
  {{- $service := printf "%s.%s" .root.Release.Name .root.Release.Namespace }}
  {{- $domain := $values.clusterDomain | default "cluster.local" | trimAll "." }}
  {{- $hosts := list "$(POD_IPS)" .root.Release.Name $service (printf "%s.svc" $service) (printf "%s.svc.%s" $service $domain) }}
  {{- $hosts = append $hosts (get (default dict $values.env) "ALLOWED_HOSTS" | include "podium.text") | compact }}
  {{- $env := dict
    "PODIUM_URL" (required "Set url to the URL at which browsers reach Podium." $values.url)
    "PODIUM_TRUSTED_PROXIES" $values.trustedProxies }}
  {{- range $name, $value := merge (dict "ALLOWED_HOSTS" (join "," $hosts)) (deepCopy $values.env) $env }}
  {{- if and (eq $name "PODIUM_OIDC_SCOPES") (kindIs "slice" $value) }}{{ $value = join " " $value }}{{ end }}
  - {name: {{ quote $name }}, value: {{ include "podium.text" $value | quote }}}
  {{- end }}
  securityContext: {{ include "podium.overlay" (list $containerDefaults $values.securityContext) }}
  volumeMounts:
  - {name: data, mountPath: /data}
  - {name: tmp, mountPath: /tmp}
  {{- if $hasSchedulerConfig }}
  - {name: podium-scheduler-config, mountPath: /etc/podium-scheduler, readOnly: true}
  {{- end }}
  {{- range $values.volumeMounts }}
  - {{ toJson . }}
  {{- end }}
  {{- if eq .part "web" }}
  ports:
  - {name: http, containerPort: 8000}
  startupProbe: {httpGet: {path: /livez, port: http}, periodSeconds: 2, failureThreshold: 90}
  livenessProbe: {httpGet: {path: /livez, port: http}, timeoutSeconds: 10, failureThreshold: 6}
  readinessProbe: {httpGet: {path: /readyz, port: http}, timeoutSeconds: 10}
  {{- end }}
{{- end }}
