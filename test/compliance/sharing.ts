/** Compliance suite for the `Sharing` port (threshold secret sharing). It assumes no curve, so a fake can pass it. */
import { afterAll, describe, expect, it } from 'vitest'
import { concatBytes, hex, present, sharedKeyBytes, sharedSignatureBytes, utf8 } from '../../base/index.ts'
import type { CombineTask, Dealing, JoinResult, VerifyDealingTask, Sharing } from '../../base/index.ts'

/** Each holder's share of one key, ordered by share index (`place`). */
export type Holders = readonly JoinResult[]

export const nth = <Item>(items: readonly Item[], place: number): Item => present(items[place - 1], `place ${place}`)
export const seedOf = (number: number): Uint8Array => new Uint8Array(32).fill(number)
export const keyOf = (holders: Holders): Uint8Array => nth(holders, 1).commitments.slice(0, sharedKeyBytes)

/** A copy with the lowest bit of one byte changed; the last byte by default. */
export function flipped(bytes: Uint8Array, at = bytes.length - 1): Uint8Array {
  return bytes.map((byte, i) => (i === at ? byte ^ 1 : byte))
}

interface Round {
  readonly threshold: number
  readonly count: number
  /** The dealers' share indexes. They refer to `before` if that is given. */
  readonly dealers: readonly number[]
  readonly before?: Holders
}

/** Runs one round of key generation: each dealer deals, and each holder combines the dealings. */
export async function shareKey(sharing: Sharing, { threshold, count, dealers, before }: Round): Promise<Holders> {
  const dealt = await Promise.all(
    dealers.map(async (place) => {
      const share = before === undefined ? undefined : nth(before, place).share
      const context = utf8(`dealer ${place}`)
      return { place, ...(await sharing.deal({ seed: seedOf(place), share, threshold, count, context })) }
    }),
  )
  return Promise.all(
    Array.from({ length: count }, (_, i) => {
      const dealings = dealt.map(({ place, commitments, shares }) => ({
        place,
        commitments,
        share: nth(shares, i + 1),
      }))
      return sharing.join({ isNew: before === undefined, dealings })
    }),
  )
}

/** Collects the valid partial signatures of the given holders, ready to be combined. */
export async function gather(
  sharing: Sharing,
  holders: Holders,
  places: readonly number[],
  names: readonly Uint8Array[],
): Promise<CombineTask> {
  const count = holders.length
  const parts = await Promise.all(
    places.map(async (place) => ({
      place,
      parts: await sharing.parts({ share: nth(holders, place).share, count, names }),
    })),
  )
  return { commitments: nth(holders, 1).commitments, count, names, parts }
}

/** Returns the task with one holder's partial signatures changed. */
export function withParts(task: CombineTask, place: number, change: (parts: Uint8Array) => Uint8Array): CombineTask {
  return { ...task, parts: task.parts.map((one) => (one.place === place ? { place, parts: change(one.parts) } : one)) }
}

/** The signatures of a task that must succeed, in hexadecimal. */
export async function signaturesOf(sharing: Sharing, task: CombineTask): Promise<string[]> {
  const combined = await sharing.combine(task)
  if ('wrong' in combined) throw new Error(`the parts of ${combined.wrong.join(', ')} were called false`)
  return combined.signatures.map(hex)
}

/** Computes the value on first use and caches it. */
export function once<Value>(make: () => Value): () => Value {
  let value: Value | undefined
  return () => (value ??= make())
}

