/** Changes what is wanted. Each change is one transaction, which holds only if nobody was quicker. */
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
import type { Release, ServicePlace, Wanted } from '../state/model.ts'
import { bytesOf, readWanted, runLimits } from '../state/values.ts'
import { checkPlace, isSameRecipe, recipeAfter, wantedAfter } from './change.ts'
import type { Change, Recipe } from './change.ts'
import type { DeployPorts, UploadPorts } from './ports.ts'
import { below, noSuchService, readReleases, readService, valueOf } from './reading.ts'
import type { ServiceState } from './reading.ts'
import { dropUnnamed, upload } from './upload.ts'
import type { Packed, UploadOptions } from './upload.ts'

export interface DeployOptions extends UploadOptions {
  /** Who does it, as releases show it. */
  readonly by: string
  /** The folder that the source of the change names. */
  readonly packed?: Packed | undefined
}

/** What was written. */
export interface Deployed extends ServicePlace {
  readonly revision: number
  readonly wanted: Wanted
  readonly isNewRelease: boolean
  /** The other releases of which instances were there. */
  readonly earlier: readonly number[]
}

interface Draft {
  readonly deployed: Omit<Deployed, 'revision'>
  readonly conditions: readonly Condition[]
  readonly writes: readonly Op[]
}

const attemptsMax = 20

/**
 * Makes a service, if the change has a source, or changes one. It does not wait for anything to run. Throws `InvalidArgument`, `NotFound`,
 * `LimitExceeded`, `Conflict`, `Overloaded`, and what the store throws.
 */
export function deploy(
  ports: UploadPorts,
  service: ServicePlace,
  change: Change,
  options: DeployOptions,
): Promise<Deployed> {
  const { packed, by } = options
  return amend(ports, service, change, by, packed && (() => upload(ports, service.namespace, packed, options)))
}

/** As {@link deploy}, which alone gives `uploaded`: so web pages, which upload nothing, have no code for that. */
export async function amend(
  ports: DeployPorts,
  service: ServicePlace,
  change: Change,
  by: string,
  uploaded?: () => ReturnType<typeof upload>,
): Promise<Deployed> {
  const { client, signal } = ports
  checkPlace(service)
  // Mistakes are told before the upload.
  let draft = await drafted(ports, service, change, by)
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
      draft = await drafted(ports, service, change, by)
    }
    throw new NitroError('Conflict', `others change ${service.name} all the time`)
  } finally {
    await claim?.close()
  }
}

async function drafted(
  { client, clock }: DeployPorts,
  service: ServicePlace,
  change: Change,
  by: string,
): Promise<Draft> {
  const { store } = client
  const { namespace, name } = service
  // First, so that whatever is read afterwards is no older than the revision in the condition.
  const state = await readService(store, service)
  const [releases, removed, inNamespace] = await Promise.all([
    readReleases(store, service),
    store.get(removedKey(service)),
    namespaceHolds(store, namespace),
  ])
  if (state.revision === 0 && change.source === undefined) throw noSuchService(service)
  const basis = change.to ?? state.wanted?.release ?? 0
  const before = releases.get(basis)
  if (change.to !== undefined && before === undefined) {
    throw new NitroError(
      'NotFound',
      `release ${change.to} of ${name} is not kept; there are ${[...releases.keys()].join(', ')}`,
    )
  }
  const recipe = recipeAfter(before, change)
  const isNewRelease = before === undefined || isReplaced(before, recipe, change, state)
  const lastRemoved = Number(/^\d{1,14}$/.exec(removed?.text() ?? '')?.[0] ?? 0)
  const number = isNewRelease ? 1 + Math.max(basis, lastRemoved, ...releases.keys()) : basis
  const wanted = wantedAfter(state.wanted, change, number, recipe.kind)
  await checkRoom(store, state, wanted)
  const release: Release = { ...recipe, by, at: Math.round(clock.wallMs()) }
  const old = [...releases.keys()].slice(0, 1 - runLimits.releasesKept).filter((one) => !isInUse(state, one))
  const made = [put(releaseKey(service, number), bytesOf(release)), ...old.map((one) => del(releaseKey(service, one)))]
  const earlier = [...new Set(state.instances.map((one) => one.release))].filter((one) => one !== number)
  return {
    deployed: { namespace, name, wanted, isNewRelease, earlier },
    conditions: [
      key(wantedKey(service)).mod.eq(state.revision),
      key(removedKey(service)).mod.eq(removed?.modRevision ?? 0),
      ...inNamespace,
    ],
    writes: [put(wantedKey(service), bytesOf(wanted)), del(removedKey(service)), ...(isNewRelease ? made : [])],
  }
}

/** The same code once more is a new release if it has failed: the cause may have been elsewhere, such as a registry that was away. */
function isReplaced(before: Recipe, after: Recipe, change: Change, { progress }: ServiceState): boolean {
  const hasFailed = progress?.failure !== undefined && progress.failure.code !== 'NoRoom'
  return change.restart === true || !isSameRecipe(before, after) || (change.source !== undefined && hasFailed)
}

/** Such a release stays beyond the last five: an instance that ends must be able to start again. */
function isInUse({ wanted, progress, instances }: ServiceState, release: number): boolean {
  return [wanted?.release, progress?.good, ...instances.map((one) => one.release)].includes(release)
}

async function namespaceHolds(store: Store, namespace: string): Promise<readonly Condition[]> {
  if (namespace === defaultNamespace) return []
  if ((await store.get(namespacesPrefix + namespace)) !== undefined) return [key(namespacesPrefix + namespace).exists()]
  throw new NitroError(
    'NotFound',
    `there is no namespace ${namespace}; "nitrostate service namespace add ${namespace}" makes it`,
  )
}

/** Of the namespace alone, since others may not be read; the planner holds the bound of all instances together. */
async function checkRoom(
  store: Store,
  { namespace, name, wanted: before }: ServiceState,
  wanted: Wanted,
): Promise<void> {
  const countOf = (one: Wanted | undefined): number => (one?.running === true ? Number(one.instances) || 0 : 0)
  if (before !== undefined && countOf(wanted) <= countOf(before) && wanted.domain === before.domain) return
  const entries = [...(await below(store, wantedPrefix(namespace)))].filter(([other]) => other !== name)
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

/** Deletes what is wanted, the releases and their sources. It does not wait for the instances to end. Throws `NotFound`, `Conflict`. */
export async function remove({ client: { store }, signal }: DeployPorts, service: ServicePlace): Promise<void> {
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
  throw new NitroError('Conflict', `others change ${service.name} all the time`)
}

/** The change is made, so a cluster that goes away just now is no reason to say otherwise. The next change tidies again. */
async function tidy(store: Store, namespace: string): Promise<void> {
  try {
    await dropUnnamed(store, namespace)
  } catch (error) {
    if (!isNitroError(error) || !error.retryable) throw error
  }
}
