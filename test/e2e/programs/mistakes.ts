/** The mistakes that the rules of determinism name, each as the body of a method, and how each must end. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { root, writeCounterProgram } from '../harness/index.ts'

/** `refusal`: the call fails and changes nothing. `equal`: it succeeds alike everywhere. `alarm`: the members differ, and say so. */
export type Ending = 'refusal' | 'equal' | 'alarm'

/** The method stores and returns the value of the body. It has `tx` and `args`. */
export const mistakes: Readonly<Record<string, readonly [Ending, body: string]>> = {
  date: ['equal', 'return [Date.now(), new Date().toISOString()]'],
  performance: ['equal', 'return [performance.now(), String(hrtime.bigint())]'],
  temporal: ['equal', 'return globalThis.Temporal?.Now.instant().toString() ?? null'],
  random: ['refusal', 'return Math.random()'],
  crypto: ['refusal', 'return crypto.randomUUID()'],
  namedImport: ['refusal', 'return randomUUID()'],
  savedFunction: ['alarm', 'return savedRandom()'],
  interval: ['refusal', 'setInterval(() => {}, 1); return 1'],
  timer: ['equal', `setTimeout(() => tx.put('mistake/late', member), 0); return 1`],
  network: ['refusal', `fetch('data:,').then(() => tx.put('mistake/late', member)); return 1`],
  file: ['alarm', `return readFileSync(process.env.OWN_FILE, 'utf8')`],
  fileCallback: ['equal', `readFile(process.env.OWN_FILE, (_, bytes) => tx.put('mistake/late', bytes)); return 1`],
  environment: ['alarm', 'return member'],
  environmentOfOne: ['alarm', `return member === 'n3'`],
  promise: ['refusal', 'return Promise.resolve(1)'],
  asyncThrow: ['equal', `[1, 2].forEach(async () => { throw new Error('late') }); return 1`],
  asyncWrite: ['equal', `[1, 2].forEach(async () => { await null; tx.put('mistake/late', member) }); return 1`],
  memory: ['alarm', 'return ++calls'],
  localeCompare: ['alarm', `return ['z', 'ä', 'ch', 'd'].sort((a, b) => a.localeCompare(b))`],
  intl: ['alarm', 'return [new Intl.DateTimeFormat().format(1e9), (1234.5).toLocaleString()]'],
  timeZone: ['alarm', 'return new Date(tx.wallTime).getHours()'],
  sine: ['equal', 'return Math.sin(1e22)'],
  comparator: ['equal', 'return [3, 1, 2].sort((a, b) => a > b)'],
  fieldOrder: ['equal', 'return Object.keys(args)'],
  bytesToString: ['equal', `return [args.bytes.toString(), tx.get('mistake/stored').toString()]`],
  bytesInPlace: ['equal', `return [args.bytes[0]++, tx.get('mistake/stored')[0]++]`],
  logging: ['equal', `if (member === 'n2') console.error('a line'); log.debug(args, 'a line'); return tx.random()`],
  recursion: ['refusal', 'const down = () => 1 + down(); return down()'],
  endlessLoop: ['refusal', 'for (;;);'],
}

/** The members differ in all that a method must not depend on. */
export function environmentOf(member: string, directory: string): Record<string, string> {
  const [TZ, LC_ALL] = { n1: ['UTC', 'en_US'], n2: ['Asia/Tokyo', 'sv_SE'] }[member] ?? ['America/Lima', 'cs_CZ']
  const ownFile = join(directory, `${member}.txt`)
  writeFileSync(ownFile, member)
  return { MEMBER: member, OWN_FILE: ownFile, TZ: TZ!, LC_ALL: LC_ALL! }
}

/** Writes the module for `--programs`, which also has the counter of the background load. */
export function writePrograms(directory: string): string {
  const counter = writeCounterProgram(join(directory, 'counter.mjs'))
  const methods = Object.entries(mistakes).map(
    ([name, [, body]]) => `${name}: (tx, args) => store(tx, '${name}', () => { ${body} }),`,
  )
  const path = join(directory, 'programs.mjs')
  writeFileSync(
    path,
    `import { randomUUID } from 'node:crypto'
import { readFile, readFileSync } from 'node:fs'
import { hrtime } from 'node:process'
import pino from ${JSON.stringify(pathToFileURL(join(root, 'node_modules/pino/pino.js')))}
import counter from ${JSON.stringify(pathToFileURL(counter))}

const member = process.env.MEMBER
const log = pino({ level: member === 'n1' ? 'debug' : 'info' })
const savedRandom = Math.random
let calls = 0

function store(tx, name, body) {
  const value = body()
  tx.put('mistake/' + name, JSON.stringify(value))
  return value
}

export default [...counter, { name: 'mistakes', version: 1, methods: {\n${methods.join('\n')}\n} }]
`,
  )
  return path
}
