/** The part of a document's value that the dashboard shows. */
import { expect, test } from 'vitest'
import { withShortDataUrls } from '../../base/index.ts'
import { excerptOf } from '../../src/platform/dashboard/data/excerpts.ts'

const url = `data:image/png;base64,${'A'.repeat(7_000_000)}`

test('an image hides nothing that follows it', () => {
  expect(excerptOf(`<image src="${url}"></image><p>after</p>`)).toBe(
    '<image src="data:image/png;base64,AAAAAAAAAAAAAAAAAA... (7000022 characters)"></image><p>after</p>',
  )
  expect(excerptOf({ bytes: new Uint8Array(5_000), url, title: 'after' })).toMatch(
    /"bytes": Bytes\(0+… 5000 bytes\),\n.*7000022 characters\)",\n {2}"title": "after"/,
  )
})

test('a long text is cut off', () => {
  expect(excerptOf('x'.repeat(3_000))).toBe(`${'x'.repeat(2_000)}…`)
})

test('images as large as a document can hold are shortened, each by itself', () => {
  const image = (length: number) => `data:image/png;base64,${'A'.repeat(length)}`
  const shown = withShortDataUrls(`ä (${image(30 << 20)}) ${image(3)} "${image(500)}" ${image(500)}`, 200)
  expect(shown.replaceAll(/A{4,}[^ ]* \([^)]*\)/g, '*')).toBe(
    'ä (data:image/png;base64,*) data:image/png;base64,AAA "data:image/png;base64,*" data:image/png;base64,*',
  )
})
