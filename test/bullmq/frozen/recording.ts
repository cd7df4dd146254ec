/** The recording of version 1 of the program: calls with their results, the hash of the state after each, and a digest of the code. */
import { createHash } from 'node:crypto'
import { readFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { transformSync } from 'esbuild'
import { decodeValue, encodeValue } from '../../../base/index.ts'
import { bullmqProgramName, decodeResult, flagsUpTo, includedVersion } from '../../../execution/index.ts'
import { bullmqProgram } from '../../../src/bullmq/program/index.ts'
import { MachineHarness, call } from '../../execution/harness.ts'
import { activateAll } from '../../support/activation.ts'

export interface Call {
  readonly method: string
  readonly logTime: number
  readonly args: string
}

export interface Step extends Call {
  readonly result: unknown
  readonly stateHash: string
}

export const recordingPath = join(import.meta.dirname, 'version-1.jsonl')
export const codeFolder = join(import.meta.dirname, '../../../src/bullmq/program')
export const { flag } = includedVersion(bullmqProgramName)

/** The first line has the digest of the code, and each other line one step. */
export function readRecording(): { code: string; steps: Step[] } {
  const lines = readFileSync(recordingPath, 'utf8').trimEnd().split('\n')
  const [{ code }, ...steps] = lines.map((line) => JSON.parse(line))
  return { code, steps }
}

/** Comments, types and layout do not count. */
export function digestOfCode(): string {
  const digest = createHash('sha256')
  for (const name of readdirSync(codeFolder).toSorted()) {
    if (!name.endsWith('.ts')) continue
    const source = readFileSync(join(codeFolder, name), 'utf8')
    digest.update(transformSync(source, { loader: 'ts', minifyWhitespace: true }).code)
  }
  return digest.digest('hex')
}

/** Applies the calls to a new machine that has the flags of the program's release. */
export function replay(calls: readonly Call[], options = {}): Step[] {
  const harness = new MachineHarness({ includedPrograms: [bullmqProgram], flags: flagsUpTo(flag), ...options })
  activateAll(harness.machine)
  return calls.map(({ method, logTime, args }) => {
    const [bytes] = harness.apply([call(bullmqProgramName, method, encodeValue(args))], logTime)
    const outcome = decodeResult(bytes)
    const result = outcome.ok ? decodeValue(outcome.payload) : { code: outcome.error.code, ...outcome.error.details }
    return { method, logTime, args, result, stateHash: harness.hash() }
  })
}
