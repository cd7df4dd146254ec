/** The house rule that only the machine knows of old releases. Everything above it assumes the baseline and peers of 0.5.0 or later. */
import { expect, test } from 'vitest'
import { flagNumbers } from '../base/index.ts'
import * as flags from '../execution/format/flags.ts'
import { findings, typescript } from './sources.ts'

const replay = 'it decides the result of a replayed entry, or the bytes that members of two releases must agree on'
const storedData = 'it reads what an old release has stored'
const gate = 'it is the gate, or switches the baseline on'
const beforeGate = 'logins, skips, changes of members and consensus itself run before the baseline is on'
const onlyBft = 'flags 12 and 15 are never on in a Raft cluster'
const oldPeers = 'it recognizes or refuses old peers'

/** The files and folders that may name a flag of the baseline, a capability of every supported release, or an old release. */
const exceptions: Readonly<Record<string, string>> = {
  'crdt/rebase/stored-rivals.ts': replay,
  'src/node/containment/guards/': replay,
  'src/replica/documents/machine-documents.ts': replay,

  'consensus/simplex/simplex.ts': storedData,
  'crdt/rebase/writer-ids.ts': storedData,
  'src/documents/restore-gap.ts': storedData,
  'src/node/owner.ts': storedData,

  'src/cli/commands/status.ts': gate,
  'src/replica/commands/intake.ts': gate,
  'src/replica/members/offers.ts': gate,
  'src/replica/ports/option-table.ts': gate,
  'src/replica/upgrade/baseline.ts': gate,

  'src/node/admin/joining.ts': beforeGate,
  'src/node/trust/authority.ts': beforeGate,
  'src/replica/cosigning/cosigning.ts': beforeGate,
  'src/replica/interruptions/interrupted-calls.ts': beforeGate,
  'src/replica/members/key-proofs.ts': beforeGate,
  'src/replica/raft/member-changes.ts': beforeGate,
  'src/replica/replica.ts': beforeGate,
  'src/replica/simplex/': beforeGate,

  'src/client/verify/member-links.ts': onlyBft,
  'src/node/trust/key-calls.ts': onlyBft,
  'src/node/trust/service.ts': onlyBft,
  'src/replica/recovery/survivor.ts': onlyBft,

  'net/link/encryption.ts': oldPeers,
  'src/client/channel-connection.ts': oldPeers,
  'src/node/channels/peers.ts': oldPeers,
  'src/replica/members/handshakes.ts': oldPeers,
  'src/wire/old-releases.ts': oldPeers,
}

const baseline = flags.baselineFlags('bft')
const namesIn = (table: object): string =>
  Object.entries(table)
    .flatMap(([name, value]) => (baseline.includes(value) ? name : []))
    .join('|')

const naming = new RegExp(
  [
    String.raw`\b(?:${namesIn(flags)})\b`,
    String.raw`\bflagNumbers\.(?:${namesIn(flagNumbers)})\b`,
    String.raw`\b(?:[fF]lags? |flagOn\()(?:${baseline.join('|')})\b`,
    // Other capabilities depend on a member's settings, or are newer.
    String.raw`\bcapabilities\.(?:channels|headroom)\b`,
    // Neither a part of an address nor the version of a new project is a release.
    String.raw`(?<![\d.]|version: ')0\.[1-4]\.[\dx](?!\.?\d)`,
  ].join('|'),
)

const upperLayers = typescript().filter(
  ({ path }) => /^(?:base|consensus|crdt|net|src)\//.test(path) && path !== 'base/numbers.ts',
)
const covers = (exception: string, path: string): boolean =>
  exception.endsWith('/') ? path.startsWith(exception) : path === exception

test('code above the machine names no flag of the baseline, no capability that every peer has, and no old release', () => {
  const others = upperLayers.filter(({ path }) => !Object.keys(exceptions).some((one) => covers(one, path)))
  const advice =
    'assume the baseline and peers of 0.5.0, and let a background part wait while baseline.isHolding; ' +
    'if replays, stored data or the gate need this, list the file with its reason in test/old-releases.test.ts'
  expect(findings(others, naming, advice)).toEqual([])
})

test('every exception is still needed', () => {
  const isNeeded = (one: string): boolean =>
    upperLayers.some(({ path, text }) => covers(one, path) && naming.test(text))
  const needless = Object.keys(exceptions).filter((one) => !isNeeded(one))
  expect(needless, 'take these off the list in test/old-releases.test.ts').toEqual([])
})

test.each([
  ['activation.flagOn(flagNumbers.queues)', true],
  ['flagOn(largeDocumentsFlag)', true],
  ['flagOn(16)', true],
  ["active.includes('flag 26')", true],
  ['includes(capabilities.headroom)', true],
  ['// Release 0.4.0 sends none.', true],
  ['flagOn(flagNumbers.safeDefaults) && flagOn(wasmFlag)', false],
  ['// Without flag 8 or flag 27, as in 0.5.0.', false],
  ["const hosts = ['10.0.1.2', '0.1.2.3']", false],
])('whether the rule finds %s is %s', (line, isFound) => {
  expect(naming.test(line)).toBe(isFound)
})
