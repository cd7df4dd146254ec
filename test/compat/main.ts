/**
 * Checks that this build reads the data of every release, and that the programs, clients and members of the previous release work with it,
 * apart from the intended breaks in `breaks.ts`.
 *
 *   npm run compat -- [PART...] [--release VERSION] [--short] [--jobs N]
 *
 * The packed releases are in the folder NITROSTATE_RELEASES. Name parts to run only those; an unknown name prints the known ones.
 * The packages are installed with npm, as a user would install them.
 *
 *   --release VERSION  check against this release alone; `newest` is the previous release
 *   --short            run only the parts that are checked for every change, and those that are named
 *   --jobs N           how many parts run at the same time (default 3)
 */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { scriptArgs } from '../../bench/harness/usage.ts'
import { expect, main } from '../e2e/harness/index.ts'
import type { Report } from '../e2e/harness/index.ts'
import { install, isPrevious, isSince, packedReleases } from './builds.ts'
import type { Builds } from './builds.ts'
import { commands } from './commands.ts'
import { docExamples } from './doc-examples.ts'
import { embedding } from './embedding.ts'
import { amongOldMembers } from './engine/among-old-members.ts'
import { archives } from './engine/archives.ts'
import { bftServers } from './engine/bft-servers.ts'
import { bft } from './engine/bft.ts'
import { browser } from './engine/browser.ts'
import { channels } from './engine/channels.ts'
import { devices } from './engine/devices.ts'
import { documentValues } from './engine/document-values.ts'
import { editors } from './engine/editors.ts'
import { expiry } from './engine/expiry.ts'
import { heldBack } from './engine/held-back.ts'
import { logins } from './engine/logins.ts'
import { queuesAndStores } from './engine/queues-and-stores.ts'
import { prioritiesAndErasure } from './engine/priorities-and-erasure.ts'
import { quorum } from './engine/quorum.ts'
import { raft } from './engine/raft.ts'
import { clones } from './engine/clones.ts'
import { replicas } from './engine/replicas.ts'
import { signed } from './engine/signed.ts'
import { state } from './engine/state.ts'
import { tails } from './engine/tails.ts'
import { exchange } from './exchange.ts'
import { previousRelease } from './flags.ts'
import { brokenLibrary, library } from './library.ts'
import { life } from './life.ts'
import { appState, postgresRecords } from './platform/app-state.ts'
import { calls } from './platform/calls.ts'
import { runner } from './platform/runner.ts'
import { trust } from './platform/trust.ts'
import { programs } from './programs.ts'
import { refusals } from './refusals.ts'
import { rollback } from './rollback.ts'
import { routes } from './routes.ts'
import { servers } from './servers.ts'
import { shop } from './shop.ts'
import { stored } from './stored.ts'

interface Part {
  /** `directory` is empty and belongs to this run alone. Other parts use the same `builds` at the same time. */
  readonly run: (report: Report, builds: Builds, directory: string) => Promise<void>
  /** For a check of stored data, the first release that has such data. Any other part runs against the previous release alone. */
  readonly since?: string
  /** Whether `--short` runs it. */
  readonly isShort?: boolean
}

/** Parts start in this order, so the longest comes first. */
const parts: Readonly<Record<string, Part>> = {
  servers: { run: servers },
  'doc-examples': { run: docExamples },
  'rollback-large': { run: (...args) => rollback(...args, { users: 100_000 }) },
  'rollback-flags-off': { run: (...args) => rollback(...args, { hasFlagsOff: true }) },
  rollback: { run: rollback, isShort: true },
  shop: { run: shop },
  life: { run: life },
  library: { run: library, isShort: true },
  'broken-library': { run: brokenLibrary },
  commands: { run: commands },
  routes: { run: routes },
  programs: { run: programs },
  stored: { run: stored, since: '0.1.0', isShort: true },
  quorum: { run: quorum, since: '0.1.0' },
  tails: { run: tails, since: '0.1.0' },
  'among-old-members': { run: amongOldMembers, since: '0.1.0' },
  'held-back': { run: heldBack },
  exchange: { run: exchange },
  refusals: { run: refusals, since: '0.1.0' },
  logins: { run: logins },
  'priorities-and-erasure': { run: prioritiesAndErasure, since: '0.5.0' },
  'queues-and-stores': { run: queuesAndStores, since: '0.4.0' },
  archives: { run: archives, since: '0.4.0' },
  expiry: { run: expiry },
  channels: { run: channels },
  state: { run: state, since: '0.3.0' },
  signed: { run: signed, since: '0.3.0' },
  clones: { run: clones },
  replicas: { run: replicas },
  embedding: { run: embedding },
  raft: { run: raft, since: '0.2.0' },
  bft: { run: bft, since: '0.2.0' },
  'bft-servers': { run: bftServers },
  devices: { run: devices, since: '0.2.0' },
  browser: { run: browser, since: '0.2.0' },
  'document-values': { run: documentValues, since: '0.2.0' },
  editors: { run: editors, since: '0.2.0' },
  trust: { run: trust, since: '0.2.0' },
  runner: { run: runner, since: '0.2.0' },
  'app-state': { run: appState, since: '0.2.0' },
  calls: { run: calls },
  postgres: { run: postgresRecords, since: '0.2.0' },
}

function appliesTo({ since }: Part, release: { readonly version: string }): boolean {
  return since === undefined ? isPrevious(release) : isSince(since, release)
}

const { values, positionals } = scriptArgs('test/compat/main.ts', {
  allowPositionals: true,
  options: {
    release: { type: 'string' },
    short: { type: 'boolean', default: false },
    jobs: { type: 'string', default: '3' },
  },
})
const unknown = positionals.find((name) => !Object.hasOwn(parts, name))
if (unknown !== undefined) {
  process.stderr.write(`there is no part ${unknown}; known are ${Object.keys(parts).join(', ')}\n`)
  process.exit(2)
}
const chosen = Object.entries(parts).filter(([name, { isShort = false }]) => {
  if (positionals.includes(name)) return true
  return values.short ? isShort : positionals.length === 0
})

await main('compat', async ({ report, directory }) => {
  const jobs = Number(values.jobs)
  expect(Number.isInteger(jobs) && jobs > 0, `--jobs takes a positive whole number, not ${values.jobs}`)
  const releases = packedReleases(values.release).filter((release) =>
    chosen.some(([, part]) => appliesTo(part, release)),
  )
  for (const name of positionals) {
    const applies = releases.some((release) => appliesTo(parts[name], release))
    expect(applies, `the part ${name} needs the release ${parts[name].since ?? previousRelease} or a later one`)
  }
  const pairs = await install(directory, releases)
  const waiting = chosen.flatMap(([name, part]) =>
    pairs.filter((builds) => appliesTo(part, builds)).map((builds) => ({ name, run: part.run, builds })),
  )
  const work = async (): Promise<void> => {
    for (let job = waiting.shift(); job !== undefined; job = waiting.shift()) {
      const { name, run, builds } = job
      const own = join(directory, builds.version, 'parts', name)
      mkdirSync(own, { recursive: true })
      await report.group(`${builds.version} ${name}`, (group) => run(group, builds, own))
    }
  }
  await Promise.all(Array.from({ length: jobs }, work))
})
