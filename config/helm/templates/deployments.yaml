{{- $parts := dict "web" (list "web") "worker" (list "worker") "runner" (list "runner") }}
{{- if .Values.mirror.enabled }}
{{- $_ := set $parts "mirror" (list "watch" .Values.mirror.clusterName) }}
{{- end }}
{{- range $part, $args := $parts }}
{{- $values := get $.Values $part }}
{{- $isMirror := eq $part "mirror" }}
{{- $labels := dict "app.kubernetes.io/name" "podium" "app.kubernetes.io/instance" $.Release.Name "app.kubernetes.io/component" $part }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $.Release.Name }}-{{ $part }}
  labels: {{ toJson $labels }}
spec:
  replicas: {{ ternary 1 $values.replicas $isMirror }}
  strategy: {type: {{ ternary "Recreate" "RollingUpdate" $isMirror }}}
  selector: {matchLabels: {{ toJson $labels }}}
  template:
    metadata: {labels: {{ toJson $labels }}}
    spec:
      automountServiceAccountToken: {{ $isMirror }}
      {{- if $isMirror }}
      serviceAccountName: {{ $.Release.Name }}-mirror
      {{- end }}
      {{- include "podium.pod" (dict "root" $ "args" $args "resources" $values.resources "isWeb" (eq $part "web")) | nindent 6 }}
{{- end }}
