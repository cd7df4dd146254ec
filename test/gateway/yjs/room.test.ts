import { expect, test } from 'vitest'
import { NitroError, silentLogger, systemScheduler } from '../../../base/index.ts'
import { encodeCursors } from '../../../src/platform/gateway/yjs/messages.ts'
import { Room } from '../../../src/platform/gateway/yjs/room.ts'

const endOfTurn = () => new Promise((resolve) => systemScheduler.endOfTurn(resolve))

/** A room of an empty document with one editor. `deny` ends its watch, as a node does when a permission is revoked. */
function openRoom(context) {
  const room = { received: [], deny: undefined }
  const follow = (take) =>
    new Promise((_, reject) => {
      take({ createRevision: 0, revision: 0, base: undefined, updates: [] })
      room.deny = () => reject(new NitroError('PermissionDenied', 'the permission is revoked'))
    })
  new Room(context, 'a', Promise.resolve({ log: { follow, deletedWriters: async () => [] } }), () => {}).enter({
    begin() {},
    send: (message) => room.received.push(message),
    end: (error) => room.received.push(error.code),
  })
  return room
}

test('a cursor that arrives in one read with the end of a watch reaches only the other rooms', async () => {
  let changeSeat
  const seat = { others: () => new Map(), watch: (listener) => (changeSeat = listener) }
  const context = {
    cluster: { presence: () => Promise.resolve(seat) },
    copies: new Map(),
    gcChoice: { gc: true },
    limits: { smallBytesMax: 1_000, documentsBytesMax: 1_000 },
    logger: silentLogger,
    scheduler: systemScheduler,
  }
  const denied = openRoom(context)
  const allowed = openRoom(context)
  await endOfTurn()
  const cursor = encodeCursors([{ client: 1, clock: 1, json: '{"at":2}' }])

  denied.deny()
  changeSeat({ id: 'ben', value: cursor })
  await endOfTurn()

  expect(denied.received).toEqual(['PermissionDenied'])
  expect(allowed.received).toEqual([cursor])
})
