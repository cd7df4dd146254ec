/** Yjs awareness states are relayed between gateways. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { YjsWorld } from './world.ts'
import type { Page } from './world.ts'

const world = new YjsWorld()
beforeEach(() => world.open())
afterEach(() => world.close())

const show = ({ provider }: Page, name: string): void => provider.awareness.setLocalState({ name })
const names = ({ provider }: Page): string =>
  [...provider.awareness.getStates().values()]
    .flatMap((state) => String(state['name'] ?? ''))
    .toSorted()
    .join('')

test('a cursor reaches all editors, also later ones, and leaves with its connection', async () => {
  const [one, two] = [await world.gateway(), await world.gateway()]
  const stranger = await world.reached.client.store.presence('a')
  stranger.set(Uint8Array.of(1, 2, 3))
  const [ann, ben] = [await world.page(one, 'a'), await world.page(two, 'a')]
  show(ann, 'A')
  show(ben, 'B')
  await world.until(() => names(ann) + names(ben) === 'ABAB')
  const late = await world.page(one, 'a')
  await world.until(() => names(late) === 'AB')
  ann.provider.ws?.close()
  await world.until(() => names(ben) + names(late) === 'BB' && stranger.others().size === 2)
  expect(late.provider.awareness.getStates().size).toBe(2)
})

test('an editor without a cursor does not take over those that it sends back', async () => {
  const gateway = await world.gateway()
  const [ann, ben] = [await world.page(gateway, 'a'), await world.page(gateway, 'a')]
  ben.provider.disconnect()
  ben.provider.awareness.setLocalState(null)
  ben.provider.connect()
  show(ann, 'A')
  await world.until(() => names(ben) === 'A')
  show(ben, 'B')
  await world.until(() => names(ann) === 'AB')
  expect(names(ben)).toBe('AB')
})

test('a cursor that is too large is refused, and edits go on', async () => {
  const ann = await world.page(await world.gateway(), 'a')
  show(ann, 'A'.repeat(8192))
  ann.type('x')
  await world.until(async () => ann.denials.length > 0 && (await world.logged('a')) === 'x')
  expect(ann.denials).toEqual([expect.stringContaining('8 KiB')])
})
