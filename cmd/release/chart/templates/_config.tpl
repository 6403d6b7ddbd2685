{{/* The node's files are built as dictionaries and then encoded, so that no value can add a key. */}}

{{/* dockchain.config is config.toml. The nodes neither look nor announce outside of the cluster. */}}
{{- define "dockchain.config" -}}
{{- range $key, $value := dict "registry" "ports.registry" "api" "ports.api" "metrics" "serviceMonitor"
      "proxy" "proxy.url" "invitation" "invitation" "site_secret" "existingSecret" "home" "paths.data" }}
  {{- if hasKey $.Values.settings $key }}
    {{- fail (printf "settings.%s belongs to the chart; use the value %s" $key $value) }}
  {{- end }}
{{- end }}
{{- if hasKey (default dict (.Values.settings).storage) "early_site" }}
  {{- fail "settings.storage.early_site belongs to the chart; use the value early.enabled" }}
{{- end }}
{{- $ports := .Values.ports }}
{{- $listeners := list }}
{{- range list "/ip4/0.0.0.0" "/ip6/::" }}
  {{- $listeners = append $listeners (printf "%s/tcp/%v" . $ports.peers) }}
  {{- $listeners = append $listeners (printf "%s/udp/%v/quic-v1" . $ports.peers) }}
{{- end }}
{{- /* Below 15% of free disk, the kubelet removes images and evicts pods. The other 1% gives the node time to react. */}}
{{- $config := dict
      "site" "cluster"
      (ternary "site_secret" "invitation" (empty (or .Values.invitation .Values.existingInvitation))) "/site/secret"
      "bootstrap" (list (printf "peers:%v" $ports.peers))
      "peer" $listeners
      "registry" (printf "127.0.0.1:%v" $ports.registry)
      "registry_ca" "/run/node/ca.crt"
      "api" (printf "127.0.0.1:%v" $ports.api)
      "mdns" false "find_peers" false "port_mapping" false "mainline_dht" false "bittorrent" ""
      "storage" (dict "quota" .Values.quota "keep_free" "16.5%" "containerd_content" "/containerd/content")
      "upstream" (dict "machine_dir" "/run/machine") }}
{{- if include "dockchain.startsEarly" . }}
  {{- $_ := set $config.storage "early_site" true }}
{{- end }}
{{- with .Values.copies }}
  {{- $_ := set $config "site_copies" (int .) }}
{{- end }}
{{- if .Values.zones }}
  {{- $_ := set $config "site_zone" "/run/machine/zone" }}
{{- end }}
{{- with .Values.openInOutage }}
  {{- $_ := set $config "open_in_outage" . }}
{{- end }}
{{- with .Values.proxy.noProxy }}
  {{- $_ := set $config "no_proxy" . }}
{{- end }}
{{- mergeOverwrite $config .Values.settings | toToml }}
{{- end }}

{{/* dockchain.trust is trust.toml, or empty if there are neither keys nor rules. */}}
{{- define "dockchain.trust" -}}
{{- range $name, $keys := .Values.trust.keys }}
  {{- dict "person" (list (dict "name" $name "keys" $keys)) | toToml }}
{{- end }}
{{- range .Values.trust.rules }}
  {{- range .of }}
    {{- if not (hasKey $.Values.trust.keys .) }}
      {{- fail (printf "trust.rules names %q, who is not in trust.keys" .) }}
    {{- end }}
  {{- end }}
  {{- dict "rule" (list (set (deepCopy .) "signatures" (int .signatures))) | toToml }}
{{- end }}
{{- end }}
