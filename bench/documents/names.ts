/** The systems that the document benchmark compares, in the order of its tables. */
export const peerNames = ['puts', 'nitrostate', 'yjs', 'automerge'] as const

export type PeerName = (typeof peerNames)[number]

/**
 * Describes each system's setup and when it acknowledges a change. The report prints this, because the guarantees
 * differ.
 */
export const setups: Readonly<Record<PeerName, string>> = {
  puts: 'no documents: a put of 256 bytes under a key of its own, on the same three servers',
  nitrostate: 'documents on three servers; a change counts when the disks of two have it',
  yjs: 'y-websocket, one server as its package starts it, without a disk; a change counts when the server sends it back',
  automerge:
    'automerge-repo over WebSockets, one server without a disk; a change counts when the server reports its head',
}
