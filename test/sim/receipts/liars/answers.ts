/** What a Byzantine member does with a client's signed frame, in place of submitting it and passing on the answer. */
import { ByteReader, ByteWriter, NitroError, equalBytes, utf8 } from '../../../../base/index.ts'
import type { ErrorCode } from '../../../../base/index.ts'
import {
  decodeCommand,
  encodeAcquireArgs,
  encodeLeaseGrantArgs,
  encodeFrameCommand,
  encodePutArgs,
  errorResult,
  okStatus,
} from '../../../../execution/index.ts'
import { decodeAcquireArgs } from '../../../../execution/format/sync-codec.ts'
import type { SignedFrame } from '../../../../execution/index.ts'
import {
  MerkleTree,
  decodeReceiptedAnswer,
  headText,
  leafHash,
  writeReceiptedAnswer,
} from '../../../../src/proofs/index.ts'
import type { MemberSignature, Outcome, ReceiptedAnswer } from '../../../../src/proofs/index.ts'
import type { AnswerLie } from '../../../simulator/coverage-table/receipt-rows.ts'
import { signatureOf } from '../../../../src/testing/ports/keys.ts'
import { accomplice, frameOf, sha256 } from '../keys.ts'
import type { Histories, Signatories } from './histories.ts'
import type { Knowledge } from './knowledge.ts'

/** A frame that a Byzantine member has got from a client. */
export interface Request {
  readonly known: Knowledge
  readonly histories: Histories
  readonly frame: SignedFrame
  /** An epoch that the client must know. The members of earlier ones could rightly deceive a client that does not. */
  readonly knownEpoch: number
  /** Gives a frame to the member, and calls `then` with its true result. */
  readonly submit: (command: Uint8Array, then: (result: Uint8Array) => void) => void
  /** Sends the client a result for its frame. */
  readonly answer: (result: Uint8Array) => void
  readonly after: (delayMs: number, run: () => void) => void
}

const refusals: readonly ErrorCode[] = [
  'InvalidArgument',
  'PermissionDenied',
  'LeaseNotFound',
  'SessionEvicted',
  'Overloaded',
]

export const answerBehaviours: Readonly<Record<AnswerLie, (request: Request) => void>> = {
  'withheld frame': (request) => request.after(request.known.random.between(0, 6_000), () => execute(request)),
  'withheld answer': (request) => execute(request),
  'late answer': (request) =>
    execute(request, (result) => request.after(request.known.random.between(0, 2_000), () => request.answer(result))),
  'false refusal'(request) {
    execute(request)
    request.answer(errorResult(new NitroError(request.known.random.pick(refusals), '', { executed: 'no' })))
  },
  'altered answer': (request) =>
    execute(request, (result) => request.answer(result[0] === okStatus ? altered(request, result) : result)),
  'old answer'(request) {
    const { answer, frame, known } = request
    const same = known.answers.find((one) => equalBytes(one.frame.body, frame.body))
    // The answer to another frame drives the client away, so it is rare.
    const old = same ?? (known.random.chance(0.2) ? known.recent(known.answers) : undefined)
    if (old === undefined) execute(request, answer)
    else answer(resultOf(old.answer))
  },
  'answer of another user': ({ answer, frame, known, submit }) => {
    // With a session of that id, the accomplice would really run the commands.
    const isOpen = frame.commands.some((command) => decodeCommand(command).program === 'session')
    if (!isOpen) submit(frameOf(known.parts.users.clusterId, accomplice, frame.commands), answer)
  },
  'taken acquire id'(request) {
    const { answer, frame, known, submit } = request
    const acquire = frame.commands.map((one) => decodeCommand(one)).find(({ method }) => method === 'acquire')
    if (acquire === undefined) return execute(request, answer)
    const lease = 1_000_000 + known.random.u32()
    const wish = {
      ...decodeAcquireArgs(new ByteReader(acquire.args)),
      lease,
      name: utf8(accomplice),
      label: utf8(accomplice),
    }
    const grant = { program: 'lease', method: 'grant', args: encodeLeaseGrantArgs(lease, 1_000) }
    const commands = [grant, { ...acquire, args: encodeAcquireArgs({ ...wish, wait: false }) }]
    submit(known.accomplicesFrame(commands.map((one) => known.numbered(one))), () => execute(request, answer))
  },
  'too few signatures': (request) => forge(request, request.histories.liars()),
  'repeated signatures'(request) {
    const liars = request.histories.liars()
    forge(request, { ...liars, members: liars.members.flatMap((one) => [one, one]) })
  },
  'misnamed signatures': (request) => forge(request, request.histories.misnamed()),
  'borrowed signatures'(request) {
    const { known } = request
    const old = known.recent(known.answers.filter(({ answer }) => answer.head.leaves === request.frame.commands.length))
    const forged = unsigned(request, 0)
    request.answer(resultOf({ ...forged, head: { ...(old?.answer ?? forged).head, root: forged.head.root } }))
  },
  'former members': (request) => forge(request, request.histories.former(request.knownEpoch)),
  'false history': (request) => forge(request, request.histories.puppets()),
  'other cluster': (request) => forge(request, request.histories.strangers()),
}

