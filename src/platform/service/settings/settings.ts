/**
 * Implements `app.settings()` on the cluster's store. Each change is one compare-and-swap transaction on the current
 * state, retried on conflict.
 */
import { NitroError, OptionRules, checkObject, isNitroError } from '../../../../base/index.ts'
import type { Clock, Random } from '../../../../base/index.ts'
import { requestRules } from '../../../api/codec.ts'
import type { Auth, Entry, RequestOptions, Store } from '../../../api/index.ts'
import { del, key as testOf, put } from '../../../store/index.ts'
import { followKeys } from '../config/keys.ts'
import { childOf, deepMerge, treeOf } from '../config/merge.ts'
import type { Layer, Secrets, SourcePorts } from '../config/source.ts'
import { serviceName } from '../definition/names.ts'
import type { SetOptions, Settings, SettingsChange, SettingsVersion } from './api.ts'
import { checkNoSecretReplaced, checkedValue, isBelow, leavesOf, pathOf, replaced, undoOf, undone } from './leaves.ts'
import type { Leaf, Leaves, Path } from './leaves.ts'
import {
  changeKey,
  decodeChange,
  decodeState,
  encodeChange,
  encodeState,
  locationOf,
  noSettings,
  settingsPrefix,
} from './record.ts'
import type { Change, State } from './record.ts'
import { SecretCipher } from './secrets.ts'

const setRules = new OptionRules<SetOptions>({ secret: 'truthy', ...requestRules.types }, { strict: true })

const versionsMax = 100
const attemptsMax = 100

export interface SettingsPorts {
  readonly clock: Pick<Clock, 'wallMs'>
  readonly random: Random
  /** The app's node or client. */
  readonly state: () => Promise<{ readonly store: Store; readonly auth: Pick<Auth, 'namespaceKey'> }>
  /** The names of the app. */
  readonly names: () => Promise<{ readonly namespace: string; readonly name: string }>
}

/** The settings as they were read, and where. */
interface LoadedState extends State {
  readonly prefix: string
  readonly store: Store
  /** The revision of the last change; 0 before the first. */
  readonly revision: number
}

export class StoredSettings implements Settings {
  private readonly ports: SettingsPorts
  private readonly given: string | undefined
  private readonly cipher: SecretCipher

  /** Without a name, these are the settings of the app. */
  constructor(ports: SettingsPorts, name: string | undefined) {
    this.ports = ports
    this.given = name === undefined ? undefined : serviceName(name)
    const namespaceKey = async (earlier: number): Promise<Uint8Array> => {
      const [{ auth }, { namespace }] = await Promise.all([ports.state(), ports.names()])
      return auth.namespaceKey(namespace, { earlier })
    }
    this.cipher = new SecretCipher({ random: ports.random, namespaceKey })
  }

  async get<T = unknown>(typed?: string, options?: RequestOptions): Promise<T | undefined> {
    const path = typed === undefined ? [] : pathOf(typed)
    const { prefix, leaves } = await this.read(options)
    // Decrypt only the requested leaves, so that reading one value needs no access to other secrets.
    const asked = [...leaves.values()].filter((leaf) => isBelow(leaf.path, path) || isBelow(path, leaf.path))
    if (asked.length === 0) return undefined
    return path.reduce<unknown>(childOf, treeOf(await this.opened(prefix, asked))) as T | undefined
  }

  async set(typed: string, value: unknown, given: SetOptions = {}): Promise<SettingsChange> {
    const path = pathOf(typed)
    checkObject(given, 'the third argument of set()', '{ secret: true }')
    setRules.check(given, 'set()')
    const { secret, ...options } = given
    if (value === undefined) throw new NitroError('InvalidArgument', `${typed} has no value; use delete to remove it`)
    // The value is copied before the first wait, because the caller may change it.
    if (!secret) {
      const added = leavesOf(path, value)
      return this.change((leaves) => {
        const next = replaced(leaves, path, added)
        if (secret === undefined) checkNoSecretReplaced(leaves, added)
        return next
      }, options)
    }
    const copy = checkedValue(path, value)
    const sealed = await this.cipher.seal(locationOf(await this.prefix(), path), copy)
    return this.change((leaves) => replaced(leaves, path, [{ path, content: { sealed } }]), options)
  }

  async delete(typed: string, options?: RequestOptions): Promise<SettingsChange> {
    const path = pathOf(typed)
    return this.change((leaves) => replaced(leaves, path, []), options)
  }

