/** Tests the etcd API with Debian's `python3-etcd3`, by running a Python program. */
import { spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { expect } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { hasPackages } from './packages.ts'

const python = '/usr/bin/python3'
const program = fileURLToPath(new URL('python_etcd3.py', import.meta.url))

export async function pythonEtcd3(report: Report, cluster: Cluster): Promise<void> {
  report.section('python3-etcd3')
  if (!(await hasPackages(report, { 'python3-etcd3': '/usr/lib/python3/dist-packages/etcd3' }))) return
  for (const endpoint of cluster.endpoints()) {
    await report.check(`everything it has, at ${endpoint}`, async () => {
      const { code, out, err } = await run(endpoint)
      expect(code === 0, `${out}${err}`)
      return `${out.trimEnd().split('\n').length} groups of calls`
    })
  }
}

interface Run {
  readonly code: number | null
  /** One line for each check that passed. */
  readonly out: string
  readonly err: string
}

function run(endpoint: string): Promise<Run> {
  return new Promise((resolve, reject) => {
    const child = spawn(python, [program, endpoint], { stdio: ['ignore', 'pipe', 'pipe'], timeout: 120_000 })
    let out = ''
    let err = ''
    child.stdout.setEncoding('utf8').on('data', (text: string) => (out += text))
    child.stderr.setEncoding('utf8').on('data', (text: string) => (err += text))
    child.once('error', reject)
    child.once('close', (code) => resolve({ code, out, err }))
  })
}
