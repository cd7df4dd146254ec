import { expect, test } from 'vitest'
import { sendableDetails } from '../../../src/platform/service/codecs/error-details.ts'

test('a cycle is not followed again for each field that leads into it', () => {
  let reads = 0
  const details: Record<string, unknown> = {
    get count() {
      return ++reads
    },
  }
  for (let i = 0; i < 20; i++) details[`child${i}`] = { parent: details }
  expect(sendableDetails(details)['child19']).toContain('it contains itself')
  expect(reads).toBe(1)
})

test('an object that appears twice is no cycle', () => {
  const shared = { id: 1 }
  expect(sendableDetails({ a: shared, b: [shared] })).toEqual({ a: shared, b: [shared] })
})
