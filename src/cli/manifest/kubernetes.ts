/** The objects that run a service in Kubernetes. They name no namespace, so that `kubectl -n` chooses it. */
import { NitroError, quoted } from '../../../base/index.ts'
import { containerOf, containerPort, inviteSecretOf, portNames } from './container.ts'
import type { Deployable } from './container.ts'
import { imageUser } from './dockerfile.ts'
import { Commented } from './yaml.ts'
import type { YamlObject } from './yaml.ts'

const labelWord = String.raw`[A-Za-z\d](?:[\w.-]{0,61}[A-Za-z\d])?`
const labelName = new RegExp(String.raw`^(?:[a-z\d](?:[a-z\d.-]{0,251}[a-z\d])?/)?${labelWord}$`)
const labelValue = new RegExp(`^(?:${labelWord})?$`)
const graceAdvice = "Then the pod is killed. If an app's drainMs is above 10 s, set this to that time and 10 s more."

/** Throws `InvalidArgument` for settings that Kubernetes would refuse. */
export function objectsOf(service: Deployable): readonly YamlObject[] {
  const usesApi = /^\s*kubernetes:/i.test(service.spec.env['NITROSTATE_APP_DISCOVERY'] ?? '')
  return [...(usesApi ? accountOf(service.name) : []), workloadOf(service, usesApi), ...serviceOf(service)]
}

export function secretOf(name: string, invite: string): YamlObject {
  const metadata = { ...metadataOf(name), name: inviteSecretOf(name) }
  return { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { invite } }
}

const labelsOf = (name: string): YamlObject => ({ 'app.kubernetes.io/name': name })
const metadataOf = (name: string): YamlObject => ({ name, labels: labelsOf(name) })

function workloadOf(service: Deployable, usesApi: boolean): YamlObject {
  const { name, spec, wanted } = service
  const rolling = { type: 'RollingUpdate', rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } }
  const scale =
    wanted.instances === 'each host'
      ? { updateStrategy: rolling }
      : { replicas: wanted.instances, strategy: wanted.single ? { type: 'Recreate' } : rolling }
  const pod = {
    serviceAccountName: usesApi ? name : undefined,
    automountServiceAccountToken: usesApi,
    // Their variables would be mistaken for ours if a Service's name begins with nitrostate.
    enableServiceLinks: false,
    // Otherwise the service is process 1, which ignores SIGTERM unless it handles it.
    shareProcessNamespace: true,
    // The wait before the signal, and the 15 s that a runner gives.
    terminationGracePeriodSeconds: new Commented(20, graceAdvice),
    nodeSelector: nodeSelectorOf(wanted.on),
    securityContext: {
      runAsNonRoot: true,
      runAsUser: imageUser,
      runAsGroup: imageUser,
      seccompProfile: { type: 'RuntimeDefault' },
    },
    containers: [containerOf(service)],
  }
  return {
    apiVersion: 'apps/v1',
    kind: wanted.instances === 'each host' ? 'DaemonSet' : 'Deployment',
    metadata: metadataOf(name),
    spec: {
      ...scale,
      minReadySeconds: spec.kind === 'worker' ? 3 : undefined,
      selector: { matchLabels: labelsOf(name) },
      template: { metadata: { labels: labelsOf(name) }, spec: pod },
    },
  }
}

function nodeSelectorOf(labels: Readonly<Record<string, string>>): YamlObject | undefined {
  const wrong = Object.entries(labels).find(([name, value]) => !labelName.test(name) || !labelValue.test(value))
  if (wrong === undefined) return Object.keys(labels).length === 0 ? undefined : labels
  const rule = 'its names and values have up to 63 letters, digits, dashes, dots and underscores'
  throw new NitroError('InvalidArgument', `Kubernetes refuses the label ${quoted(wrong.join('='))} of "on": ${rule}`)
}

function serviceOf({ name, spec, wanted }: Deployable): readonly YamlObject[] {
  const port = portNames[spec.kind]
  if (port === undefined) return []
  const isApp = spec.kind === 'app'
  const content = {
    // Callers of an app keep a connection to each instance, and balance the calls themselves.
    clusterIP: isApp ? 'None' : undefined,
    sessionAffinity: wanted.sticky === true ? 'ClientIP' : undefined,
    selector: labelsOf(name),
    ports: [{ name: port, port: isApp ? containerPort : 80, targetPort: port }],
  }
  return [{ apiVersion: 'v1', kind: 'Service', metadata: metadataOf(name), spec: content }]
}

/** A service account that may do what `kubernetes://` needs. */
function accountOf(name: string): readonly YamlObject[] {
  const apiGroup = 'rbac.authorization.k8s.io'
  const metadata = metadataOf(name)
  const rules = [{ apiGroups: ['discovery.k8s.io'], resources: ['endpointslices'], verbs: ['list', 'watch'] }]
  const binding = { roleRef: { apiGroup, kind: 'Role', name }, subjects: [{ kind: 'ServiceAccount', name }] }
  return [
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata },
    { apiVersion: `${apiGroup}/v1`, kind: 'Role', metadata, rules },
    { apiVersion: `${apiGroup}/v1`, kind: 'RoleBinding', metadata, ...binding },
  ]
}
