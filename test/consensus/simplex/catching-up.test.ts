/** A member knows that a later block is final, and is told of earlier ones alone. */
import { expect, test } from 'vitest'
import { Simplex } from '../../../consensus/simplex/index.ts'
import type { Block, Certificate, Message } from '../../../consensus/simplex/index.ts'

/** The hash of a block is its view. */
const blockOf = (view: number, change?: Uint8Array): Block => {
  const place = { epoch: 0, view, parentView: view - 1, parentHash: `${view - 1}`, index: view }
  return { ...place, logTime: 0, wallTime: 0, batches: [], change }
}

function finalAt(view: number): Certificate {
  const subject = { kind: 'finalize', epoch: 0, view, hash: `${view}` } as const
  const rest = { clock: 0, wall: 0, signature: new Uint8Array(64) }
  return { ...subject, votes: [2, 3, 4].map((signer) => ({ ...subject, ...rest, signer })) }
}

/** It has the block of view 1, and knows that the one of view 9 is final. */
function behind() {
  const base = { epoch: 0, view: 1, hash: '1', nextIndex: 2, logTime: 0, wallTime: 0, certificate: undefined }
  const ports = { hashOf: ({ view }: Block) => `${view}`, verify: () => true }
  const content = { ordered: () => undefined }
  const core = new Simplex({ self: 1, members: [1, 2, 3, 4], base, delayMs: 50, ports, content } as never, [], 0)
  const hears = (message: Message) => {
    core.step(2, message, 0)
    const { final, messages } = core.take()
    const wanted = messages.flatMap((one) => (one.message.type === 'want' ? [one.message.index] : []))
    return { final: final.map(({ block }) => block.view), wanted }
  }
  expect(hears({ type: 'certificate', certificate: finalAt(9) })).toEqual({ final: [], wanted: [2] })
  return { core, hears }
}

test('what did not fit into one answer is asked for from where that ended', () => {
  const chain: Message = { type: 'chain', blocks: [blockOf(2), blockOf(3)], certificate: finalAt(3) }
  const { hears } = behind()
  expect(hears(chain)).toEqual({ final: [2, 3], wanted: [4] })
  expect(hears(chain)).toEqual({ final: [], wanted: [] })
})

test('the end of an epoch is enough, as nobody keeps the empty blocks behind it', () => {
  const { core, hears } = behind()
  hears({ type: 'chain', blocks: [blockOf(2), blockOf(3, Uint8Array.of(1))], certificate: finalAt(3) })
  expect(core.end).toMatchObject({ hash: '3', certificate: { view: 3 } })
})
