/** The simulated administrator, who adds users and ends their credentials and rights as the owner of some member. */
import { NitroError, isNitroError, present } from '../../../../base/index.ts'
import { enter } from '../../../../src/client/index.ts'
import type { IdentityContent } from '../../../../src/client/index.ts'
import { decodeInvite } from '../../../../src/identity/index.ts'
import type { Node } from '../../../../src/node/index.ts'
import type { Ending, EndingKind } from '../../checkers/access/model.ts'
import { within } from '../../../../src/testing/cluster/client-identities.ts'
import type { ClientProcess } from '../../../../src/testing/cluster/client-process.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import { factsOf, simulatedCertificates } from '../../../../src/testing/ports/certificates.ts'
import type { SeededRandom } from '../../../../src/testing/runtime/random.ts'
import { keyOf } from './account.ts'
import type { Account } from './account.ts'

export const patienceMs = 2_000

/** The login of all other workloads in a cluster with passwords. */
export const rootLogin = { user: 'root', password: 'the password of root' } as const

const limit = { timeoutMs: patienceMs }
const attemptsMax = 3

const changes = {
  'password changed': ({ auth }, { user }) => auth.userChangePassword(user, 'another password', limit),
  'user deleted': ({ auth }, { user }) => auth.userDelete(user, limit).catch(unless('UserNotFound')),
  'role revoked': ({ auth }, { user, role }) => auth.userRevokeRole(user, role, limit).catch(unless('RoleNotGranted')),
  'role deleted': ({ auth }, { role }) => auth.roleDelete(role, limit).catch(unless('RoleNotFound')),
  'permission revoked': ({ auth }, one) => auth.roleRevokePermission(one.role, keyOf(one), undefined, limit),
  'user revoked': ({ trust }, { user }) => trust.revoke(user, limit),
  'device revoked'({ trust }, { user, certificate }) {
    const { serial, device = serial } = factsOf(present(certificate, 'a certificate').certificate)
    return trust.revokeDevice(user, String(device), limit)
  },
} satisfies { readonly [Kind in EndingKind]?: (node: Node, account: Account) => Promise<void> }

/** Ignores the error which says that an earlier attempt has made the change. */
function unless(code: string): (error: unknown) => void {
  return (error) => {
    if (!isNitroError(error) || error.code !== code) throw error
  }
}

export class Administrator {
  private readonly cluster: Cluster
  private readonly process: ClientProcess
  private readonly random: SeededRandom

  constructor(cluster: Cluster) {
    this.cluster = cluster
    this.process = cluster.guests.client('users', {})
    this.random = cluster.random.split('changes of users')
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => {
      this.process.life.scheduler.after(ms, resolve)
    })
  }

  /** Adds root with a password and enables authentication. Resolves with whether that was acknowledged. */
  enable(): Promise<boolean> {
    const { user, password } = rootLogin
    return this.repeat(async ({ auth }) => {
      await auth.userAdd(user, { password }).catch(unless('UserExists'))
      await auth.userGrantRole(user, 'root')
      await auth.enable()
    })
  }

  /**
   * Adds a user with a role and credentials. If a step fails, it resolves with undefined, and the name must not be used
   * again: that step could still grant a right after the right was revoked.
   */
  async add(user: string, isRoot: boolean): Promise<Account | undefined> {
    const password = `the password of ${user}`
    const role = isRoot ? 'root' : user
    const account: Account = { user, role, password, endings: [] }
    try {
      await this.ask(({ auth }) => auth.userAdd(user, { password, ...limit }))
      if (!isRoot) {
        await this.ask(({ auth }) => auth.roleAdd(role, limit))
        await this.ask(({ auth }) =>
          auth.roleGrantPermission(role, { access: 'readwrite', key: keyOf(account) }, limit),
        )
        await this.record(account, 'user added without root')
      }
      await this.ask(({ auth }) => auth.userGrantRole(user, role, limit))
      const certificate = this.cluster.tls === undefined ? undefined : await this.certify(user)
      const { token } = await this.ask(({ auth }) => auth.authenticate(user, password, limit))
      return { ...account, token, certificate }
    } catch {
      return undefined
    }
  }

  private async certify(user: string): Promise<IdentityContent> {
    const { invite } = await this.ask(({ trust }) => trust.invite({ user, ...limit }))
    return enter(decodeInvite(invite), simulatedCertificates(this.random.split(user)), this.process.ports)
  }

  /** Ends some credential or right of a user. Resolves with the kind of change if it was acknowledged. */
  async endSomething(account: Account): Promise<EndingKind | undefined> {
    const kinds: (keyof typeof changes)[] = ['password changed', 'user deleted', 'role revoked']
    if (account.role !== 'root') kinds.push('role deleted', 'permission revoked')
    if (account.certificate !== undefined) kinds.push('user revoked', 'device revoked')
    const kind = this.random.pick(kinds)
    return (await this.repeat((node) => changes[kind](node, account))) ? kind : undefined
  }

  /**
   * Adds an acknowledged change to the model at once, and then writes the user's key. Watches that have ended must not
   * deliver that write, and its revision shows which members have applied the change.
   */
  async record(account: Account, kind: EndingKind): Promise<void> {
    const ending: Ending = { kind, revision: Infinity }
    const count = account.endings.push(ending)
    this.cluster.note('users', `${account.user}: ${kind}`)
    this.cluster.coverage.hit(`access: ${kind}`)
    await this.repeat(async ({ store }) => {
      ending.revision = (await store.put(keyOf(account), String(count), limit)).revision
    })
  }

  private async repeat(change: (node: Node) => Promise<void>): Promise<boolean> {
    for (let left = attemptsMax; left > 0; left--) {
      try {
        await this.ask(change)
        return true
      } catch {
        await this.sleep(200)
      }
    }
    return false
  }

  /** Asks a member that knows a leader. A member that loses power never answers, or throws any error. */
  private ask<T>(request: (node: Node) => Promise<T>): Promise<T> {
    const { cluster, process, random } = this
    const awake = cluster.names.filter((name) => !cluster.isPaused(name))
    const led = awake.flatMap((name) => cluster.node(name) ?? []).filter((node) => node.status().leader !== '')
    if (led.length === 0) return Promise.reject(new NitroError('Unavailable', 'no member knows a leader'))
    return within(process.life, request(random.pick(led)), patienceMs)
  }
}
