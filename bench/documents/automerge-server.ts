/**
 * An automerge-repo sync server for the document benchmark, set up as its documentation describes: `automerge-server.js
 * PORT`. It stores nothing on disk.
 */
import { Repo } from '@automerge/automerge-repo'
import { WebSocketServerAdapter } from '@automerge/automerge-repo-network-websocket'
import { WebSocketServer } from 'ws'

/** Under load clients answer late; with the usual 5 s they would lose their connections. */
const keepAliveMs = 60_000

const server = new WebSocketServer({ host: '127.0.0.1', port: Number(process.argv[2]) })
// The server responds to requests for documents, but does not announce them to every client.
new Repo({
  network: [new WebSocketServerAdapter(server as never, keepAliveMs)],
  sharePolicy: () => Promise.resolve(false),
})
