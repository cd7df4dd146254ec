/**
 * Gives a deployed service its access to the cluster: its own identity, the members' addresses, and the settings that
 * its environment variables refer to.
 */
import { existsSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { NitroError, isBytes, isNitroError } from '../../../../base/index.ts'
import type { Client } from '../../../client/index.ts'
import { withMembers } from '../../../client/members.ts'
import { RotationCalls } from '../../../client/rotation.ts'
import { connect, ensureIdentity, identityAt } from '../../../client/environment/index.ts'
import { createApp } from '../../service/index.ts'
import type { Preparation } from '../host/preparing.ts'
import type { ServiceId } from '../state/model.ts'
import { KeyedSemaphore } from './keyed-semaphore.ts'
import { settingOf } from './variables.ts'
import type { Variables } from './variables.ts'

/** How long a start waits for the cluster to confirm an existing identity. */
const askMs = 2_000

export class Credentials {
  private readonly client: Client
  private readonly given: readonly string[]
  private endpoints: readonly string[]
  private readonly directory: string
  private readonly turns = new KeyedSemaphore(1)
  /** The services that run here, by the names of their identity files. */
  private services = new Map<string, ServiceId>()
  /** By identity file, the authorities with which it last followed a rotation. */
  private readonly confirmed = new Map<string, string>()

  constructor(client: Client, endpoints: readonly string[], directory: string) {
    this.client = client
    this.given = endpoints
    this.endpoints = endpoints
    this.directory = directory
  }

  /** The variables of a release, and those by which apps, `connect` and the command line find the cluster. */
  async variablesOf(preparation: Preparation): Promise<Variables> {
    const { namespace, name } = preparation.place
    const [identity] = await Promise.all([this.identityOf(preparation), this.learnMembers(preparation)])
    const endpoints = this.endpoints.join(',')
    return {
      ...(await this.filledIn(preparation.release.env, preparation, identity)),
      NITROSTATE_APP_NAME: name,
      NITROSTATE_APP_NAMESPACE: namespace,
      NITROSTATE_APP_ENDPOINTS: endpoints,
      NITROSTATE_ENDPOINTS: endpoints,
      ...(identity === undefined ? {} : { NITROSTATE_APP_IDENTITY: identity, NITROSTATE_IDENTITY: identity }),
    }
  }

  /** The variables with which a release's packages are installed. */
  async installVariablesOf(preparation: Preparation): Promise<Variables> {
    const { installEnv } = preparation.release
    if (installEnv === undefined) return {}
    const [identity] = await Promise.all([this.identityOf(preparation), this.learnMembers(preparation)])
    return this.filledIn(installEnv, preparation, identity)
  }

  /**
   * Refreshes the endpoints, because members may have been added. If the cluster is unavailable, the known endpoints
   * are kept.
   */
  private async learnMembers({ signal }: Preparation): Promise<void> {
    const members = await this.client.admin.members({ signal, timeoutMs: askMs }).catch(() => [])
    this.endpoints = withMembers(this.given, this.endpoints, members, this.client.endpoint)
  }

  /**
   * Returns the path of the identity file, which a service's instances share. Undefined if the cluster has no
   * certificate authority.
   */
  private identityOf({ place, signal }: Preparation): Promise<string | undefined> {
    const file = fileOf(place)
    const path = join(this.directory, file)
    const service = `${place.namespace}/${place.name}`
    this.services.set(file, place)
    return this.turns.run(file, signal, async () => {
      const isThere = existsSync(path)
      if (!isThere && !(await this.hasAuthority(signal))) return undefined
      try {
        await ensureIdentity(this.client, service, path, isThere ? { signal, timeoutMs: askMs } : { signal })
        return path
      } catch (error) {
        if (!isNitroError(error, 'PermissionDenied')) throw error
        const why = 'it is not nitro/runner, or that service is root, or a role of this name is meant for others'
        throw new NitroError('BuildFailed', `this runner may not invite ${service}: ${why}`, { cause: error })
      }
    })
  }

  /**
   * Replaces the identities that have expired, as after a long outage. Running services have no invite, and read their
   * file again when they are refused. Also takes identities through a rotation of the authority, since a service may
   * never connect. Never rejects: the next call repeats what has failed.
   */
  async replaceExpired(signal: AbortSignal): Promise<void> {
    for (const [file, { namespace, name }] of this.services) {
      const path = join(this.directory, file)
      const replace = async (): Promise<void> => {
        const identity = await identityAt(path)
        const options = { signal, timeoutMs: askMs }
        const trusted = this.client.identity?.server().ca ?? identity.authorityPem
        // A file that was made during a rotation has both authorities, but counts as renewed only once it has been used.
        const isUnused = identity.content.next !== undefined && this.confirmed.get(file) !== trusted
        if (!identity.isExpired && identity.authorityPem === trusted && !isUnused) return
        await ensureIdentity(this.client, `${namespace}/${name}`, path, options)
        if (identity.isExpired) return
        await this.followRotation(path, options)
        this.confirmed.set(file, trusted)
      }
      await this.turns.run(file, signal, replace).catch(() => undefined)
    }
  }

  private async followRotation(path: string, options: { signal: AbortSignal; timeoutMs: number }): Promise<void> {
    const identity = await identityAt(path)
    const own = await connect({ identity, endpoints: this.endpoints, ...options })
    try {
      await new RotationCalls(own, options).follow(identity)
    } finally {
      await own.close()
    }
  }

  /**
   * Treats an unavailable cluster as having none, so that the services of a plain-text cluster can start during an
   * outage.
   */
  private async hasAuthority(signal: AbortSignal): Promise<boolean> {
    if (this.client.identity !== undefined) return true
    try {
      return (await this.client.trust.status({ signal, timeoutMs: askMs })).trust !== ''
    } catch (error) {
      if (isNitroError(error) && error.retryable) return false
      throw error
    }
  }

  /**
   * Resolves `config:` references with the service's own identity, so that a release cannot obtain settings that the
   * service may not read.
   */
  private async filledIn(
    variables: Variables,
    { place, signal }: Preparation,
    identity: string | undefined,
  ): Promise<Variables> {
    if (Object.values(variables).every((value) => settingOf(value) === undefined)) return variables
    const own = identity === undefined ? undefined : await connect({ identity, endpoints: this.endpoints, signal })
    const app = createApp({ cluster: own ?? this.client, namespace: place.namespace, name: place.name })
    try {
      const filled = { ...variables }
      for (const [variable, value] of Object.entries(variables)) {
        const path = settingOf(value)
        if (path === undefined) continue
        filled[variable] = textOf(await app.settings().get(path, { signal }), variable, `${place.name} ${path}`)
      }
      return filled
    } catch (error) {
      const isFinal = isNitroError(error, 'PermissionDenied') || isNitroError(error, 'DataCorrupt')
      throw isFinal ? new NitroError('BuildFailed', `a setting can't be read: ${error.message}`) : error
    } finally {
      await app.close()
      await own?.close()
    }
  }

  /** Deletes the identities of all other services. */
  keepOnly(services: readonly ServiceId[]): void {
    this.services = new Map(services.map((service) => [fileOf(service), service]))
    for (const file of existsSync(this.directory) ? readdirSync(this.directory) : []) {
      // A file that is being renewed has a longer name.
      if (!this.services.has(file.replace(/(?<=\.json)\..*/, ''))) rmSync(join(this.directory, file), { force: true })
    }
  }
}

function fileOf({ namespace, name }: ServiceId): string {
  return `${namespace}_${name}.json`
}

function textOf(value: unknown, variable: string, setting: string): string {
  const text = typeof value === 'string' ? value : (JSON.stringify(value) as string | undefined)
  if (text !== undefined && !text.includes('\0') && !isBytes(value)) return text
  const message = `${variable} refers to a setting that is ${text === undefined ? 'missing' : 'no text'}`
  throw new NitroError('BuildFailed', `${message}: "nitrostate service config set ${setting} VALUE" sets it`)
}
