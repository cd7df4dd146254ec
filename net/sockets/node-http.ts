/** Node's HTTP. An `import` of it reads all its members, one of which loads Node's own WebSocket and `fetch`, which take 10 MB. */
import { createRequire } from 'node:module'

export const nodeHttp = createRequire(process.execPath)('node:http') as typeof import('node:http')
