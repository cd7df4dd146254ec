/** Socket.IO on two instances, with its clients for browsers and for Node. */
import { expect } from '../harness/index.ts'
import { hostedPart, startBrowser } from './hosting.ts'

const server = `const { createServer } = require('node:http')
const { Server } = require('socket.io')

const server = createServer((request, response) => {
  response.setHeader('content-type', 'text/html').end('<script src="/socket.io/socket.io.js"></script>')
})
new Server(server).on('connection', (socket) => socket.on('who', (answer) => answer(process.pid)))
server.listen(process.env.PORT)`

/** A function that asks twenty times on one connection, and resolves with the pid or with what went wrong. */
const converse = `(url, options) => new Promise(async (resolve) => {
  const socket = io(url, { ...options, reconnection: false, forceNew: true })
  for (const event of ['connect_error', 'disconnect']) socket.on(event, (why) => resolve('failed: ' + why))
  if (!options.transports) await new Promise((upgraded) => socket.io.engine.once('upgrade', upgraded))
  let pid
  for (let count = 0; count < 20; count++) pid = await socket.emitWithAck('who').catch(() => {})
  resolve('pid ' + pid)
  socket.close()
})`

export const socketIo = hostedPart('socket-io', async (report, hosting) => {
  hosting.project('chat', { 'package.json': { dependencies: { 'socket.io': '4.8.4' } }, 'index.js': server })
  await hosting.start()
  await hosting.deploy('chat --domain chat.localhost --instances 2 --sticky')
  await report.check('browsers reach both instances, by polling and with an upgrade to WebSocket', async () => {
    await using browser = await startBrowser()
    const answers = new Set<string>()
    for (const options of ['{}', '{}', `{ transports: ['polling'] }`, `{ transports: ['polling'] }`]) {
      await using page = await browser.newPage()
      await page.goto(hosting.urlOf('chat.localhost'))
      answers.add(await page.evaluate<string>(`(${converse})('/', ${options})`))
    }
    expect(/^pid \d+,pid \d+$/.test([...answers].join()), [...answers].join())
  })
  const client = hosting.project('client', {
    'main.mjs': `import { io } from 'socket.io-client'
console.log(await (${converse})('http://${hosting.address}', { path: '/chat/socket.io', transports: ['polling'] }))
process.exit()`,
  })
  await client.install('socket.io-client@4.8.4')
  await report.check('the client for Node, which keeps no cookies, stays at its instance', () =>
    client.run('node main.mjs', 'pid '),
  )
  await report.check('without --sticky it fails', async () => {
    await hosting.fixture.ok('service update chat --no-sticky')
    await client.run('node main.mjs', 'failed: ')
  })
})
