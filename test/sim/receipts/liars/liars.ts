/** Lets the Byzantine members of a run deceive their clients, and send commands and changes of their own. */
import type { Scheduler } from '../../../../base/index.ts'
import { EntryBuilder, encodeKeyArgs } from '../../../../execution/index.ts'
import { batchOf } from '../../../simulator/byzantine/byzantine-member.ts'
import { commandLies } from '../../../simulator/coverage-table/receipt-rows.ts'
import type { Lie } from '../../../simulator/coverage-table/receipt-rows.ts'
import { VirtualProcess } from '../../../../src/testing/runtime/process.ts'
import { accomplice, encoded, keyOf, plantedKey } from '../keys.ts'
import { administrator, suspended } from '../users.ts'
import { falseChange } from './changes.ts'
import { commandBehaviours, replayOf, trust } from './commands.ts'
import { Histories } from './histories.ts'
import { Knowledge } from './knowledge.ts'
import type { KnownParts } from './knowledge.ts'
import { DeceivingLink } from './link.ts'

/** The lies that are told at most once in a run. */
const singleLies: readonly Lie[] = ['too many commands', 'too many frames', 'bad frame', 'planted key']
/** How long a batch may take to be applied. */
const plantMs = 400

export class Liars {
  private readonly known: Knowledge
  private readonly process: VirtualProcess
  private readonly scheduler: Scheduler
  private readonly spent = new Set<Lie>()
  private wasKeyKnown = false

  /** To be made before the members start, so that it sees all their links. */
  constructor(parts: KnownParts) {
    const known = new Knowledge(parts)
    const histories = new Histories(known)
    const { adversary, time } = parts.world
    this.known = known
    adversary.tap = (link, life) => new DeceivingLink(link, life, known, histories)
    this.process = new VirtualProcess('liars', time)
    this.scheduler = this.process.begin().scheduler
    parts.log.listeners.push((_index, machine) => this.watchKey(machine.trust.isKeyOf(suspended, keyOf(suspended))))
  }

  /** Replays the frames that were refused while their key was withdrawn, as soon as it is back. */
  private watchKey(isKnown: boolean): void {
    if (isKnown && !this.wasKeyKnown && this.choose(['replayed frames']) !== undefined)
      this.scheduler.after(0, () => this.send(replayOf(this.known, suspended)))
    this.wasKeyKnown = isKnown
  }

  /** Sends commands and changes until {@link end}, and fewer once the faults are over. */
  begin(): void {
    const { known } = this
    const { world } = known.parts
    this.scheduler.after(known.random.between(0, world.adversary.isActive ? 400 : 1_200), () => this.begin())
    const lie = this.choose([...commandLies, 'false change', 'bad frame'])
    if (lie === 'false change') {
      const node = world.node(known.random.pick(world.names))
      node?.admin.changeMembers(falseChange(known), { timeoutMs: 1_000 }).catch(() => undefined)
    } else if (lie === 'bad frame') this.sendBadFrames()
    else if (lie !== undefined) this.send(commandBehaviours[lie](known))
  }

  private choose<T extends Lie>(among: readonly T[]): T | undefined {
    const lie = this.known.choose(
      among.filter((one) => !this.spent.has(one)),
      1,
    )
    if (lie !== undefined && singleLies.includes(lie)) this.spent.add(lie)
    return lie
  }

  end(): void {
    this.process.end()
  }

  /** Gives the administrator a key of the liars, once, after the keys have been reviewed. */
  async afterReview(): Promise<void> {
    if (this.choose(['planted key']) === undefined) return
    const addKey = trust('addKey', encodeKeyArgs({ user: administrator, key: plantedKey }))
    this.send([encoded({ ...addKey, caller: 'owner' })])
    await new Promise<void>((resolve) => void this.scheduler.after(plantMs, resolve))
  }

  /** As a client, tries to get a frame that voters refuse into the batch of an honest member. */
  private sendBadFrames(): void {
    const { users, world } = this.known.parts
    users.logins.set(accomplice, { user: accomplice, signsWrongly: true })
    world
      .client(accomplice)
      .connect()
      .catch(() => undefined)
  }

  private send(commands: readonly Uint8Array[]): void {
    const { parts, random } = this.known
    const { adversary, liars } = parts.world
    const liar = adversary.members.get(random.pick(liars))
    if (liar === undefined || commands.length === 0) return
    const builder = new EntryBuilder()
    for (const command of commands) builder.add(command)
    const batch = batchOf(builder.finish(0, 0), parts.log.view, liar)
    for (const peer of liar.peers) liar.sendBatch(peer, batch)
  }
}
