{{- if include "dockchain.enabled" . -}}
{{- /* helm template has no cluster to look at. Its output may go to kubectl apply, which cannot update a Pod. */}}
{{- if lookup "v1" "ConfigMap" .Release.Namespace "" }}
{{- $paths := include "dockchain.paths" . | fromYaml }}
apiVersion: v1
kind: Pod
metadata:
  name: dockchain-test
  namespace: {{ quote .Release.Namespace }}
  {{- include "dockchain.podMetadata" (list . "dockchain-test" (dict "helm.sh/hook" "test")) | nindent 2 }}
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  {{- include "dockchain.oneOffSettings" . | nindent 2 }}
  containers:
    - name: test
      {{- include "dockchain.sidecar" . | nindent 6 }}
      args:
        - --job=test
        - --node-name=$(NODE_NAME)
        - {{ print "--socket=/containerd/run/" (base $paths.socket) | toJson }}
      env:
        - name: NODE_NAME
          valueFrom:
            fieldRef: {fieldPath: spec.nodeName}
      volumeMounts:
        - {name: socket, mountPath: /containerd/run, readOnly: true}
  volumes:
    {{- include "dockchain.folders" (dict "socket" (dir $paths.socket)) | nindent 4 }}
{{- end }}
{{- end }}
