{{/* dockchain.releaseLabels are the labels that no upgrade changes, so that pods can have them. */}}
{{- define "dockchain.releaseLabels" -}}
app.kubernetes.io/name: dockchain
app.kubernetes.io/instance: {{ quote .Release.Name }}
{{- end }}

{{/* dockchain.labels are the labels of every object. Selectors cannot be changed, so they use only "app". */}}
{{- define "dockchain.labels" -}}
{{ include "dockchain.releaseLabels" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- with .Chart.AppVersion }}
app.kubernetes.io/version: {{ replace "+" "_" . | trunc 63 | trimAll "-_." | quote }}
{{- end }}
{{- end }}

{{/* dockchain.labelsWith takes the chart, and the user's labels for an object, which have precedence. */}}
{{- define "dockchain.labelsWith" -}}
{{- merge dict (default dict (last .)) (include "dockchain.labels" (first .) | fromYaml) | toYaml }}
{{- end }}
