/** The text of a proposal survives mail and editors, and says all that is signed. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { ByteWriter, isNitroError } from '../../base/index.ts'
import { encodeCommand } from '../../execution/index.ts'
import { armor, unarmor } from '../../src/cli/proposals/armor.ts'
import { encodeProposal, propose } from '../../src/cli/proposals/proposal.ts'
import type { Request } from '../../src/cli/proposals/proposal.ts'
import { changeText, decodeChange, withSignatures } from '../../src/proofs/signed-change.ts'
import { seededRandom } from '../net/schedulers.ts'
import { member, signed, withOperators } from '../proofs/history.ts'
import { runInHarness, type Outcome } from './harness.ts'

const directory = await mkdtemp(join(tmpdir(), 'nitrostate-'))
afterAll(() => rm(directory, { recursive: true }))

const history = withOperators(4)
const textOf = (request: Request): string => armor(encodeProposal(propose(history, request)))
const text = textOf({ joining: [member(5)] })

async function show(content: string | Uint8Array): Promise<Outcome> {
  await writeFile(join(directory, 'p'), content)
  return runInHarness(['trust', 'proposal', 'show', join(directory, 'p')])
}

test.each<[string, string | Uint8Array]>([
  ['line ends of Windows', text.replaceAll('\n', '\r\n')],
  ['UTF-16', Buffer.from(`\uFEFF${text}`, 'utf16le')],
  ['a reply to a reply', `Fine.\n\n${text.replaceAll(/^/gm, '> > ')}\n-- \nAda`],
  ['one line', text.replaceAll('\n', ' ')],
  ['soft line breaks', text.replaceAll(/^([^-\n]{40})/gm, '$1=\n')],
  ['typographic dashes and spaces', text.replaceAll('--', '—').replaceAll(' ', '\u00A0').replaceAll('\n', '\u200B\n')],
  ['an earlier copy below it', `${text}\nBob wrote:\n${text}`],
])('a proposal is read with %s', async (_name, content) => {
  const { out } = await show(text)
  expect(out).toContain('Add the member n5: the node at n5:1')
  expect(await show(content)).toMatchObject({ code: 0, out })
})

test('damage is named', async () => {
  expect((await show(text.slice(0, 400))).err).toContain('it is cut off')
  expect((await show(text.split('\n').toSpliced(3, 1).join('\n'))).err).toContain('checksum is wrong')
  expect((await show(text + textOf({ fuel: 0 }))).err).toContain('holds different proposals')
})

test('a change that was exchanged under the signatures is not shown as signed', async () => {
  const { signatures } = decodeChange(signed(history, { fuel: null }, [0, 1]))
  const change = decodeChange(withSignatures(changeText({ ...propose(history, {}).change, fuel: 0 }), signatures))
  expect(await show(armor(encodeProposal({ history, change })))).toMatchObject({
    out: '',
    err: expect.stringContaining('does not match this change'),
  })
})

test("a proposal's author can neither hide an order nor write lines of the description", async () => {
  const writer = new ByteWriter()
  encodeCommand(writer, { program: 'auth', method: 'disable', args: new Uint8Array(0) })
  expect(await show(textOf({ fuel: 0, orders: [writer.take()] }))).toMatchObject({
    out: '',
    err: expect.stringContaining('cannot explain'),
  })
  const { out } = await show(textOf({ moving: [{ name: 'n1', address: 'x:1.\n\u001B[2ANothing else' }] }))
  expect(out).toContain(String.raw`Move the member n1 to "x:1.\n\u001b[2ANothing else".`)
})

test.each([1, 2, 3])('a changed text gives the same bytes or a clear error (seed %i)', (seed) => {
  const random = seededRandom(seed)
  const below = (bound: number): number => random.u32() % bound
  const read = (given: string, bytes: Uint8Array): readonly Uint8Array[] => {
    try {
      return unarmor(given)
    } catch (error) {
      if (isNitroError(error, 'InvalidArgument')) return [bytes]
      throw error
    }
  }
  for (let round = 0; round < 200; round++) {
    const bytes = Uint8Array.from({ length: below(200) }, () => below(256))
    const whole = armor(bytes)
    expect(unarmor(whole)).toEqual([bytes])
    const at = below(whole.length)
    expect(read(whole.slice(0, at) + String.fromCharCode(below(200)) + whole.slice(at + below(3)), bytes)).toEqual([
      bytes,
    ])
  }
})
