/** How stream appends are batched into commands, against a cluster whose responses the test scripts. */
import { expect, test } from 'vitest'
import { NitroError, text, utf8 } from '../../../base/index.ts'
import { Appender } from '../../../src/messages/appender.ts'
import type { AppendRequest } from '../../../src/messages/appender.ts'
import { VirtualTime } from '../../net/schedulers.ts'

interface Command {
  readonly values: string
  readonly answer: (first: number) => void
  readonly refuse: (error: unknown) => void
}

function setUp(): {
  readonly commands: Command[]
  readonly appender: Appender
  readonly pass: (ms?: number) => Promise<void>
  readonly append: (value: string, wish?: Partial<AppendRequest>) => Promise<unknown>
} {
  const time = new VirtualTime()
  const commands: Command[] = []
  const appender = new Appender({
    clock: time,
    scheduler: time,
    metrics: undefined,
    limits: { appendsMax: 5, bytesMax: 8, commandBytes: 3 },
    send: (events) =>
      new Promise((resolve, refuse) => {
        const values = events.map(({ value }) => text(value as Uint8Array)).join(' ')
        commands.push({ values, refuse, answer: (first) => resolve(events.map((_, at) => first + at)) })
      }),
  })
  const usual = { key: undefined, timeoutMs: 1_000, signal: undefined, after: undefined }
  return {
    commands,
    appender,
    pass: (ms = 1) => time.until(new Promise<void>((resolve) => void time.after(ms, resolve))),
    append: (value, wish) =>
      appender
        .append({ ...usual, events: [{ value: utf8(value) }], bytes: value.length, ...wish })
        .catch((error: unknown) => error),
  }
}

const sent = (commands: readonly Command[]): string[] => commands.map(({ values }) => values)

test('two commands are under way, and what comes meanwhile goes together in the next', async () => {
  const { commands, append, pass } = setUp()
  const answers = []
  for (const value of 'abcd') {
    answers.push(append(value))
    await pass()
  }
  expect(sent(commands)).toEqual(['a', 'b'])
  commands[1]?.answer(1)
  await pass()
  expect(sent(commands)).toEqual(['a', 'b', 'c d'])
  commands[0]?.answer(2)
  commands[2]?.answer(3)
  expect(await Promise.all(answers)).toEqual([2, 1, 3, 4].map((sequence) => ({ sequence })))
})

test('a key waits for the command that has it, also beyond the deadline of that append; other keys go on', async () => {
  const { commands, append, pass } = setUp()
  const first = append('a', { key: 'k', timeoutMs: 10 })
  await pass()
  void append('b', { key: 'k' })
  void append('c', { key: 'other' })
  await pass(20)
  expect(await first).toMatchObject({ code: 'Timeout', executed: 'maybe' })
  commands[1]?.answer(1)
  await pass()
  expect(sent(commands)).toEqual(['a', 'c'])
  commands[0]?.refuse(new NitroError('SessionEvicted', ''))
  await pass()
  expect(sent(commands)).toEqual(['a', 'c', 'b'])
})

test('an append that is still being checked keeps its turn, and fails alone', async () => {
  const { commands, append, pass } = setUp()
  let refuse = (_: unknown): void => undefined
  const checked = append('a', { key: 'k', after: new Promise((_, reject) => (refuse = reject)) })
  void append('b', { key: 'k' })
  await pass()
  expect(commands).toEqual([])
  refuse('wrong')
  await pass()
  expect([await checked, sent(commands)]).toEqual(['wrong', ['b']])
})

test('an append that has given up before its command is never sent', async () => {
  const { commands, append, pass } = setUp()
  const stop = new AbortController()
  void append('a', { key: 'k' })
  await pass()
  const given = [append('b', { key: 'k', timeoutMs: 10 }), append('c', { key: 'k', signal: stop.signal })]
  stop.abort('no more')
  await pass(20)
  commands[0]?.answer(1)
  await pass()
  expect(await Promise.all(given)).toMatchObject([{ code: 'Timeout', executed: 'no' }, 'no more'])
  expect(sent(commands)).toEqual(['a'])
})

test('commands and what waits are bounded, and answers make room again', async () => {
  const { commands, append, pass } = setUp()
  for (const value of ['aa', 'bb', 'cccc']) void append(value)
  expect(await append('d')).toMatchObject({ code: 'Overloaded', executed: 'no' })
  await pass()
  for (const command of commands) command.answer(1)
  await pass()
  for (const value of 'efgh') void append(value)
  expect(await append('')).toMatchObject({ code: 'Overloaded' })
  await pass()
  expect(sent(commands)).toEqual(['aa', 'bb', 'cccc', 'e f g'])
})

test('at the end each append is told whether it may be in the log', async () => {
  const { appender, append, pass } = setUp()
  const first = append('a', { key: 'k' })
  await pass()
  const second = append('b', { key: 'k' })
  appender.close()
  const told = ['maybe', 'no', 'no'].map((executed) => ({ code: 'Closed', executed }))
  expect(await Promise.all([first, second, append('c')])).toMatchObject(told)
})
