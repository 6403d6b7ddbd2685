{{- if include "dockchain.enabled" . -}}
{{- if .Values.serviceMonitor.enabled }}
apiVersion: v1
kind: Service
metadata:
  name: metrics
  namespace: {{ quote .Release.Namespace }}
  labels:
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
  labels: {{ toJson .Values.serviceMonitor.labels }}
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
  labels: {{ toJson .Values.alerts.labels }}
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
  labels: {{ toJson .Values.dashboard.labels }}
data:
  dockchain.json: {{ .Files.Get "files/grafana.json" | toJson }}
{{- end }}
{{- end }}
