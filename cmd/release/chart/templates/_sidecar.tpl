{{/* The parts that the sidecar shares with the guard and the test. */}}

{{/* dockchain.paths is `paths`, completed from the distribution. */}}
{{- define "dockchain.paths" -}}
{{- $preset := get (.Files.Get "files/distributions.yaml" | fromYaml) .Values.distribution }}
{{- $paths := merge (deepCopy .Values.paths) $preset }}
{{- $certificates := concat $preset.certificates (default list .Values.paths.certificates) | uniq }}
{{- set $paths "certificates" (without $certificates "" $paths.config $paths.hosts) | toYaml }}
{{- end }}

{{/* dockchain.sidecar is the start of a container that runs /dockchain-sidecar. */}}
{{- define "dockchain.sidecar" -}}
image: {{ toYaml .Values.image }}
imagePullPolicy: IfNotPresent
command: [/dockchain-sidecar]
workingDir: /
resources:
  {{- toYaml .Values.sidecarResources | nindent 2 }}
securityContext:
  runAsUser: 0 # the owner of containerd's files
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
{{- end }}

{{/* The next three let a container edit containerd's hosts.toml files. */}}
{{- define "dockchain.hostsArgs" -}}
{{- $paths := include "dockchain.paths" . | fromYaml -}}
- --root=/host
- --locks=/run/locks
- {{ print "--config-dir=" $paths.config | toJson }}
- {{ print "--hosts-dir=" $paths.hosts | toJson }}
- --registry=127.0.0.1:{{ .Values.ports.registry }}
{{- range .Values.except }}
- --except={{ . }}
{{- end }}
{{- if .Values.strict }}
- --strict
- --daemonset={{ .Release.Namespace }}/dockchain
{{- end }}
{{- end }}

{{- define "dockchain.hostsMounts" -}}
{{- $paths := include "dockchain.paths" . | fromYaml -}}
- name: containerd
  mountPath: {{ print "/host" $paths.config | toJson }}
  readOnly: true
- name: certs
  mountPath: {{ print "/host" $paths.hosts | toJson }}
- name: locks
  mountPath: /run/locks
{{- range $i, $path := $paths.certificates }}
- name: certificates-{{ $i }}
  mountPath: {{ print "/host" $path | toJson }}
  readOnly: true
{{- end }}
{{- if include "dockchain.usesAPI" . }}
- name: token
  mountPath: /var/run/secrets/kubernetes.io/serviceaccount
  readOnly: true
{{- end }}
{{- end }}

{{- define "dockchain.hostsVolumes" -}}
{{- $paths := include "dockchain.paths" . | fromYaml }}
{{- $dirs := dict "containerd" $paths.config "certs" $paths.hosts "locks" "/run/dockchain-pods" }}
{{- range $i, $path := $paths.certificates }}
  {{- $_ := set $dirs (print "certificates-" $i) $path }}
{{- end }}
{{- include "dockchain.folders" $dirs }}
{{- if include "dockchain.usesAPI" . }}
- name: token
  projected:
    sources:
      - serviceAccountToken: {path: token, expirationSeconds: 21600} # it is not renewed while a guard ends
      - configMap: {name: kube-root-ca.crt}
{{- end }}
{{- end }}

{{/* dockchain.folders lists volumes for the machine's folders, which are given by name. */}}
{{- define "dockchain.folders" -}}
{{- $volumes := list }}
{{- range $name, $path := . }}
  {{- $volumes = append $volumes (dict "name" $name "hostPath" (dict "path" $path "type" "DirectoryOrCreate")) }}
{{- end }}
{{- toYaml $volumes }}
{{- end }}
