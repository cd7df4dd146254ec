import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { ByteReader, ByteWriter } from '../../base/index.ts'
import { answerBytes, answerLength, decodePutResult, decodeResult, writeAnswer } from '../../execution/index.ts'
import type { Answer } from '../../execution/index.ts'

const border = fc
  .integer({ min: 0, max: 52 })
  .chain((bits) => fc.integer({ min: -1, max: 1 }).map((by) => 2 ** bits + by))
const revision = fc.oneof(border, fc.maxSafeNat())
const answer: fc.Arbitrary<Answer> = fc.oneof(revision, fc.uint8Array())

describe('answers', () => {
  it('are the result of a put if they are a revision', async () => {
    await fc.assert(
      fc.property(revision, (number) => {
        const result = decodeResult(answerBytes(number))
        expect(result.ok && decodePutResult(result.payload)).toEqual({ revision: number })
      }),
    )
  })

  it('are written with the length and the bytes of their result', async () => {
    await fc.assert(
      fc.property(answer, (one) => {
        const writer = new ByteWriter()
        writeAnswer(writer, one)
        const reader = new ByteReader(writer.take())
        expect(reader.blob()).toEqual(answerBytes(one))
        expect(reader.remaining).toBe(0)
        expect(answerLength(one)).toBe(answerBytes(one).length)
      }),
    )
  })
})
