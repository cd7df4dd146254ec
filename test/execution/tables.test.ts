import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { emptyBytes, programFlags } from '../../base/index.ts'
import { builtinCommand, builtins, calledName, checkCommand } from '../../execution/index.ts'
import type { Builtin } from '../../execution/index.ts'
import { tables } from '../../execution/dispatch/all.ts'
import { checkedBeforeProposal } from '../../execution/dispatch/permissions.ts'
import { activateCommand } from '../support/activation.ts'
import { AuthHarness, command } from './auth/harness.ts'

const programs = Object.keys(tables) as Builtin[]
const commands = programs.flatMap((program) =>
  Object.entries(tables[program].commands).map(([method, row]) => ({ program, method, row })),
)
const queries = programs.flatMap((program) =>
  Object.entries(tables[program].queries).map(([method, row]) => ({ program, method, row })),
)

function machineWithUsers() {
  const harness = new AuthHarness()
  harness.run(activateCommand(harness.machine.activation.offer))
  harness.enable()
  return harness
}

test('the numbers of a program run from 1 without a gap, as the decoder of commands assumes', () => {
  for (const program of programs) {
    const numbers = Object.values(tables[program].commands).map((row) => row.number)
    expect(numbers).toEqual(numbers.map((_, index) => index + 1))
    for (const method of [0, numbers.length + 1]) {
      expect(() => builtinCommand({ program: builtins[program], method })).toThrow(`method ${method}`)
    }
  }
})

test('no command is allowed before the flag of its program', () => {
  expect(commands.filter(({ program, row }) => row.flag < programFlags[program])).toEqual([])
})

test('the machine refuses every method whose flag is off', () => {
  const harness = new AuthHarness()
  const isOff = ({ row }: { row: { flag: number } }) => row.flag > 1
  const codes = [
    ...commands
      .filter(isOff)
      .map(({ program, method }) => harness.for('owner', calledName(program), method, emptyBytes)),
    ...queries
      .filter(isOff)
      .map(({ program, method }) => harness.ask('owner', calledName(program), method, emptyBytes)),
  ]
  expect(new Set(codes)).toEqual(new Set(['UnknownProgram']))
})

test.each(['missing', 'toString', '__proto__', ''])('no program answers the query "%s", which has no row', (method) => {
  const harness = machineWithUsers()
  for (const program of programs) {
    for (const caller of ['', 'root', 'owner']) {
      expect(harness.ask(caller, calledName(program), method, emptyBytes)).toBe('UnknownMethod')
    }
  }
})

test('a command that the machine does not check is checked before it is proposed', () => {
  const takenFromClients = commands.filter(({ program, method, row }) => {
    if (row.permission !== checkedBeforeProposal || row.proposalPermission !== undefined) return false
    try {
      checkCommand(command(undefined, calledName(program), method, emptyBytes))
      return true
    } catch {
      return false
    }
  })
  // Voters take `foldPart` from a member, and `Intake.admit` refuses it from a client. The others carry the signature of
  // a member, which the hooks of the draws program verify.
  expect(takenFromClients.map(({ program, method }) => `${program}.${method}`)).toEqual([
    'documents.foldPart',
    ...['want', 'begin', 'speak', 'close', 'settle'].map((method) => `draws.${method}`),
  ])
})

test('with authentication, an anonymous caller can neither read nor change anything', async () => {
  const harness = machineWithUsers()
  const checked = commands.filter(({ row }) => row.permission !== checkedBeforeProposal)
  await fc.assert(
    fc.property(fc.uint8Array({ max: 2, maxLength: 20, size: 'max' }), (args) => {
      // These bytes are the empty transaction. It names no key, so it needs no permission.
      fc.pre(args.join() !== '0,0,0')
      expect([
        ...checked.filter(({ program, method }) => harness.for('', calledName(program), method, args) === 'ok'),
        ...queries.filter(({ program, method }) => harness.ask('', calledName(program), method, args) === 'ok'),
      ]).toEqual([])
    }),
    { seed: 1, numRuns: 200 },
  )
})
