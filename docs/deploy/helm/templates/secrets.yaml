{{- $name := include "nitrostate.name" . }}
{{- $secrets := dict }}

{{- if not .Values.joinSecretName }}
  {{- $secret := include "nitrostate.joinSecret" . }}
  {{- $data := (lookup "v1" "Secret" .Release.Namespace $secret).data }}
  {{- $_ := set $secrets $secret ($data | default (dict "secret" (randAlphaNum 64 | b64enc))) }}
{{- end }}

{{- if not .Values.tlsSecretName }}
  {{- $secret := include "nitrostate.tlsSecret" . }}
  {{- $data := (lookup "v1" "Secret" .Release.Namespace $secret).data }}
  {{- if not $data }}
    {{- $hosts := list "localhost" $name (printf "%s.%s" $name .Release.Namespace) }}
    {{- range list (include "nitrostate.host" .) (printf "*.%s" (include "nitrostate.domain" .)) }}
      {{- $hosts = concat $hosts (list . (printf "%s.%s" . $.Values.clusterDomain)) }}
    {{- end }}
    {{- /* Every certificate of this authority is root, so its key is not stored. */}}
    {{- $ca := genCA (printf "%s-ca" $name) 3650 }}
    {{- $server := genSignedCert $name (list "127.0.0.1") $hosts 3650 $ca }}
    {{- $root := genSignedCert "root" nil nil 3650 $ca }}
    {{- $data = dict }}
    {{- range $key, $pem := dict "ca.crt" $ca.Cert "tls.crt" $server.Cert "tls.key" $server.Key "root.crt" $root.Cert "root.key" $root.Key }}
      {{- $_ := set $data $key (b64enc $pem) }}
    {{- end }}
  {{- end }}
  {{- $_ := set $secrets $secret $data }}
{{- end }}

{{- range $secret, $data := $secrets }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $secret }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "nitrostate.labels" $ | nindent 4 }}
  annotations:
    # It outlives the release, as the volumes do.
    helm.sh/resource-policy: keep
# Rendering without a cluster gives new values each time, which must not replace these.
immutable: true
data: {{- toYaml $data | nindent 2 }}
{{- end }}
