/** Co-signed commands: collecting the signatures, the voters' verdict, and what the machine does with them. */
import { describe, expect, test } from 'vitest'
import { emptyBytes, fromHex, utf8 } from '../../base/index.ts'
import {
  checkCommand,
  encodeCosigned,
  encodeDocumentKey,
  encodeFoldArgs,
  membersVersionOf,
} from '../../execution/index.ts'
import { Cosigning } from '../../src/replica/cosigning/cosigning.ts'
import { decodeCosignFrame, encodeCosignFrame } from '../../src/replica/cosigning/frames.ts'
import { cosignedText } from '../../src/replica/cosigning/signatures.ts'
import { FoldJudge } from '../../src/replica/documents/fold-judge.ts'
import { documentsOf } from '../../src/replica/documents/machine-documents.ts'
import { encodeConfiguration, foundingConfiguration } from '../../src/replica/members/configuration.ts'
import { tableAfter } from '../../src/proofs/table-after.ts'
import { cosignedVerdict, isCosigned } from '../../src/replica/simplex/cosigned-verdict.ts'
import { nodeCrypto as crypto } from '../../src/disk/index.ts'
import { simulatedFolding } from '../../src/testing/ports/folding.ts'
import { simulatedKeys } from '../../src/testing/ports/keys.ts'
import { pause } from '../../src/waiting/index.ts'
import { DocumentHarness, Writer, hold, merge } from '../execution/documents-harness.ts'
import { call, numbered } from '../execution/harness.ts'
import { VirtualTime } from '../net/schedulers.ts'
import { activateCommand } from '../support/activation.ts'

const pairOf = (id: number) => simulatedKeys.pair(new Uint8Array(32).fill(id))
const memberOf = (id: number) => ({
  name: `n${id}`,
  incarnation: new Uint8Array(16).fill(id),
  address: `n${id}:1`,
  keys: pairOf(id).publicKeys,
})
const verify = (keys, text, signature) => simulatedKeys.verify(keys, text, signature)
const first = foundingConfiguration(new Uint8Array(32), [1, 2, 3, 4].map(memberOf))
const second = tableAfter(first, { leaving: ['n4'], joining: [memberOf(5)] })
const key = utf8('note')
const holding = { method: 'hold', membersVersion: 4, stateVersion: 1, args: encodeDocumentKey(key) }

function signaturesOf(signers: number[], command = holding, clusterId = first.clusterId) {
  return signers.map((signer) => ({ signer, signature: pairOf(signer).sign(cosignedText(crypto, clusterId, command)) }))
}

const cosigned = (command, signatures = []) => call('system', 'cosigned', encodeCosigned({ ...command, signatures }))

function verdictOn(command: Uint8Array, { tables = [first, second], isOn = true, isAlone = true } = {}) {
  const epochs = {
    newest: tables.length - 1,
    tableOf: (epoch) => tables[epoch],
    isSignedBy: (signer, epoch, text, signature) =>
      tables[epoch].members.some(({ id, keys }) => id === signer && verify(keys, text, signature)),
  }
  return cosignedVerdict({ crypto, epochs, isOn }, command, isAlone)
}

function configure({ machine }: DocumentHarness, table): void {
  machine.applyConfiguration(machine.appliedIndex + 1, machine.appliedTerm, encodeConfiguration(table))
}

/** A state with the document `note`, made at revision 1. */
function stateWithNote(): DocumentHarness {
  const box = new DocumentHarness({ flags: [1, 2, 3, 4, 12, 23] })
  configure(box, first)
  box.run(activateCommand({ programs: [], flags: [12] }))
  box.merge('note', new Writer(2).type('text'))
  return box
}

