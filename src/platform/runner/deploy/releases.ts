/**
 * Creates, updates and removes deployed services by writing their desired state and releases. Each change is one
 * compare-and-swap transaction, retried on conflict.
 */
import { NitroError, isNitroError } from '../../../../base/index.ts'
import type { Condition, Op, Store } from '../../../api/index.ts'
import { del, key, put } from '../../../store/index.ts'
import {
  defaultNamespace,
  namespacesPrefix,
  releaseKey,
  releasesPrefix,
  removedKey,
  wantedKey,
  wantedPrefix,
} from '../state/keys.ts'
import type { Release, ServiceId, DesiredState } from '../state/model.ts'
import { bytesOf, readWanted, runLimits } from '../state/values.ts'
import { checkServiceId, isSameReleaseSpec, releaseSpecAfter, wantedAfter } from './change.ts'
import type { Change, ReleaseSpec } from './change.ts'
import { withFileSettings } from './file-settings.ts'
import type { DeployPorts, UploadPorts } from './ports.ts'
import { readPrefix, noSuchService, readReleases, readService, valueOf } from './reading.ts'
import type { ServiceState } from './reading.ts'
import { deleteUnusedSources, upload } from './upload.ts'
import type { SourceArchive, UploadOptions } from './upload.ts'

export interface DeployOptions extends UploadOptions {
  /** The author to record in the release. */
  readonly by: string
  /** The archive to upload, if the change's source is a folder. */
  readonly packed?: SourceArchive | undefined
}

/** The result of a committed change. */
export interface DeployResult extends ServiceId {
  readonly revision: number
  readonly wanted: DesiredState
  readonly spec: ReleaseSpec
  readonly isNewRelease: boolean
  /** The other releases that had instances at the time. */
  readonly earlier: readonly number[]
}

interface Draft {
  readonly deployed: Omit<DeployResult, 'revision'>
  readonly conditions: readonly Condition[]
  readonly writes: readonly Op[]
}

const attemptsMax = 20

/**
 * Creates a service, which requires a source, or changes one. Does not wait for instances to start. Throws
 * `InvalidArgument`, `NotFound`, `LimitExceeded`, `Conflict`, `Overloaded`, and the store's errors.
 */
export async function deploy(
  ports: UploadPorts,
  service: ServiceId,
  change: Change,
  options: DeployOptions,
): Promise<DeployResult> {
  const { packed, by } = options
  try {
    return await amend(ports, service, change, by, packed && (() => upload(ports, service.namespace, packed, options)))
  } catch (error) {
    // After other failures the pieces stay, so that the next attempt need not send them again.
    if (packed !== undefined && isNitroError(error, 'NoSpace')) await tidy(ports.client.store, service.namespace)
    throw error
  }
}

/**
 * Like {@link deploy}, but with the upload as a callback, so that the dashboard, which uploads nothing, does not bundle
 * that code.
 */
export async function amend(
  ports: DeployPorts,
  service: ServiceId,
  change: Change,
  by: string,
  uploaded?: () => ReturnType<typeof upload>,
): Promise<DeployResult> {
  const { client, signal } = ports
  checkServiceId(service)
  // Validate before uploading.
  let draft = await draftChange(ports, service, change, by)
  const claim = await uploaded?.()
  try {
    for (let attempt = 0; attempt < attemptsMax; attempt++) {
      const { succeeded, revision } = await client.store
        .txn()
        .if(...draft.conditions, ...(claim === undefined ? [] : [claim.holds]))
        .then(...draft.writes)
        .commit({ signal })
      if (succeeded) {
        if (draft.deployed.isNewRelease) await tidy(client.store, service.namespace)
        return { ...draft.deployed, revision }
      }
      await claim?.check()
      draft = await draftChange(ports, service, change, by)
    }
    throw new NitroError('Conflict', `too many concurrent changes to ${service.name}`)
  } finally {
    await claim?.close()
  }
}

async function draftChange(
  { client, clock }: DeployPorts,
  service: ServiceId,
  given: Change,
  by: string,
): Promise<Draft> {
  const { store } = client
  const { namespace, name } = service
  // Read first, so that the later reads are no older than the revision in the condition.
  const state = await readService(store, service)
  const [releases, removed, inNamespace] = await Promise.all([
    readReleases(store, service),
    store.get(removedKey(service)),
    namespaceHolds(store, namespace),
  ])
  const change = withFileSettings(given, state.wanted?.fromFile)
  if (state.revision === 0 && change.source === undefined) throw noSuchService(service)
  if (change.ifRevision !== undefined && change.ifRevision !== state.revision) {
    const message = `the service ${name} has changed meanwhile, so nothing was done; look at it again`
    throw new NitroError('Conflict', message, { retryable: false })
  }
  const basis = change.to ?? state.wanted?.release ?? 0
  const before = releases.get(basis)
  if (change.to !== undefined && before === undefined) {
    throw new NitroError(
      'NotFound',
      `release ${change.to} of ${name} is not kept; there are ${[...releases.keys()].join(', ')}`,
    )
  }
  const spec = releaseSpecAfter(before, change)
  const isNewRelease = before === undefined || needsNewRelease(before, spec, change, state)
  const lastRemoved = Number(/^\d{1,14}$/.exec(removed?.text() ?? '')?.[0] ?? 0)
  const number = isNewRelease ? 1 + Math.max(basis, lastRemoved, ...releases.keys()) : basis
  const wanted = wantedAfter(state.wanted, change, number, spec.kind)
  await checkNamespaceLimits(store, state, wanted)
  const release: Release = { ...spec, by, at: Math.round(clock.wallMs()) }
  const old = [...releases.keys()].slice(0, 1 - runLimits.releasesKept).filter((one) => !isInUse(state, one))
  const made = [put(releaseKey(service, number), bytesOf(release)), ...old.map((one) => del(releaseKey(service, one)))]
  const earlier = [...new Set(state.instances.map((one) => one.release))].filter((one) => one !== number)
  return {
    deployed: { namespace, name, wanted, spec, isNewRelease, earlier },
    conditions: [
      key(wantedKey(service)).mod.eq(state.revision),
      key(removedKey(service)).mod.eq(removed?.modRevision ?? 0),
      ...inNamespace,
    ],
    writes: [put(wantedKey(service), bytesOf(wanted)), del(removedKey(service)), ...(isNewRelease ? made : [])],
  }
}

