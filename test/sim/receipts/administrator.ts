/**
 * The administrator of a run with verifying clients. By signed commands it invites guests and withdraws a key for a while,
 * and it has the operators require signatures once it has reviewed the keys.
 */
import { emptyBytes, equalBytes, isNitroError } from '../../../base/index.ts'
import {
  decodeReview,
  encodeKeyArgs,
  encodeSignatureRule,
  encodeTrustArgs,
  trustFields,
} from '../../../execution/index.ts'
import type { Client } from '../../../src/client/index.ts'
import type { ClusterClient } from '../../../src/testing/cluster/cluster-options.ts'
import type { Cluster } from '../../simulator/cluster/cluster.ts'
import type { SeededRandom } from '../../../src/testing/runtime/random.ts'
import { encoded, keyOf, plantedKey } from './keys.ts'
import type { ReceiptKnobs } from './knobs.ts'
import type { SignedLog } from './log.ts'
import type { Operators } from './operators.ts'
import { administrator, roles, suspended } from './users.ts'
import type { Users } from './users.ts'

/** Longer than a run, so that every outcome is known. */
const patient = { timeoutMs: 1_000_000 }
/** How long the operators wait for a member that may have died. */
const changeMs = 2_000

export interface AdministratorParts {
  readonly world: Cluster
  readonly knobs: ReceiptKnobs
  readonly log: SignedLog
  readonly users: Users
  readonly operators: Operators
  /** Resolves when the liars have had their chance between a review and its order. */
  readonly reviewed: () => Promise<void>
}

export class Administrator {
  /** The task in progress; empty when all are done. */
  doing = 'connects'
  private readonly parts: AdministratorParts
  private readonly random: SeededRandom
  private readonly process: ClusterClient
  private guests = 0

  constructor(parts: AdministratorParts) {
    this.parts = parts
    this.random = parts.world.random.split('administrator')
    parts.users.logins.set(administrator, { user: administrator })
    this.process = parts.world.client(administrator)
  }

  /** Does one task after the other until `enough` returns true and, where they can be, signatures are required. */
  async work(enough: () => boolean): Promise<void> {
    const { knobs, log, world } = this.parts
    const requiresAtMs = world.time.nowMs + knobs.requiresAfterMs
    const mustRequire = (): boolean => world.tls !== undefined && !log.isRequired
    const client = await connected(this.process)
    while (!enough() || mustRequire()) {
      if (mustRequire() && world.time.nowMs >= requiresAtMs) await this.requireSignatures(client)
      else if (log.isRequired && this.random.chance(0.15)) await this.overruleOperators(client)
      else if (world.tls !== undefined && this.random.chance(0.5)) await this.invite(client)
      else await this.withdrawKey(client)
      await this.rest(600)
    }
    await client.close()
    this.doing = ''
  }

  private begin(task: string): void {
    this.doing = task
    this.parts.world.note(administrator, task)
  }

  private rest(mostMs: number): Promise<void> {
    return sleep(this.process, this.random.between(0, mostMs))
  }

  private async requireSignatures(client: Client): Promise<void> {
    const { knobs, log, operators, reviewed, users, world } = this.parts
    this.begin('reviews the keys')
    const review = decodeReview(await client.engine.query('nitro trust', 'review', emptyBytes, patient))
    const victim = review.users.find(({ keys }) => keys.some(({ key }) => equalBytes(key, plantedKey)))
    if (victim !== undefined) {
      world.coverage.hit('receipt: review outdated')
      await trust(client, 'removeKey', encodeKeyArgs({ user: victim.name, key: plantedKey }))
      return
    }
    await reviewed()
    this.begin('has the operators require signatures')
    const rule = { isRequired: true, except: knobs.hasException ? roles.unsigned : undefined, reviewed: review.digest }
    const orders = [encoded({ program: 'auth', method: 'requireSignatures', args: encodeSignatureRule(rule) })]
    const signed = operators.sign({ clusterId: users.clusterId, epoch: log.epoch, joining: [], leaving: [], orders })
    const answer = world.node(this.random.pick(world.names))?.admin.changeMembers(signed, { timeoutMs: changeMs })
    await Promise.race([answer?.catch(() => undefined), sleep(this.process, changeMs)])
    if (log.isRequired) world.coverage.hit('receipt: signatures required')
  }

  /** Not even root may end the requirement. */
  private async overruleOperators({ engine }: Client): Promise<void> {
    this.begin('tries to make signatures optional')
    await Promise.allSettled([
      engine.command('auth', 'requireSignatures', encodeSignatureRule({ isRequired: false }), patient),
      engine.command('auth', 'disable', emptyBytes, patient),
    ])
  }

  private async invite(client: Client): Promise<void> {
    const { users, world } = this.parts
    const user = `guest${++this.guests}`
    this.begin(`invites ${user}`)
    const invite = `invite of ${user}`
    const wish = {
      name: user,
      hash: emptyBytes,
      key: keyOf(invite),
      uses: 1,
      ttlMs: 0,
      role: roles.worker,
      learner: false,
    }
    const number = trustFields(await trust(client, 'invite', encodeTrustArgs({ kind: 'user', ...wish }))).count(
      'number',
    )
    await this.rest(600)
    users.logins.set(user, { user, invite })
    const process = world.client(user)
    const redeeming = await connected(process)
    await trust(redeeming, 'redeem', encodeKeyArgs({ number, key: keyOf(user), isDevice: false })).then(
      () => world.coverage.hit('receipt: invite redeemed'),
      (error: unknown) => world.violations.add('keys stay with their users', `${user} is refused: ${String(error)}`),
    )
    await redeeming.close()
    if (this.random.chance(0.5)) await trust(client, 'removeKey', encodeKeyArgs({ user, key: keyOf(user) }))
  }

  private async withdrawKey(client: Client): Promise<void> {
    this.begin(`withdraws the key of ${suspended} for a while`)
    const args = encodeKeyArgs({ user: suspended, key: keyOf(suspended) })
    await trust(client, 'removeKey', args)
    await this.rest(500)
    await trust(client, 'addKey', args)
    this.parts.world.coverage.hit('receipt: key withdrawn and added again')
  }
}

function trust({ engine }: Client, method: string, args: Uint8Array): Promise<Uint8Array> {
  return engine.command('nitro trust', method, args, patient)
}

async function connected(process: ClusterClient): Promise<Client> {
  for (;;) {
    try {
      return await process.connect()
    } catch (error) {
      if (!isNitroError(error)) throw error
      await sleep(process, 50)
    }
  }
}

function sleep({ life }: ClusterClient, ms: number): Promise<void> {
  return new Promise((resolve) => void life.scheduler.after(ms, resolve))
}