describe('a voter', () => {
  const valid = cosigned(holding, signaturesOf([1, 4]))
  const later = { ...holding, membersVersion: membersVersionOf(second) }

  test('accepts f + 1 signatures, also of an epoch that is over', () => {
    expect([verdictOn(valid), verdictOn(cosigned(later, signaturesOf([5, 1], later)))]).toEqual(['yes', 'yes'])
  })

  test('waits if it does not know the members or the flag yet', () => {
    expect(verdictOn(cosigned(later, signaturesOf([5, 1], later)), { tables: [first] })).toBe('wait')
    expect(verdictOn(valid, { isOn: false })).toBe('wait')
  })

  test.each(
    Object.entries({
      'one signature': cosigned(holding, signaturesOf([1])),
      'one signer twice': cosigned(holding, signaturesOf([1, 1])),
      'a former member': cosigned(later, signaturesOf([1, 4], later)),
      'another epoch': cosigned(later, signaturesOf([1, 2])),
      'another cluster': cosigned(holding, signaturesOf([1, 2], holding, new Uint8Array(32).fill(1))),
      'another method': cosigned({ ...holding, method: 'fold' }, signaturesOf([1, 2])),
      'other arguments': cosigned({ ...holding, args: encodeDocumentKey(utf8('other')) }, signaturesOf([1, 2])),
      'another state': cosigned({ ...holding, stateVersion: 2 }, signaturesOf([1, 2])),
      'a missing byte': valid.subarray(0, -1),
    }),
  )('refuses a command with %s', (_what, command) => {
    expect(verdictOn(command)).toBe('never')
  })

  test('refuses it beside other commands, in a session, and from a client', () => {
    const inSession = call('system', 'cosigned', valid.subarray(3), numbered(1, 1))
    expect(verdictOn(valid, { isAlone: false })).toBe('never')
    expect([valid, inSession].map(isCosigned)).toEqual([true, false])
    for (const command of [valid, inSession]) expect(() => checkCommand(command)).toThrow('system program')
  })
})

describe('the machine', () => {
  test('refuses a command that was signed before a change of members', () => {
    const box = stateWithNote()
    configure(box, second)
    expect(box.try(cosigned(holding))).toBe('Conflict members')
  })

  test('does not let the end of one hold be replayed to end the next', () => {
    const box = stateWithNote()
    const args = encodeFoldArgs({ key, created: 1, upTo: 0, document: emptyBytes })
    const release = cosigned({ ...holding, method: 'fold', stateVersion: 2, args })
    const answers = [cosigned(holding), release, hold('note'), release].map((command) => box.try(command))
    expect(answers).toEqual(['ok', 'ok', 'ok', 'Conflict state'])
  })

  test('refuses an update in which one event inserts into two sequences, but only on BFT', () => {
    const updates = [
      '01000106010100040001000d000000080100000100040002',
      '010001060601000201030006017400000c017400000d00020317021f10000901040e0000026b65001701040a010001000803313a300509400000000000000000',
    ]
    const answersOf = (box) => updates.map((update) => box.try(merge('forged', fromHex(update)), 2_000))
    expect(answersOf(stateWithNote())).toEqual(['ok', 'NotCanonical'])
    expect(answersOf(new DocumentHarness())).toEqual(['ok', 'ok'])
  })
})

