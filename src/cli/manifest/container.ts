/** The container of a service in Kubernetes: what a runner would give to its process, and ask of it. */
import { NitroError } from '../../../base/index.ts'
import { startScript } from './dockerfile.ts'
import { secretNames } from './project.ts'
import type { Project } from './project.ts'
import type { YamlObject } from './yaml.ts'

/** A project, and what the command line adds to it. */
export interface Deployable extends Pick<Project, 'spec' | 'wanted'> {
  readonly name: string
  /** The service's namespace, not that of Kubernetes. Undefined leaves it to the invite. */
  readonly namespace: string | undefined
  readonly image: string
}

export const containerPort = 8080
/** By kind. `kubernetes://` looks for the port `nitrostate`. */
export const portNames = { app: 'nitrostate', port: 'http', worker: undefined } as const

/** As under a runner, V8's heap gets this share of the memory. */
const heapShare = 0.75
/** The memory of the process that holds the lock of a single service. */
const lockMemoryMb = 128

export const inviteSecretOf = (name: string): string => `${name}-invite`
export const settingsSecretOf = (name: string): string => `${name}-settings`

export function containerOf(service: Deployable): YamlObject {
  const { name, image, spec, wanted } = service
  const port = portNames[spec.kind]
  const memory = { memory: `${wanted.memoryMb + (wanted.single ? lockMemoryMb : 0)}Mi` }
  return {
    name,
    image,
    command: wanted.single ? ['sh', '-c', underLock(service)] : undefined,
    env: variablesOf(service),
    ports: port && [{ name: port, containerPort }],
    ...(port && probesOf(service, port)),
    // Callers learn only after a moment that a pod is ending.
    lifecycle: port && { preStop: { exec: { command: ['sleep', '5'] } } },
    resources: wanted.memoryMb === 0 ? undefined : { requests: memory, limits: memory },
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
  }
}

/** Takes the lock that a runner takes, so that a service can move between the two without running twice. */
function underLock({ name, namespace = 'default' }: Deployable): string {
  const nitrostate = 'env -u NODE_OPTIONS nitrostate'
  return [
    'export NITROSTATE_IDENTITY="$HOME/identity.json"',
    `printenv NITROSTATE_INVITE | ${nitrostate} login -`,
    `exec ${nitrostate} lock ${namespace}/single/${name} -- env NODE_OPTIONS="$NODE_OPTIONS" ${startScript}`,
  ].join(' && ')
}

function variablesOf({ name, namespace, spec, wanted }: Deployable): readonly YamlObject[] {
  const secret = (secretName: string, key: string): YamlObject => ({
    valueFrom: { secretKeyRef: { name: secretName, key } },
  })
  const own: Record<string, YamlObject> = {
    NITROSTATE_INVITE: secret(inviteSecretOf(name), 'invite'),
    NITROSTATE_APP_NAME: { value: name },
    ...(namespace !== undefined && { NITROSTATE_APP_NAMESPACE: { value: namespace } }),
    ...(spec.kind === 'port' ? { PORT: { value: String(containerPort) } } : appVariables),
  }
  const taken = Object.keys(spec.env).find((one) => Object.hasOwn(own, one))
  if (taken !== undefined)
    throw new NitroError('InvalidArgument', `the manifest sets ${taken} itself: remove it from nitrostate.json`)
  const secrets = secretNames(spec.env)
  const values: Record<string, string> = { ...(spec.kind === 'port' && { HOST: '0.0.0.0' }), ...spec.env }
  if (wanted.memoryMb > 0) {
    const heap = `max-old-space-size=${Math.ceil(wanted.memoryMb * heapShare)}`
    values['NODE_OPTIONS'] = `--${heap} ${values['NODE_OPTIONS'] ?? ''}`.trimEnd()
  }
  return [
    ...Object.entries(own).map(([variable, source]) => ({ name: variable, ...source })),
    ...Object.entries(values).map(([variable, value]) => ({
      name: variable,
      // Kubernetes expands `$(NAME)`, and makes one dollar sign of two.
      ...(secrets.includes(variable)
        ? secret(settingsSecretOf(name), variable)
        : { value: value.replaceAll('$', '$$$$') }),
    })),
  ]
}

const appVariables: Readonly<Record<string, YamlObject>> = {
  POD_IP: { valueFrom: { fieldRef: { fieldPath: 'status.podIP' } } },
  // Further apps of the process take the next ports.
  NITROSTATE_APP_LISTEN: { value: `0.0.0.0:${containerPort}-${containerPort + 9}` },
  NITROSTATE_APP_ADVERTISE: { value: '$(POD_IP):0' },
  // Tells an app that it is supervised. It then listens, and so answers probes, even if it only consumes streams.
  NITROSTATE_APP_INSTANCE: { value: 'kubernetes/0' },
}

function probesOf({ spec }: Deployable, port: string): YamlObject {
  const get = (path: string | undefined): YamlObject =>
    path === undefined ? { tcpSocket: { port } } : { httpGet: { port, path } }
  const app = { httpGet: { scheme: 'HTTPS', port, path: '/health' } }
  const [ready, live] = spec.kind === 'app' ? [app, app] : [get(spec.health), spec.liveness && get(spec.liveness)]
  return {
    // Ten minutes, because an app listens only once it has reached its cluster.
    startupProbe: { ...(live || ready), periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 300 },
    readinessProbe: { ...ready, periodSeconds: 2, timeoutSeconds: 5 },
    livenessProbe: live ? { ...live, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 3 } : undefined,
  }
}
