{{- if include "dockchain.enabled" . -}}
{{- if .Values.serviceMonitor.enabled }}
apiVersion: v1
kind: Service
metadata:
  name: metrics
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "dockchain.labels" . | nindent 4 }}
    app: dockchain
spec:
  clusterIP: None
  publishNotReadyAddresses: true # their metrics say why
  selector:
    app: dockchain
  ports:
    - name: metrics
      port: {{ .Values.ports.metrics }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: dockchain
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "dockchain.labelsWith" (list . .Values.serviceMonitor.labels) | nindent 4 }}
spec:
  jobLabel: app # the alerts expect job="dockchain"
  selector:
    matchLabels:
      app: dockchain
  endpoints:
    - port: metrics
      relabelings:
        - action: replace
          sourceLabels: [__meta_kubernetes_pod_node_name]
          targetLabel: instance
{{- end }}

{{- if .Values.alerts.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: dockchain
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "dockchain.labelsWith" (list . .Values.alerts.labels) | nindent 4 }}
spec:
  {{- .Files.Get "files/alerts.yml" | fromYaml | toYaml | nindent 2 }}
{{- end }}

{{- if .Values.dashboard.enabled }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: dashboard
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "dockchain.labelsWith" (list . .Values.dashboard.labels) | nindent 4 }}
data:
  dockchain.json: {{ .Files.Get "files/grafana.json" | toJson }}
{{- end }}
{{- end }}
