/** Tests the checkers of service calls with facts that satisfy their properties, and with facts that violate them. */
import { expect, test } from 'vitest'
import type { Machine } from '../../../execution/index.ts'
import type { CallEnded, ServiceFact } from '../../simulator/checkers/services/facts.ts'
import { InstancesMatchRegistry } from '../../simulator/checkers/services/instances-match-registry.ts'
import { KeyedEffectsOnce, effectsPrefix } from '../../simulator/checkers/services/keyed-effects.ts'
import { RestartsFailNoCall } from '../../simulator/checkers/services/restarts.ts'
import { RunsOnce } from '../../simulator/checkers/services/runs-once.ts'
import { UnexecutedIsUnseen } from '../../simulator/checkers/services/unexecuted-unseen.ts'
import { OneHistory } from '../../simulator/checkers/store/one-history.ts'
import { entry, uncounted } from './fixtures.ts'

const began = (call: string, mayRunTwice = false, key?: string): ServiceFact => ({
  kind: 'call began',
  call,
  what: 'shop.buy',
  mayRunTwice,
  key,
})
const seen = (call: string, instance = 'shop1'): ServiceFact => ({ kind: 'call seen', call, instance })
const answered = (call: string, answer = ''): CallEnded => ({
  kind: 'call ended',
  call,
  outcome: { how: 'answered', answer },
})
const failed = (call: string, executed: 'no' | 'maybe'): CallEnded => ({
  kind: 'call ended',
  call,
  outcome: { how: 'failed', code: 'Unavailable', executed, message: 'gone' },
})

/** Returns the violations that a checker reports for these facts. */
function judged(make: (report: (what: string) => void) => { told(fact: ServiceFact): void }, facts: ServiceFact[]) {
  const found: string[] = []
  const checker = make((what) => found.push(what))
  for (const fact of facts) checker.told(fact)
  return found
}

/** A history in which each revision puts one key, or deletes it. */
function historyOf(revisions: readonly (readonly [key: string, value: string | undefined])[]): OneHistory {
  const history = new OneHistory(
    () => 0,
    (what) => expect.fail(what),
  )
  const versions = new Map<string, { readonly created: number; readonly version: number }>()
  const events = revisions.map(([key, value], at) => {
    const { created, version } = versions.get(key) ?? { created: at + 1, version: 0 }
    if (value === undefined) versions.delete(key)
    else versions.set(key, { created, version: version + 1 })
    const isPut = value !== undefined
    return {
      revision: at + 1,
      kind: isPut ? 'put' : 'delete',
      key,
      lease: 0,
      createRevision: isPut ? created : 0,
      version: isPut ? version + 1 : 0,
      value: () => new TextEncoder().encode(value),
    }
  })
  const machine = (revision: number): Machine => {
    const visitEvents = (from: number, visit: (view: object) => boolean): void => {
      for (const event of events.slice(Math.max(0, from - 1), revision)) visit(event)
    }
    return {
      appliedIndex: revision,
      revision,
      compactRevision: 0,
      damage: undefined,
      documents: { revisions: 0 },
      visitEvents,
    } as unknown as Machine
  }
  history.loaded('n1', machine(0))
  for (const { revision } of events) history.applied('n1', entry(revision, 1), machine(revision))
  return history
}

test('what ended as not executed may not have been seen, before or after', () => {
  const say = (facts: ServiceFact[]): string[] => judged((report) => new UnexecutedIsUnseen(report), facts)
  expect(say([seen('a'), failed('a', 'maybe'), seen('b'), answered('b'), failed('c', 'no')])).toEqual([])
  expect(say([seen('a'), failed('a', 'no')])).toEqual([
    'a ended as not executed, and shop1 had handled it: Unavailable, gone',
  ])
  expect(say([failed('a', 'no'), seen('a')])).toEqual([
    'shop1 handles a, which had ended with Unavailable as not executed',
  ])
})