/** Tests an adapter. */
export function testSharing(name: string, make: () => Sharing): void {
  describe(`sharing: ${name}`, () => {
    const sharing = make()
    afterAll(() => sharing.close())

    const context = utf8('cluster, round, dealer')
    const task = { seed: seedOf(7), share: undefined, threshold: 2, count: 3, context }
    const dealing = once(() => sharing.deal(task))
    const another = once(() => sharing.deal({ ...task, seed: seedOf(8) }))
    const three = once(() => shareKey(sharing, { threshold: 2, count: 3, dealers: [1, 2] }))
    const names = [utf8('lottery/7'), utf8('lottery/8')]
    const honest = once(async () => gather(sharing, await three(), [1, 3], names))
    const signatures = once(async () => signaturesOf(sharing, await honest()))

    const judge = ({ commitments, proof }: Dealing, change: Partial<VerifyDealingTask> = {}): Promise<boolean> =>
      sharing.judge({ commitments, proof, threshold: 2, context, before: undefined, shares: [], ...change })
    const sign = async (holders: Holders, places: number[], asked = names): Promise<string[]> =>
      signaturesOf(sharing, await gather(sharing, holders, places, asked))

    it('opens', async () => {
      expect(await sharing.open()).toBeUndefined()
    })

    it('deals equally for equal tasks, and otherwise for another seed', async () => {
      const { commitments, shares } = await dealing()
      expect([commitments.length, ...shares.map(({ length }) => length)]).toEqual([2 * sharedKeyBytes, 32, 32, 32])
      expect(new Set([...shares, ...(await another()).shares].map(hex)).size).toBe(6)
      expect(await sharing.deal(task)).toEqual(await dealing())
    })

    it('judges an honest dealing good, with all its shares and with none', async () => {
      const good = await dealing()
      expect(await judge(good, { shares: good.shares.map((share, i) => ({ place: i + 1, share })) })).toBe(true)
      expect(await judge(good)).toBe(true)
    })

    it('finds a changed share, and one of another place behind a good one', async () => {
      const good = await dealing()
      const share = nth(good.shares, 1)
      expect(await judge(good, { shares: [{ place: 1, share: flipped(share) }] })).toBe(false)
      expect(await judge(good, { shares: [1, 2].map((place) => ({ place, share })) })).toBe(false)
    })

    it("refuses a dealing for another context or threshold, and with another's proof", async () => {
      const good = await dealing()
      expect(await judge(good, { context: utf8('cluster, round, thief') })).toBe(false)
      expect(await judge(good, { threshold: 1 })).toBe(false)
      expect(await judge(good, { threshold: 3 })).toBe(false)
      expect(await judge(good, { proof: (await another()).proof })).toBe(false)
    })

    it('judges bytes of any length and content false, and does not reject', async () => {
      const good = await dealing()
      for (const spoil of spoilers) {
        expect(await judge(good, { commitments: spoil(good.commitments) })).toBe(false)
        expect(await judge(good, { proof: spoil(good.proof) })).toBe(false)
        expect(await judge(good, { shares: [{ place: 1, share: spoil(nth(good.shares, 1)) }] })).toBe(false)
      }
    })

    it('gives all holders the same commitments and shares of their own, in whatever order they join', async () => {
      const holders = await three()
      expect(new Set(holders.map(({ commitments }) => hex(commitments))).size).toBe(1)
      expect(new Set(holders.map(({ share }) => hex(share))).size).toBe(3)
      expect(await shareKey(sharing, { threshold: 2, count: 3, dealers: [2, 1] })).toEqual(holders)
    })

    it('makes a key that depends on every dealer', async () => {
      const key = hex(keyOf(await three()))
      for (const dealer of [1, 2]) {
        expect(hex(keyOf(await shareKey(sharing, { threshold: 2, count: 3, dealers: [dealer] })))).not.toBe(key)
      }
    })

    it('gives each name one signature, whoever signs and whatever is signed with it', async () => {
      const expected = await signatures()
      expect([...new Set(expected)].map(({ length }) => length / 2)).toEqual([
        sharedSignatureBytes,
        sharedSignatureBytes,
      ])
      expect(await sign(await three(), [3, 2])).toEqual(expected)
      const second = nth(names, 2)
      expect(await sign(await three(), [1, 2], [second, second])).toEqual([expected[1], expected[1]])
    })

    it('names the place whose parts are of other names, in another order, or of another holder', async () => {
      const [holders, good] = [await three(), await honest()]
      const partsOf = (place: number, asked: Uint8Array[]) =>
        sharing.parts({ share: nth(holders, place).share, count: 3, names: asked })
      const lies = [partsOf(3, [nth(names, 1), utf8('other')]), partsOf(3, names.toReversed()), partsOf(2, names)]
      for (const lie of await Promise.all(lies)) {
        expect(await sharing.combine(withParts(good, 3, () => lie))).toEqual({ wrong: [3] })
      }
    })

    it('names the place whose parts are any other bytes, and does not reject', async () => {
      for (const spoil of spoilers) {
        expect(await sharing.combine(withParts(await honest(), 1, spoil))).toEqual({ wrong: [1] })
      }
    })

    it('keeps key and signatures when it is dealt again to other holders, and old shares are of no use', async () => {
      const before = await three()
      const after = await shareKey(sharing, { threshold: 3, count: 4, dealers: [3, 1], before })
      expect(keyOf(after)).toEqual(keyOf(before))
      const good = await gather(sharing, after, [4, 1, 2], names)
      expect(await signaturesOf(sharing, good)).toEqual(await signatures())
      const old = await sharing.parts({ share: nth(before, 2).share, count: 4, names })
      expect(await sharing.combine(withParts(good, 2, () => old))).toEqual({ wrong: [2] })
    })

    it('lets a dealer deal again only its own share', async () => {
      const { commitments, share } = nth(await three(), 2)
      const again = await sharing.deal({ ...task, share })
      expect(await judge(again, { before: { commitments, place: 2 } })).toBe(true)
      expect(await judge(again, { before: { commitments, place: 1 } })).toBe(false)
      expect(await judge(await dealing(), { before: { commitments, place: 2 } })).toBe(false)
    })

    it('works for one holder alone, who can pass the key on and get it back', async () => {
      const one = await shareKey(sharing, { threshold: 1, count: 1, dealers: [1] })
      const two = await shareKey(sharing, { threshold: 2, count: 2, dealers: [1], before: one })
      const back = await shareKey(sharing, { threshold: 1, count: 1, dealers: [1, 2], before: two })
      const expected = await sign(one, [1])
      expect([await sign(two, [1, 2]), await sign(back, [1])]).toEqual([expected, expected])
      expect(expected).not.toEqual(await signatures())
    })

    it('verifies whole signatures, and refuses those that are altered or belong to another name', async () => {
      const key = keyOf(await three())
      const { signatures: good } = await sharing.combine(await gather(sharing, await three(), [1, 2], names))
      const verify = (given) =>
        sharing.verify({ key, drawn: names.map((name, at) => ({ name, signature: given[at] })) })
      expect(await verify(good)).toBe(true)
      expect(await verify(good.toReversed())).toBe(false)
      for (const spoil of spoilers) expect(await verify(good.with(1, spoil(good[1])))).toBe(false)
    })

    it('rejects once it is closed', async () => {
      const closed = make()
      closed.close()
      await expect(closed.deal(task)).rejects.toMatchObject({ code: 'Closed' })
    })
  })
}

const spoilers: readonly ((bytes: Uint8Array) => Uint8Array)[] = [
  () => new Uint8Array(0),
  (bytes) => bytes.slice(0, -1),
  (bytes) => concatBytes([bytes, new Uint8Array(1)]),
  (bytes) => concatBytes([bytes, bytes]),
  (bytes) => bytes.map(() => 0),
  (bytes) => bytes.map(() => 0xff),
  (bytes) => flipped(bytes),
]
