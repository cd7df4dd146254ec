/** Renders the project's Kubernetes manifests with `kubectl kustomize`, and parses them for the `deploy` scenario. */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { parseAllDocuments } from 'yaml'
import { deployFile, output } from './processes.ts'

type Labels = Readonly<Record<string, string>>

interface Probe {
  readonly httpGet: { readonly scheme: string; readonly port: string; readonly path: string }
}

export interface Container {
  readonly command?: readonly string[]
  readonly args?: readonly string[]
  readonly envFrom?: readonly { readonly secretRef: { readonly name: string } }[]
  readonly env?: readonly {
    readonly name: string
    readonly value?: string
    readonly valueFrom?: { readonly fieldRef: { readonly fieldPath: string } }
  }[]
  readonly ports: readonly { readonly name: string; readonly containerPort: number }[]
  readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string }[]
  readonly securityContext: { readonly readOnlyRootFilesystem?: boolean }
  readonly startupProbe: Probe
  readonly livenessProbe: Probe
  readonly readinessProbe: Probe
}

interface Named {
  readonly metadata: { readonly name: string; readonly namespace: string }
}

export interface Workload extends Named {
  readonly kind: 'StatefulSet' | 'Deployment'
  readonly spec: {
    readonly replicas: number
    readonly serviceName?: string
    readonly podManagementPolicy?: string
    readonly selector: { readonly matchLabels: Labels }
    readonly volumeClaimTemplates?: readonly Named[]
    readonly template: {
      readonly metadata: { readonly labels: Labels }
      readonly spec: {
        readonly securityContext: { readonly runAsUser: number }
        readonly containers: readonly [Container]
        readonly volumes: readonly {
          readonly name: string
          readonly secret?: { readonly secretName: string; readonly optional?: boolean }
        }[]
      }
    }
  }
}

interface Service extends Named {
  readonly kind: 'Service'
  readonly spec: {
    readonly clusterIP?: string
    readonly publishNotReadyAddresses?: boolean
    readonly selector: Labels
    readonly ports: readonly { readonly targetPort: string }[]
  }
}

interface Budget extends Named {
  readonly kind: 'PodDisruptionBudget'
  readonly spec: { readonly maxUnavailable: number; readonly selector: { readonly matchLabels: Labels } }
}

export type Resource = Workload | Service | Budget

/** Returns the resources, sorted by kind and name. */
export async function render(kubectl: string, directory: string): Promise<Resource[]> {
  // Some builds of kubectl first ask their cluster for its version. Give them a stub that always answers 404.
  const nobody = createServer((_request, response) => response.writeHead(404).end())
  await once(nobody.listen(0, '127.0.0.1'), 'listening')
  const server = `http://127.0.0.1:${(nobody.address() as AddressInfo).port}`
  const KUBECONFIG = join(directory, 'kubeconfig')
  const contexts = [{ name: 'none', context: { cluster: 'none' } }]
  const clusters = [{ name: 'none', cluster: { server } }]
  writeFileSync(
    KUBECONFIG,
    JSON.stringify({ apiVersion: 'v1', kind: 'Config', 'current-context': 'none', contexts, clusters }),
  )
  try {
    const env = { PATH: process.env['PATH'], HOME: directory, KUBECONFIG }
    const text = await output({ words: [kubectl, 'kustomize', deployFile('kubernetes')], env })
    const key = ({ kind, metadata }: Resource): string => `${kind} ${metadata.name}`
    return parseAllDocuments(text, { version: '1.1' })
      .map((document) => document.toJS() as Resource)
      .toSorted((one, other) => key(one).localeCompare(key(other)))
  } finally {
    nobody.close().closeAllConnections()
  }
}