/**
 * Whether the change needs a new release. Redeploying the same code after a failure does, because the cause may have
 * been external, such as a package registry outage.
 */
function needsNewRelease(before: ReleaseSpec, after: ReleaseSpec, change: Change, { progress }: ServiceState): boolean {
  const hasFailed = progress?.failure !== undefined && progress.failure.code !== 'NoRoom'
  return change.restart === true || !isSameReleaseSpec(before, after) || (change.source !== undefined && hasFailed)
}

/** A release in use is retained even beyond the last five, so that its instances can be restarted. */
function isInUse({ wanted, progress, instances }: ServiceState, release: number): boolean {
  return [
    wanted?.release,
    progress?.good,
    progress?.previous?.release,
    progress?.proven?.release,
    ...instances.map((one) => one.release),
  ].includes(release)
}

async function namespaceHolds(store: Store, namespace: string): Promise<readonly Condition[]> {
  if (namespace === defaultNamespace) return []
  if ((await store.get(namespacesPrefix + namespace)) !== undefined) return [key(namespacesPrefix + namespace).exists()]
  throw new NitroError(
    'NotFound',
    `there is no namespace ${namespace}; "nitrostate service namespace add ${namespace}" makes it`,
  )
}

/**
 * Checks limits and domain conflicts within the namespace, because the user may not read others. The planner enforces
 * the cluster-wide instance limit.
 */
async function checkNamespaceLimits(
  store: Store,
  { namespace, name, wanted: before }: ServiceState,
  wanted: DesiredState,
): Promise<void> {
  const countOf = (one: DesiredState | undefined): number => (one?.running === true ? Number(one.instances) || 0 : 0)
  if (before !== undefined && countOf(wanted) <= countOf(before) && wanted.domain === before.domain) return
  const entries = [...(await readPrefix(store, wantedPrefix(namespace)))].filter(([other]) => other !== name)
  const others = entries.map(([other, entry]) => [other, valueOf(readWanted, entry)] as const)
  const exceeded = (what: string, limit: number): NitroError =>
    new NitroError('LimitExceeded', `the namespace ${namespace} would have more than ${limit} ${what}`, {
      details: { name: what, limit },
    })
  if (before === undefined && others.length >= runLimits.servicesMax) throw exceeded('services', runLimits.servicesMax)
  const instances = others.reduce((sum, [, one]) => sum + countOf(one), countOf(wanted))
  if (instances > runLimits.instancesMax) throw exceeded('instances', runLimits.instancesMax)
  const [holder] = others.find(([, one]) => wanted.domain !== undefined && one?.domain === wanted.domain) ?? []
  if (holder !== undefined)
    throw new NitroError('InvalidArgument', `the service ${holder} has the domain ${wanted.domain}`)
}

/**
 * Deletes the desired state, the releases and their sources. Does not wait for the instances to stop. Throws
 * `NotFound`, `Conflict`.
 */
export async function remove({ client: { store }, signal }: DeployPorts, service: ServiceId): Promise<void> {
  for (let attempt = 0; attempt < attemptsMax; attempt++) {
    const wanted = await store.get(wantedKey(service), { signal })
    if (wanted === undefined) throw noSuchService(service)
    const last = Math.max(0, ...(await readReleases(store, service)).keys())
    const { succeeded } = await store
      .txn()
      .if(key(wantedKey(service)).mod.eq(wanted.modRevision))
      .then(del(wantedKey(service)), del({ prefix: releasesPrefix(service) }))
      .then(put(removedKey(service), String(last)))
      .commit({ signal })
    if (succeeded) return tidy(store, service.namespace)
  }
  throw new NitroError('Conflict', `too many concurrent changes to ${service.name}`)
}

/**
 * Deletes unused sources. Transient errors are ignored, because the next change cleans up again.
 */
async function tidy(store: Store, namespace: string): Promise<void> {
  try {
    await deleteUnusedSources(store, namespace)
  } catch (error) {
    if (!isNitroError(error) || !error.retryable) throw error
  }
}
