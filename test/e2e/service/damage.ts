/** Fuzzes the wire protocol between apps with a million corrupted frames. */
import { fork } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { memory } from '../../../bench/budgets/limits.ts'
import { testSeed } from '../../support/seed.ts'
import { atExit, expect, recordFigure } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'

const program = fileURLToPath(new URL('../../service/wire/damage.ts', import.meta.url))
const frames = 1_000_000

export async function damage(report: Report): Promise<void> {
  report.section('damaged frames')
  await report.check(`${frames} of them crash nothing (seed ${testSeed})`, async () => {
    const child = fork(program, [String(frames), String(testSeed)], { silent: true })
    const forget = atExit(() => void child.kill('SIGKILL'))
    let out = ''
    child.stdout?.setEncoding('utf8').on('data', (text: string) => (out += text))
    child.stderr?.setEncoding('utf8').on('data', (text: string) => (out += text))
    const code = await new Promise((resolve) => child.once('close', resolve))
    forget()
    expect(code === 0, () => `it ended with ${String(code)}:\n${out.slice(-4_000)}`)
    const grownMb = Number(/memory grew by (-?\d+) MB/.exec(out)?.[1])
    return `memory grew by ${recordFigure(memory.damagedFrames, grownMb)}`
  })
}
