{{- define "nitrostate.name" -}}
{{- $name := contains "nitrostate" .Release.Name | ternary .Release.Name (printf "%s-nitrostate" .Release.Name) -}}
{{- /* Kubernetes accepts a StatefulSet with a longer name, and then cannot create its pods. */ -}}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,51}$" $name) -}}
{{- fail (printf "%s must begin with a letter, and have no dots and at most 52 characters: choose another name for the release" $name) -}}
{{- end -}}
{{- $name -}}
{{- end -}}

{{/* The host name for clients. */}}
{{- define "nitrostate.host" -}}
{{ include "nitrostate.name" . }}.{{ .Release.Namespace }}.svc
{{- end -}}

{{/* The domain in which each pod has a name. */}}
{{- define "nitrostate.domain" -}}
{{ include "nitrostate.name" . }}-members.{{ .Release.Namespace }}.svc
{{- end -}}

{{- define "nitrostate.joinSecret" -}}
{{ .Values.joinSecretName | default (printf "%s-join" (include "nitrostate.name" .)) }}
{{- end -}}

{{- define "nitrostate.tlsSecret" -}}
{{ .Values.tlsSecretName | default (printf "%s-tls" (include "nitrostate.name" .)) }}
{{- end -}}

{{/* These are selectors too, which cannot change, so they have no version. */}}
{{- define "nitrostate.labels" -}}
app.kubernetes.io/name: nitrostate
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{/* Refuses a number of replicas that would stop a voter. */}}
{{- define "nitrostate.checkReplicas" -}}
{{- $replicas := int .Values.replicas -}}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "nitrostate.name" .) -}}
{{- $voters := max .Values.voters (dig "metadata" "annotations" "nitrostate/voters" 0 $installed) -}}
{{- if and (gt $replicas 0) (lt $replicas $voters) -}}
{{- $way := empty $installed | ternary "set voters too" "lower only voters, wait for the rollout, and then lower replicas" -}}
{{- fail (printf "replicas is %d, but %d pods vote: %s" $replicas $voters $way) -}}
{{- end -}}
{{- end -}}

{{/*
With protectMajority, refuses an upgrade that would cost the majority. Kubernetes replaces the pods from the last to the first, and
does not look at those whose turn has not come. So it stops a ready voter even while an earlier one is down. The pods are read only
if one is not ready, so an ordinary upgrade needs no permission for them.
*/}}
{{- define "nitrostate.checkRollout" -}}
{{- $name := include "nitrostate.name" . -}}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace $name -}}
{{- $rolls := eq (dig "spec" "updateStrategy" "type" "" $installed) "RollingUpdate" -}}
{{- $lacksPods := lt (int (dig "status" "readyReplicas" 0 $installed)) (int (dig "spec" "replicas" 0 $installed)) -}}
{{- if and .Values.protectMajority $rolls $lacksPods (not .Values.maintenance) (gt (int .Values.replicas) 0) -}}
{{- $voters := int (dig "metadata" "annotations" "nitrostate/voters" .Values.voters $installed) -}}
{{- $ready := 0 -}}
{{- $down := list -}}
{{- $passedOver := list -}}
{{- range until $voters -}}
{{- $podName := printf "%s-%d" $name . -}}
{{- $pod := lookup "v1" "Pod" $.Release.Namespace $podName -}}
{{- $isReady := false -}}
{{- range dig "status" "conditions" list $pod -}}
{{- $isReady = or $isReady (and (eq .type "Ready") (eq .status "True")) -}}
{{- end -}}
{{- if and $isReady (not (dig "metadata" "deletionTimestamp" "" $pod)) -}}
{{- $ready = add1 $ready -}}
{{- $passedOver = $down -}}
{{- else -}}
{{- $down = append $down $podName -}}
{{- end -}}
{{- end -}}
{{- if and $passedOver (eq (int $ready) (int (add1 (div $voters 2)))) -}}
{{- fail (printf "not ready: %s. To replace a further voter now would stop the cluster. Wait, or see \"When a pod is not ready\" in the chart's README" (join ", " $passedOver)) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Refuses values that Kubernetes would accept, but with which no pod starts. */}}
{{- define "nitrostate.checkValues" -}}
{{- if regexMatch ":[^/]*$" (.Values.image.repository | default "") -}}
{{- fail "image.repository ends in a tag or a digest: give that as image.tag, in the form TAG or TAG@DIGEST" -}}
{{- end -}}
{{- range .Values.args -}}
{{- with regexFind "^--[a-z-]+ " . -}}
{{- fail (printf "args: write %s=VALUE, without a space" (trim .)) -}}
{{- end -}}
{{- end -}}
{{- with .Values.backup -}}
{{- if contains "AGE-SECRET-KEY" (.encryptTo | default "") -}}
{{- fail "backup.encryptTo has a private key: give the public one, which begins with age1" -}}
{{- end -}}
{{- if and .enabled .fetchCommand (not .continuous) -}}
{{- fail "backup.fetchCommand needs backup.continuous, such as 10s" -}}
{{- end -}}
{{- if and .enabled .fetchCommand .encryptTo (not .keySecretName) -}}
{{- fail "to restore an encrypted archive, set backup.keySecretName to a Secret with the key backup.key" -}}
{{- end -}}
{{- end -}}
{{- end -}}