/** Submits the client's frame, and learns from the answer. */
export function execute({ frame, known, submit }: Request, then?: (result: Uint8Array) => void): void {
  submit(encodeFrameCommand(frame.body, frame.signature), (result) => {
    if (result[0] === okStatus) known.seeAnswer(frame, decodeReceiptedAnswer(result.subarray(1)))
    then?.(result)
  })
}

/** Has the accomplice send two commands under one number, and reports if the second gets the receipt of the first. */
export function reuseNumber({ known, submit }: Request): void {
  const { world } = known.parts
  const first = known.numbered({ program: 'lease', method: 'keepAlive', args: Uint8Array.of(0) })
  const second = { ...first, program: 'kv', method: 'put', args: encodePutArgs(utf8('never'), utf8('written')) }
  submit(known.accomplicesFrame([first, second]), (result) => {
    const outcome = result[0] === okStatus ? decodeReceiptedAnswer(result.subarray(1)).outcomes.at(-1) : undefined
    const { history } = world.watched
    if (outcome?.result[0] === okStatus && history.get('never', history.revision) === undefined)
      world.violations.add('receipts are true', `${accomplice} has a receipt for a put that has not run`)
  })
}

/** The true head and proof, with the outcomes of other commands, or with refusals. */
function altered({ frame, known }: Request, result: Uint8Array): Uint8Array {
  const refusal: Outcome = { isStored: true, result: errorResult(new NitroError('PermissionDenied', '')) }
  const outcomes = frame.commands.map((command) => known.random.pick([known.plausible(command), refusal]))
  return resultOf({ ...decodeReceiptedAnswer(result.subarray(1)), outcomes })
}

/** Answers a frame that has not run. */
function forge(request: Request, { clusterId, epoch, members }: Signatories): void {
  const forged = unsigned(request, epoch)
  const text = headText(clusterId, forged.head)
  const signatures = members.map(({ id, keys }): MemberSignature => ({
    signer: id,
    signature: signatureOf(keys, text),
  }))
  request.answer(resultOf({ ...forged, head: { ...forged.head, signatures } }))
}

function unsigned({ frame, known }: Request, epoch: number): ReceiptedAnswer {
  const { index, machine } = known.parts.log
  const { logTime = 0, wallTime = 0 } = machine ?? {}
  const outcomes = frame.commands.map((command) => known.plausible(command))
  const leaves = frame.commands.map((command, at) => leafHash(sha256, frame, command, outcomes[at] as Outcome))
  const { root } = new MerkleTree(sha256, leaves)
  const head = { epoch, index, logTime, wallTime, leaves: leaves.length, root, signatures: [] }
  return { head, first: 0, outcomes, proof: [] }
}

function resultOf(answer: ReceiptedAnswer): Uint8Array {
  const writer = new ByteWriter(512)
  writer.u8(okStatus)
  writeReceiptedAnswer(writer, answer)
  return writer.take()
}
