{{- if include "dockchain.enabled" . -}}
{{- /*
Without a cluster, only the user knows whether the check is due. It must not run otherwise: on a strict machine whose
node is down, it cannot pull its image, and would hold up the repair.
*/}}
{{- $installed := lookup "apps/v1" "DaemonSet" .Release.Namespace "dockchain" | dig "spec" dict | toJson }}
{{- if or .Values.checkImage (and (contains "\"--strict\"" $installed) (not (contains "\"--locks=" $installed))) }}
# The installed release is strict and has no guard, so a wrong image would lock its machines. Helm changes nothing
# until the new image has run. A rollback can lead to this revision even if it has failed.
apiVersion: batch/v1
kind: Job
metadata:
  name: dockchain-image-check
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "dockchain.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 180
  template:
    metadata:
      {{- include "dockchain.podMetadata" (list . "dockchain-image-check" dict) | nindent 6 }}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      {{- include "dockchain.oneOffSettings" . | nindent 6 }}
      containers:
        - name: check
          {{- omit (include "dockchain.sidecar" . | fromYaml) "securityContext" | toYaml | nindent 10 }}
          args: [--job=guard, --help] # fails in an image without a guard
          securityContext:
            {{- include "dockchain.unprivileged" . | nindent 12 }}
{{- end }}
{{- end }}
