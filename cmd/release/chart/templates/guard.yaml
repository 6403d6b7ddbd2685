{{- if include "dockchain.enabled" . -}}
{{- if .Values.strict }}
# A strict machine cannot pull while its node's pod does not start. The guard then opens the registry of the next image,
# and restores containerd's files after an uninstall.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: dockchain-guard
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "dockchain.labels" . | nindent 4 }}
spec:
  selector:
    matchLabels:
      app: dockchain-guard
  updateStrategy:
    rollingUpdate: {maxSurge: 100%, maxUnavailable: 0} # the old pod stays until the new image has run
  template:
    metadata:
      {{- include "dockchain.podMetadata" (list . "dockchain-guard" dict) | nindent 6 }}
    spec:
      hostNetwork: true # it opens no port, and the pod network may need an image
      serviceAccountName: dockchain
      terminationGracePeriodSeconds: 3600 # used only while the next image does not start
      {{- include "dockchain.podSettings" . | nindent 6 }}
      containers:
        - name: guard
          {{- include "dockchain.sidecar" . | nindent 10 }}
          args:
            - --job=guard
            - {{ print "--image=" .Values.image | toJson }}
            {{- include "dockchain.hostsArgs" . | nindent 12 }}
          # The guard counts once it has run for five seconds. Together with maxSurge, minReadySeconds can stall a
          # rollout, because Kubernetes then depends on a single timer.
          startupProbe:
            exec: {command: [/dockchain-sidecar, --help]}
            initialDelaySeconds: 5
            periodSeconds: 2
            timeoutSeconds: 10
            failureThreshold: 30
          volumeMounts:
            {{- include "dockchain.hostsMounts" . | nindent 12 }}
      volumes:
        {{- include "dockchain.hostsVolumes" . | nindent 8 }}
{{- end }}
{{- end }}
