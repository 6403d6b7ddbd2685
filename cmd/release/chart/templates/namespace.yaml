{{- if include "dockchain.enabled" . -}}
{{- /*
--create-namespace sets no labels, so the chart applies the namespace once more. Helm 3 would fail to create it twice.
A namespace that somebody else created stays as it is.
*/}}
{{- $found := lookup "v1" "Namespace" "" .Release.Namespace }}
{{- $owner := dig "metadata" "annotations" "meta.helm.sh/release-name" "" $found }}
{{- if and .Values.labelNamespace (or (not $found) (eq $owner .Release.Name))
      (not (has .Release.Namespace (list "default" "kube-system")))
      (not (hasPrefix "v3" .Capabilities.HelmVersion.Version)) }}
apiVersion: v1
kind: Namespace
metadata:
  name: {{ quote .Release.Namespace }}
  labels:
    pod-security.kubernetes.io/enforce: privileged # the machine's network and folders
    pod-security.kubernetes.io/warn: privileged
  annotations:
    helm.sh/resource-policy: keep # it may contain your own Secrets
{{- end }}
{{- end }}
