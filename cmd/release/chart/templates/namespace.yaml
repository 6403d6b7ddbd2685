{{- if include "dockchain.enabled" . -}}
{{- /*
--create-namespace sets no labels, so the chart applies the namespace once more. Helm 3 would fail to create it twice.
A namespace that somebody else created stays as it is.

Without a cluster to look at, any namespace but "dockchain" may be shared. Rendering it would make it privileged, and
omitting it would have a GitOps tool prune it, since earlier charts rendered it. So the user must choose.
*/}}
{{- $name := .Release.Namespace }}
{{- $found := lookup "v1" "Namespace" "" $name }}
{{- $owner := dig "metadata" "annotations" "meta.helm.sh/release-name" "" $found }}
{{- if and (ne (toString .Values.labelNamespace) "false") (or (not $found) (eq $owner .Release.Name))
      (not (has $name (list "default" "kube-system")))
      (not (hasPrefix "v3" .Capabilities.HelmVersion.Version)) }}
{{- if not (or .Values.labelNamespace (eq $name "dockchain") $found (lookup "v1" "Namespace" "" "kube-system")) }}
  {{- fail (print "the namespace " $name " may be shared. Set labelNamespace=true to render it as privileged, "
        "or labelNamespace=false to leave it out. If you have applied it from this chart before, "
        "first keep your tool from pruning it") }}
{{- end }}
apiVersion: v1
kind: Namespace
metadata:
  name: {{ quote .Release.Namespace }}
  labels:
    {{- include "dockchain.labels" . | nindent 4 }}
    pod-security.kubernetes.io/enforce: privileged # the machine's network and folders
    pod-security.kubernetes.io/warn: privileged
  annotations:
    helm.sh/resource-policy: keep # it may contain your own Secrets
{{- end }}
{{- end }}
