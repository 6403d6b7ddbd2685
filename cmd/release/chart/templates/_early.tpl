{{/* dockchain.earlyMachines selects the machines that have the snapshotter. */}}
{{- define "dockchain.earlyMachines" -}}
{{- merge dict (default dict .Values.early.nodeSelector) (default dict .Values.nodeSelector) | toYaml }}
{{- end }}

{{/* dockchain.configuredMachines selects those of them whose containerd has the runtime. */}}
{{- define "dockchain.configuredMachines" -}}
{{- $labels := include "dockchain.earlyMachines" . | fromYaml }}
{{- if .Values.early.configureContainerd }}
  {{- if hasKey $labels "dockchain/early" }}
    {{- fail "early.configureContainerd sets the label dockchain/early; select machines by another one" }}
  {{- end }}
  {{- $_ := set $labels "dockchain/early" "true" }}
{{- end }}
{{- toYaml $labels }}
{{- end }}

{{/* dockchain.earlySettings is dockchain.podSettings for the privileged pods. */}}
{{- define "dockchain.earlySettings" -}}
{{- $spec := omit (include "dockchain.podSettings" . | fromYaml) "securityContext" }}
{{- set $spec "nodeSelector" (include "dockchain.earlyMachines" . | fromYaml) | toYaml }}
{{- end }}

{{/* dockchain.mutatingPolicyAPI is the cluster's newest API version of MutatingAdmissionPolicy, if it has one. */}}
{{- define "dockchain.mutatingPolicyAPI" -}}
{{- range list "v1" "v1beta1" "v1alpha1" }}
  {{- $version := print "admissionregistration.k8s.io/" . }}
  {{- if $.Capabilities.APIVersions.Has (print $version "/MutatingAdmissionPolicy") }}
    {{- $version }}
    {{- break }}
  {{- end }}
{{- end }}
{{- end }}

{{/* dockchain.startsEarly is not empty if pods may use layers that are still arriving. */}}
{{- define "dockchain.startsEarly" -}}
{{- if and (.Values.early).enabled (not (.Values.early).verifiedOnly) }}true{{ end }}
{{- end }}
