{{- $parts := dict "web" (list "web") "worker" (list "worker") "runner" (list "runner") }}
{{- if .Values.mirror.enabled }}
{{- $args := list "watch" .Values.mirror.clusterName }}
{{- if .Values.mirror.schedulerConfig }}
{{- $args = concat $args (list "--config" "/etc/podium-scheduler/config.yaml") }}
{{- end }}
{{- if kindIs "string" .Values.mirror.args }}{{ fail "mirror.args must be a list, such as [--retention, 30d]." }}{{ end }}
{{- $_ := set $parts "mirror" (concat $args (default list .Values.mirror.args)) }}
{{- end }}
{{- range $part, $args := $parts }}
{{- $values := get $.Values $part }}
{{- $isMirror := eq $part "mirror" }}
{{- $labels := dict "app.kubernetes.io/name" "podium" "app.kubernetes.io/instance" $.Release.Name "app.kubernetes.io/component" $part }}
{{- $annotations := dict }}
{{- if and $isMirror $values.schedulerConfig }}
{{- /* The watcher reads the file once, so a change has to restart it. */}}
{{- $_ := set $annotations "checksum/scheduler-config" (toJson $values.schedulerConfig | sha256sum) }}
{{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $.Release.Name }}-{{ $part }}
  labels: {{ toJson $labels }}
spec:
  replicas: {{ ternary 1 $values.replicas $isMirror }}
  {{- /*
  Versions must not overlap. Server-side apply refuses a change to Recreate while rollingUpdate holds the API server's
  defaults, so one upgrade takes that field over, with values that stop all old pods first. The next one removes it.
  */}}
  {{- $live := lookup "apps/v1" "Deployment" $.Release.Namespace (printf "%s-%s" $.Release.Name $part) }}
  {{- if ne (dig "spec" "strategy" "rollingUpdate" "maxUnavailable" "100%" $live | toString) "100%" }}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 0, maxUnavailable: 100%}}
  {{- else }}
  strategy: {type: Recreate}
  {{- end }}
  selector: {matchLabels: {{ toJson $labels }}}
  template:
    metadata:
      {{- include "podium.podMetadata" (dict "root" $ "part" $part "labels" $labels "annotations" $annotations) | nindent 6 }}
    spec:
      automountServiceAccountToken: {{ $isMirror }}
      {{- if $isMirror }}
      serviceAccountName: {{ $.Release.Name }}-mirror
      {{- end }}
      {{- include "podium.pod" (dict "root" $ "part" $part "args" $args "resources" $values.resources) | nindent 6 }}
{{- end }}
