/** Small services for the end-to-end tests of runners, and assertions about their output and processes. */
import { expect } from '../harness/index.ts'
import type { RunnerFixture } from './fixture.ts'

const manifest = { 'package.json': '{ "type": "module" }' }

/** Writes `PID 1`, `PID 2` ... without end, each fifth line to standard error. */
const counting = `let count = 0
setInterval(() => (++count % 5 === 0 ? console.error : console.log)(process.pid + ' ' + count), 10)`

const codes = {
  app: `import { createApp } from 'nitrostate/service'
${counting}
await createApp().handle({ hello: (name) => 'Hello ' + name }).run()
process.exit()`,
  port: `import { createServer } from 'node:http'
${counting}
createServer((_request, response) => response.end(JSON.stringify(process.env))).listen(process.env.PORT, process.env.HOST)`,
  // With a child, as scripts and task runners have.
  worker: `import { spawn } from 'node:child_process'
${counting}
spawn('sleep', ['3600'], { stdio: 'ignore' })`,
}

/** Deploys the program of a kind, or other code, as a service. Resolves when the command has finished. */
export function runProgram(
  fixture: RunnerFixture,
  name: string,
  kind: keyof typeof codes,
  { code = codes[kind], args = [] }: { readonly code?: string; readonly args?: readonly string[] } = {},
): Promise<string> {
  const folder = fixture.folder(`code/${name}`, { ...manifest, 'service.js': code })
  return fixture.ok(['run', folder, '--name', name, '--kind', kind, ...args])
}

/** Fails unless each process's lines count up from 1 without gaps or duplicates. Returns the number of lines. */
export function expectCounted(lines: readonly string[]): number {
  const counts = new Map<string, number[]>()
  for (const line of lines) {
    const [, pid, count] = /^(\d+) (\d+)$/.exec(line) ?? []
    expect(pid !== undefined, `a line is damaged: ${line}`)
    if (!counts.has(pid)) counts.set(pid, [])
    counts.get(pid)?.push(Number(count))
  }
  for (const [pid, all] of counts) {
    // The two streams are copied one after the other, so each may end at another count.
    const streams = [all.filter((count) => count % 5 !== 0), all.filter((count) => count % 5 === 0)] as const
    const wrong = [
      streams[0].find((count, at) => count !== at + 1 + Math.floor(at / 4)),
      streams[1].find((count, at) => count !== 5 * (at + 1)),
    ].find((count) => count !== undefined)
    expect(wrong === undefined, `process ${pid} has a gap or a double before its line ${wrong}`)
  }
  expect(lines.length > 0, 'there are no lines')
  return lines.length
}

/** Fails unless exactly the processes that runners report are running, apart from their children. */
export async function expectOnlyReported(fixture: RunnerFixture): Promise<void> {
  const reported = (await fixture.reports()).map(({ pid }) => pid).sort((a, b) => a - b)
  const running = fixture.processes()
  const groups = [...new Set(running.map(({ group }) => group))].sort((a, b) => a - b)
  const list = running.map(({ pid, group, name, command }) => `${pid} in ${group}: ${name}, ${command}`).join('\n')
  expect(String(groups) === String(reported), `reported are ${String(reported)}, but these run:\n${list}`)
}
