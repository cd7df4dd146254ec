/** An assigned number never changes, so this copy is append-only. */
import { describe, expect, test } from 'vitest'
import {
  capabilities,
  clientFrames,
  flagNumbers,
  helloFields,
  helloRoles,
  keyTags,
  memberFrames,
  programFlags,
  programNumbers,
  retiredCapabilities,
  serviceFrames,
} from '../../base/index.ts'
import { builtins, knownFlags } from '../../execution/index.ts'
import { firstFreeKind } from '../../net/index.ts'

const frozen = {
  flagNumbers: {
    auth: 1,
    ground: 2,
    trust: 3,
    documents: 4,
    streams: 5,
    draws: 6,
    bft: 7,
    wasm: 8,
    programOptions: 9,
    settings: 10,
    programs: 11,
    signedBatches: 12,
    signedCommands: 15,
  },
  programNumbers: {
    kv: 1,
    session: 2,
    lease: 3,
    sync: 4,
    system: 5,
    auth: 6,
    trust: 7,
    documents: 8,
    streams: 9,
    draws: 10,
    modules: 11,
    cluster: 12,
    signed: 13,
  },
  programFlags: {
    kv: 0,
    session: 0,
    lease: 0,
    sync: 0,
    system: 0,
    auth: 1,
    trust: 3,
    documents: 4,
    streams: 5,
    draws: 6,
    modules: 8,
  },
  memberFrames: {
    raft: 16,
    forward: 17,
    forwardResult: 18,
    snapshotChunk: 19,
    snapshotControl: 20,
    bootstrap: 21,
    hash: 22,
    gossip: 23,
    bft: 24,
    draws: 25,
    fold: 26,
  },
  clientFrames: {
    commands: 32,
    results: 33,
    queries: 34,
    queryResults: 35,
    call: 36,
    reply: 37,
    stream: 38,
    leaderHint: 39,
    watch: 40,
    watchEvents: 41,
    actFor: 42,
  },
  serviceFrames: {
    call: 64,
    data: 65,
    end: 66,
    reply: 67,
    error: 68,
    cancel: 69,
    credit: 70,
    drain: 71,
    drained: 72,
    notice: 73,
  },
  keyTags: {
    syncEntry: 's',
    syncCell: 'c',
    syncMark: 'x',
    program: 'p',
    product: 'n',
    document: 'd',
    documentUpdate: 'u',
    draw: 't',
    module: 'm',
  },
  helloRoles: { peer: 0, client: 1, service: 2, device: 3 },
  helloFields: { role: 1, keys: 2, signature: 3, foundingProof: 4, consensus: 5, capabilities: 6 },
  capabilities: { bft: 2 },
}

const tables = {
  flagNumbers,
  programNumbers,
  programFlags,
  memberFrames,
  clientFrames,
  serviceFrames,
  keyTags,
  helloFields,
  helloRoles,
  capabilities,
}

describe('the table of numbers', () => {
  test('keeps every number that was ever given', () => {
    expect(tables).toMatchObject(frozen)
  })

  test('gives no number twice', () => {
    const once = (numbers: readonly (number | string)[]): void => expect(new Set(numbers).size).toBe(numbers.length)
    for (const table of [flagNumbers, programNumbers, keyTags, helloFields, helloRoles]) {
      once(Object.values(table))
    }
    once([...Object.values(capabilities), ...retiredCapabilities])
    const frames = [...Object.values(memberFrames), ...Object.values(clientFrames)]
    const ofServices = Object.values(serviceFrames)
    once([...frames, ...ofServices])
    expect(Math.min(...frames)).toBeGreaterThanOrEqual(firstFreeKind)
    expect(Math.max(...frames)).toBeLessThan(Math.min(...ofServices))
    expect(Math.max(...ofServices)).toBeLessThan(80)
  })

  test('has the flags and programs of this release', () => {
    expect(Object.values(flagNumbers)).toEqual(expect.arrayContaining(knownFlags.map(({ number }) => number)))
    expect(programNumbers).toMatchObject(builtins)
    const known = new Set([0, ...knownFlags.map(({ number }) => number)])
    for (const name of Object.keys(builtins)) expect(known).toContain(programFlags[name as keyof typeof builtins])
  })
})