describe('an asker', () => {
  /** Member 1, whose frames to the others are recorded. */
  function member() {
    const time = new VirtualTime()
    const box = stateWithNote()
    const [sent, submitted] = [[], []]
    const cosigning = new Cosigning({
      memberStatus: { selfId: 1, halted: false, machine: box.machine, configuration: first },
      ports: { clock: time, scheduler: time, crypto, random: { u32: () => 7 } },
      peers: {
        nameOf: (id) => `n${id}`,
        send: (to, _channel, _kind, bytes) => sent.push({ to, ...decodeCosignFrame(bytes) }) > 0,
      },
      sign: (text) => pairOf(1).sign(text),
      verify,
      refusal: () => undefined,
      submit(command, owner) {
        submitted.push(command)
        owner.completed(0, box.run(command))
      },
    })
    const hear = (from: number, frame) => cosigning.message(from, encodeCosignFrame({ id: 7, ...frame }))
    return { time, box, sent, submitted, cosigning, hear }
  }

  test('is not held up by a wrong, repeated or withdrawn signature', async () => {
    const { cosigning, hear, submitted } = member()
    const done = cosigning.run('hold', holding.args, 1_000)
    const [right] = signaturesOf([3])
    for (const from of [2, 2, 3, 3]) hear(from, right)
    hear(3, { signature: new Uint8Array(64) })
    await done
    expect(submitted.map((command) => verdictOn(command))).toEqual(['yes'])
  })

  test('learns why too few have signed, without waiting long for a silent member', async () => {
    const { cosigning, hear, submitted, time } = member()
    const outcome = cosigning.run('hold', holding.args, 60_000).catch(String)
    hear(2, { refusal: 'no' })
    cosigning.linkChanged(3, false)
    await time.pass(3_000)
    expect(await outcome).toContain('n2: no; n3: its link was lost; n4: no answer')
    expect(submitted).toEqual([])
  })

  test('gets its turn at a signer that others flood, or keep waiting for an index', async () => {
    const { cosigning, hear, sent, time } = member()
    cosigning.serve('hold', () => pause(time, 100).then(() => undefined))
    hear(3, { appliedIndex: 2 ** 40, command: holding })
    for (let left = 100; left > 0; left--) hear(4, { appliedIndex: 1, command: holding })
    hear(2, { appliedIndex: 1, command: holding })
    await time.pass(1_000)
    expect(sent.filter(({ signature }) => signature).map(({ to }) => to)).toEqual([4, 4, 2, 4, 4])
  })

  test('gets no signature if the state changes during the check', async () => {
    const { box, cosigning, hear, sent, time } = member()
    cosigning.serve('hold', () => Promise.resolve(void box.fold('note')))
    hear(2, { appliedIndex: 1, command: holding })
    await time.pass(1)
    expect(sent).toMatchObject([{ refusal: 'the state has changed' }])
  })
})

describe('a signer of folds', () => {
  function signer() {
    const time = new VirtualTime()
    const box = stateWithNote()
    const folding = simulatedFolding(time, undefined, () => undefined)
    const judge = new FoldJudge({
      scheduler: time,
      folding,
      documents: () => documentsOf(box.machine),
      differs: () => undefined,
    })
    const settled = (answer) => time.pass(100).then(() => answer)
    const doc = box.open('note')
    const whole = doc.encode()
    doc.settle(doc.version())
    return {
      box,
      folding,
      whole,
      withoutHistory: doc.encode(),
      onFold: (upTo, document) => settled(judge.checkFold(encodeFoldArgs({ key, created: 1, upTo, document }), 4)),
      onHold: () => settled(judge.checkHold(holding.args)),
    }
  }

  test('with flag 23, takes a fold with the date of today or yesterday', async () => {
    const { box, folding, onFold } = signer()
    box.try(activateCommand({ programs: [], flags: [23] }), 100 * 86_400_000)
    folding.fold = async ({ retention }) => ({ document: Uint8Array.of(retention.day), historyBytes: 0 })
    folding.compare = async () => undefined
    const signed = []
    for (const day of [98, 99, 100, 101]) if ((await onFold(1, Uint8Array.of(day))) === undefined) signed.push(day)
    expect(signed).toEqual([99, 100])
  })

  test('lets history go only under a hold, and then insists on it', async () => {
    const { box, onFold, whole, withoutHistory } = signer()
    expect([await onFold(1, whole), await onFold(1, withoutHistory)]).toEqual([
      undefined,
      'its own fold has other bytes',
    ])
    box.run(hold('note'))
    expect([await onFold(2, whole), await onFold(2, withoutHistory)]).toEqual([
      'its own fold has other bytes',
      undefined,
    ])
    expect(await onFold(1, withoutHistory)).toContain('ends before')
  })

  test('refuses a fold that would swallow future updates', async () => {
    const { onFold, whole } = signer()
    expect(await onFold(2, whole)).toContain('no revision 2')
  })

  test('signs a hold of a small document, and its end without a base, only if its own fold fails', async () => {
    const { box, folding, onFold, onHold } = signer()
    expect(await onHold()).toContain('can keep its history')
    box.run(hold('note'))
    expect(await onFold(0, emptyBytes)).toContain('must end with a new base')
    folding.compare = () => Promise.resolve('another value')
    expect([await onHold(), await onFold(0, emptyBytes)]).toEqual([undefined, undefined])
  })
})
