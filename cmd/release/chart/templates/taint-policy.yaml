{{- if and (include "dockchain.enabled" .) .Values.startupTaint -}}
{{- $rule := `object.spec.?taints.orValue([]) == oldObject.spec.?taints.orValue([]).filter(t, t.key != %q)` }}
{{- include "dockchain.nodePolicy" (dict "chart" . "account" "dockchain" "field" "taints"
      "rule" (printf $rule .Values.startupTaint) "message" "dockchain may only remove its start-up taint") }}
{{- end }}
