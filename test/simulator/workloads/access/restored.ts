/**
 * Tries credentials in a restored copy, and the copy's tokens at the original. The copy has no faults and no other
 * clients, so it is also where tokens expire and where authentication is disabled and enabled.
 */
import { present } from '../../../../base/index.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { Node } from '../../../../src/node/index.ts'
import type { Account } from './account.ts'
import { AccessWorkload } from './workload.ts'

/** This member of the copy issues tokens that expire soon. */
const briefIssuer = 'n3'
const briefTtlMs = 1_500

export class RestoredAccess {
  private readonly original: AccessWorkload
  private readonly copy: AccessWorkload

  /** Must be made before the members of the copy start. */
  constructor(original: AccessWorkload, copy: Cluster) {
    this.original = original
    this.copy = new AccessWorkload(copy, { access: true, accessEveryMs: 0 })
    copy.member(briefIssuer).tokenTtlMs = briefTtlMs
  }

  /** `revision` is that of the backup. Lets time pass in both clusters. */
  async check(revision: number): Promise<void> {
    const { copy, original } = this
    const { lasting, stranger, former } = original
    const inBackup = (account: Account): Account => ({
      ...account,
      endings: account.endings.filter((ending) => ending.revision <= revision),
    })
    // The stranger's ending was recorded after the lasting user was added.
    if (lasting === undefined || inBackup(stranger).endings.length === 0) return
    const old = [stranger, ...former.slice(0, 3)].map(inBackup)
    await copy.cluster.answer(Promise.all(old.map((account) => copy.holders.visit(account, 'n2', 2))))
    await this.tryAtOriginal(await this.withToken(lasting, 'n1'))
    const brief = await this.withToken(lasting, briefIssuer)
    await copy.cluster.answer(copy.exercise(brief, () => this.expire()))
    await copy.cluster.answer(copy.exercise(inBackup(lasting)))
    const last = await copy.cluster.answer(copy.administrator.add('restored', true))
    if (last !== undefined) await copy.cluster.answer(copy.exercise(last, () => this.enableAgain()))
    original.cluster.coverage.hit('access: tried after a restore')
  }

  private node(name: string): Node {
    return present(this.copy.cluster.node(name), name)
  }

  /** The same user with only a token, which this member of the copy issues. */
  private async withToken({ user, role, password = '' }: Account, member: string): Promise<Account> {
    const { token } = await this.copy.cluster.answer(this.node(member).auth.authenticate(user, password))
    return { user, role, token, endings: [] }
  }

  private async tryAtOriginal(account: Account): Promise<void> {
    const { administrator, cluster, holders } = this.original
    await cluster.answer(administrator.record(account, 'token issued by a copy'))
    await cluster.answer(Promise.all(cluster.names.map((member) => holders.visit(account, member, 2))))
  }

  private async expire(): Promise<'token expired'> {
    await this.copy.administrator.sleep(2 * briefTtlMs)
    // Tokens expire by log time, which members learn from entries.
    await this.node(briefIssuer).store.put('new', 'later')
    this.original.cluster.coverage.hit('access: token expired')
    return 'token expired'
  }

  private async enableAgain(): Promise<'authentication enabled'> {
    const { auth } = this.node('n1')
    await auth.disable()
    await auth.enable()
    return 'authentication enabled'
  }
}
