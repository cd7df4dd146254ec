/** Runs the programs of etcd and Kubernetes. */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync, readFileSync } from 'node:fs'
import { promisify } from 'node:util'
import { hasProgram } from '../deploy/processes.ts'
import { Ctl } from '../etcd/ctl.ts'
import { atExit, freePorts, until } from '../harness/index.ts'

/** Ends the script with a line that the suites count as "left out" if a program is missing. */
export function needPrograms(...names: string[]) {
  const missing = names.filter((name) => !hasProgram(name))
  if (missing.length === 0) return
  const sources =
    'Debian 13 has etcd-server, etcd-client and promtool; conda-forge has kubernetes-server, kubernetes-client, kubernetes-helm and rclone'
  process.stdout.write(`left out: PATH lacks ${missing.join(', ')}. ${sources}\n`)
  process.exit(0)
}

export const flags = (values: object) => Object.entries(values).map(([name, value]) => `--${name}=${value}`)

export const run = (program: string, ...args: string[]) => promisify(execFile)(program, args)

export function background(program: string, args: string[], logPath: string) {
  const log = openSync(logPath, 'a')
  const child = spawn(program, args, { stdio: ['ignore', log, log] })
  closeSync(log)
  const kill = atExit(() => child.kill('SIGKILL'))
  const ended = once(child, 'exit')
  return {
    isRunning: () => child.exitCode === null && child.signalCode === null,
    tail: () => readFileSync(logPath, 'utf8').slice(-2000),
    signal: (name: NodeJS.Signals) => void child.kill(name),
    async kill() {
      kill()
      await ended
    },
  }
}

interface EtcdOptions {
  program?: string
  serverFlags?: string[]
  clientFlags?: string[]
}

/** Starts one member of etcd. `bump` makes it anew at a higher revision, as the manual says. */
export async function startEtcd(
  dataDir: string,
  url: string,
  { program = 'etcd', serverFlags = [], clientFlags = [] }: EtcdOptions,
) {
  const peer = `http://127.0.0.1:${(await freePorts(1))[0]}`
  const member = flags({ name: 'e', 'initial-advertise-peer-urls': peer, 'initial-cluster': `e=${peer}` })
  const urls = flags({ 'listen-client-urls': url, 'advertise-client-urls': url, 'listen-peer-urls': peer })
  const ctl = new Ctl([url], clientFlags)
  const start = async (directory: string) => {
    const started = background(
      program,
      [`--data-dir=${directory}`, ...member, ...urls, ...serverFlags],
      `${dataDir}.log`,
    )
    await until('etcd answers', () => ctl.ok('get nothing'), { why: started.tail })
    return started
  }
  let server = await start(dataDir)
  return {
    ctl,
    kill: () => server.kill(),
    async bump(by: string) {
      await ctl.ok(['snapshot', 'save', `${dataDir}.db`])
      await server.kill()
      const bumped = flags({ 'data-dir': `${dataDir}-bumped`, 'bump-revision': by, 'mark-compacted': true })
      await run('etcdutl', 'snapshot', 'restore', `${dataDir}.db`, ...member, ...bumped)
      server = await start(`${dataDir}-bumped`)
    },
  }
}

/** All keys and the revision. Lease ids are texts, because numbers would be rounded. */
export async function dump(ctl: Ctl) {
  const text = await ctl.ok(['get', '--from-key', '', '-w', 'json'])
  const { header, kvs = [] } = JSON.parse(text.replaceAll(/"lease":(-?\d+)/g, '"lease":"$1"'))
  return { revision: header.revision, kvs }
}
