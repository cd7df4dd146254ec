/** The commands that the `mesh` scenario can send to a device. They run the same way in a process and in a web page. */
import { connect } from 'nitrostate'
import type { Client, ConnectOptions, LiveDocument, Receipt } from 'nitrostate'
import type { Anchor } from 'nitrostate/crdt'
import { openMesh } from 'nitrostate/mesh'
import type { Mesh, MeshOptions } from 'nitrostate/mesh'
import { loudest } from '../../../examples/mesh/loudest.ts'

let mesh: Mesh | undefined
let client: Client | undefined
let note: LiveDocument
const receipts: Receipt[] = []

const commands = {
  mesh: async (options: Partial<MeshOptions>) =>
    (mesh = await openMesh({ name: 'shed', protocols: [loudest], ...options })).address,
  joined: (timeoutMs: number) =>
    mesh?.joined({ timeoutMs }).then(
      () => 'in',
      (error: { code: string; message: string }) => `${error.code}: ${error.message}`,
    ),
  async open(key: string, options: ConnectOptions) {
    client = await connect({ ...options, mesh })
    note = await client.store.doc(key)
  },
  type: (word: string) => receipts.push(note.change((doc) => doc.text('body').insert(0, `${word} `))),
  text: () => note.text('body').toString(),
  words: () => note.text('body').toString().trim().split(' ').toSorted().join(' '),
  receipts: () => [...new Set(receipts.map(({ state }) => state))].join(),
  point: (at: number) => note.presence.set(note.text('body').anchorAt(at, 'after')),
  cursors: () =>
    [...note.presence.others().values()].map((one) => note.text('body').positionOf(one as Anchor) ?? '?').join(),
  shout(number: number) {
    const running = mesh?.protocol(loudest)
    if (running !== undefined) running.tell((running.state = number))
  },
  loudest: () => mesh?.protocol(loudest).state,
  async close() {
    await client?.close()
    await mesh?.close()
  },
}

type Commands = typeof commands
export type DeviceCommand = { [Name in keyof Commands]: [Name, ...Parameters<Commands[Name]>] }[keyof Commands]

export async function obey([name, ...given]: DeviceCommand): Promise<unknown> {
  return (commands[name] as (...given: unknown[]) => unknown)(...given)
}
