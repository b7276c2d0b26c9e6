{{/* Takes a list of maps, and returns their entries as JSON. Later maps win, and null removes a key. */}}
{{- define "podium.overlay" -}}
{{- $result := dict }}
{{- range $map := . }}
{{- range $key, $value := $map }}
{{- $_ := set $result $key $value }}
{{- if kindIs "invalid" $value }}{{ $_ = unset $result $key }}{{ end }}
{{- end }}
{{- end }}
{{- toJson $result }}
{{- end }}

{{/* The same, with every value as a string: `--set` turns the label value "true" into a boolean. */}}
{{- define "podium.overlayStrings" -}}
{{- $result := dict }}
{{- range $key, $value := include "podium.overlay" . | fromJson }}
{{- $_ := set $result $key (include "podium.text" $value) }}
{{- end }}
{{- toJson $result }}
{{- end }}

{{/*
A value as Podium reads it: a list with commas, a map as JSON, and null as nothing.
Helm's own conversion gives `[a b]`, `<nil>`, and `1e+06` for a number in a values file.
*/}}
{{- define "podium.text" -}}
{{- if kindIs "slice" . }}
{{- range $index, $item := . }}{{ if $index }},{{ end }}{{ include "podium.text" $item }}{{ end }}
{{- else if kindIs "string" . }}{{ . }}
{{- else if not (kindIs "invalid" .) }}{{ toJson . }}
{{- end }}
{{- end }}