  async versions(options?: RequestOptions): Promise<readonly SettingsVersion[]> {
    const { store, prefix } = await this.read(options)
    const changes = await this.changes(store, prefix, 1, options)
    return changes.map(({ version, atMs, added, removed }) => {
      const paths = new Set([...added, ...removed.map(({ path }) => path)].map((path) => path.join('.')))
      return { version, atMs, paths: [...paths].sort() }
    })
  }

  rollback(version: number, options?: RequestOptions): Promise<SettingsChange> {
    return this.change(async (leaves, found) => {
      const since = await this.changes(found.store, found.prefix, version, options)
      // If there are newer changes, the transaction fails and the rollback is retried.
      const changes = since.filter((change) => change.version <= found.version)
      if (changes.at(-1)?.version !== version || changes.length !== found.version - version + 1) {
        throw new NitroError('NotFound', `version ${version} of the settings is not kept`)
      }
      return changes.slice(0, -1).reduce(undone, leaves)
    }, options)
  }

  async follow(take: (layer: Layer, secrets: Secrets) => void, ports: SourcePorts): Promise<void> {
    // The names may follow from an identity, which is known once the cluster is reached.
    await ports.store()
    const prefix = await this.prefix()
    const taken = async (entries: ReadonlyMap<string, Entry>): Promise<void> => {
      const { leaves } = stateOf([...entries.values()][0])
      const tree = treeOf(await this.opened(prefix, [...leaves.values()]))
      const secrets = [...leaves.values()].flatMap(({ path, content }) => ('sealed' in content ? [path] : []))
      take((below) => deepMerge(below, tree), secrets)
    }
    await followKeys({ prefix: `${prefix}now`, what: 'the settings', take: taken }, ports)
  }

  private async prefix(): Promise<string> {
    const { namespace, name } = await this.ports.names()
    return settingsPrefix(namespace, this.given ?? name)
  }

  private async read(options: RequestOptions | undefined): Promise<LoadedState> {
    const [{ store }, prefix] = await Promise.all([this.ports.state(), this.prefix()])
    const entry = await store.get(`${prefix}now`, options)
    return { ...stateOf(entry), prefix, store, revision: entry?.modRevision ?? 0 }
  }

  /** The changes from a version on, newest first. */
  private async changes(
    store: Store,
    prefix: string,
    version: number,
    options: RequestOptions | undefined,
  ): Promise<readonly Change[]> {
    if (!Number.isSafeInteger(version) || version < 1) {
      throw new NitroError('InvalidArgument', `${String(version)} is no version of settings`)
    }
    const start = changeKey(prefix, version)
    const changes: Change[] = []
    const range = { start, end: `${prefix}changes0`, signal: options?.signal, timeoutMs: options?.timeoutMs }
    for await (const { value } of store.entries(range)) changes.push(decodeChange(value))
    return changes.reverse()
  }

  private async change(
    make: (leaves: Leaves, found: LoadedState) => Leaves | Promise<Leaves>,
    options: RequestOptions | undefined,
  ): Promise<SettingsChange> {
    requestRules.check(options, 'a change of settings')
    for (let attempt = 0; attempt < attemptsMax; attempt++) {
      const found = await this.read(options)
      const { store, prefix, revision, leaves: before } = found
      const leaves = await make(before, found)
      const undo = undoOf(before, leaves)
      if (undo.added.length === 0 && undo.removed.length === 0) return { version: found.version }
      const version = found.version + 1
      const change = encodeChange({ ...undo, version, atMs: Math.floor(this.ports.clock.wallMs()) })
      try {
        const { succeeded } = await store
          .txn()
          .if(testOf(`${prefix}now`).mod.eq(revision))
          .then(put(`${prefix}now`, encodeState({ version, leaves })))
          .then(put(changeKey(prefix, version), change))
          .then(del(changeKey(prefix, Math.max(0, version - versionsMax))))
          .commit(options)
        if (succeeded) return { version }
      } catch (error) {
        throw explainError(error)
      }
    }
    throw new NitroError('Conflict', 'others change the settings all the time')
  }

  private opened(prefix: string, leaves: readonly Leaf[]): Promise<readonly (readonly [Path, unknown])[]> {
    return Promise.all(
      leaves.map(async ({ path, content }) => {
        if ('value' in content) return [path, content.value] as const
        return [path, await this.cipher.open(locationOf(prefix, path), content.sealed)] as const
      }),
    )
  }
}

function stateOf(entry: Entry | undefined): State {
  return entry === undefined ? noSettings : decodeState(entry.value)
}

/** Rewrites an error to name the missing permission. */
function explainError(error: unknown): unknown {
  if (!isNitroError(error, 'PermissionDenied')) return error
  const message = 'this user may not change settings: services only read them; people with the role root change them'
  return new NitroError('PermissionDenied', message, { details: error.details, cause: error })
}