test('only what is idempotent or has a key may run twice', () => {
  const say = (facts: ServiceFact[]): string[] => judged((report) => new RunsOnce(report), facts)
  expect(say([began('a', true), seen('a'), seen('a', 'shop2'), began('b'), seen('b'), seen('c'), seen('c')])).toEqual(
    [],
  )
  expect(say([began('a'), seen('a'), failed('a', 'maybe'), seen('a', 'shop2')])).toEqual([
    'a (shop.buy) ran on shop1 and again on shop2',
  ])
})

test('an effect under a key is there once, and all calls with the key are answered by its run', () => {
  const say = (effects: readonly (readonly [string, string])[], facts: ServiceFact[]): string[] => {
    const history = historyOf(effects.map(([key, run]) => [`${effectsPrefix}${key}`, run]))
    const found: string[] = []
    const checker = new KeyedEffectsOnce(history, (what) => found.push(what))
    for (const fact of facts) checker.told(fact)
    checker.finished()
    return found
  }
  const calls = [began('a', true, 'k1'), began('b', true, 'k1'), began('c', true, 'k2')]
  expect(say([['k1', 'r1']], [...calls, answered('a', 'r1'), answered('b', 'r1'), failed('c', 'maybe')])).toEqual([])
  expect(say([['k1', 'r1']], [...calls, answered('a', 'r1'), answered('b', 'r2')])).toEqual([
    'b with the key k1 was answered by run r2, but the effect is that of run r1',
  ])
  expect(say([], [...calls, answered('c', 'r3')])).toEqual([
    'c with the key k2 was answered by run r3, but no effect is there',
  ])
  const twice = [
    ['k1', 'r1'],
    ['k1', 'r2'],
  ] as const
  expect(say(twice, calls)).toEqual(['the effect of the key k1 was written 2 times'])
})

test('a list of instances is that of the registry at its revision, and in the end it is the truth', () => {
  const key = '\0ndefault/services/shop/'
  const history = historyOf([
    [`${key}i1`, 'x'],
    [`${key}i2`, 'x'],
    ['other', 'x'],
    [`${key}i1`, undefined],
  ])
  const found: string[] = []
  const checker = new InstancesMatchRegistry(history, (what) => found.push(what), uncounted)
  const list = (revision: number, ids: string[], isLive = true): void =>
    checker.told({
      kind: 'instances listed',
      app: 'caller1',
      service: 'shop',
      revision,
      isLive,
      instances: ids.map((id) => ({ id, address: `127.0.0.1:${id}` })),
    })
  const wrong = (...running: string[]): string[] => checker.wrong('shop', running, ['caller1'])
  expect(wrong('127.0.0.1:i1')).toHaveLength(1)
  list(1, ['i1'])
  list(2, ['i2', 'i1'])
  list(3, ['i1', 'i2'], false)
  expect(wrong('127.0.0.1:i1', '127.0.0.1:i2').join()).toMatch(/knows that this may be old/)
  list(4, ['i2'])
  expect([found, wrong('127.0.0.1:i2')]).toEqual([[], []])
  expect(wrong('127.0.0.1:i3').join()).toMatch(/caller1 has \[127.0.0.1:i2\] .* at \[127.0.0.1:i3\] they run/)
  list(4, ['i1', 'i2'])
  expect(found).toEqual(['caller1 has [i1 i2] as instances of shop at revision 4; there they are [i2]'])
})

test('no call that begins while instances are only restarted may fail', () => {
  const only = (begins: boolean): ServiceFact => ({ kind: 'only restarts', begins })
  const say = (facts: ServiceFact[]): string[] => judged((report) => new RestartsFailNoCall(report), facts)
  const others = [began('a'), only(true), failed('a', 'maybe'), began('b'), answered('b')]
  expect(say([...others, only(false), began('c'), failed('c', 'no')])).toEqual([])
  expect(say([only(true), began('a'), only(false), failed('a', 'no')])).toEqual([
    'a (shop.buy) failed with Unavailable (no): gone',
  ])
})
