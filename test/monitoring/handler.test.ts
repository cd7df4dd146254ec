import { once } from 'node:events'
import { createServer } from 'node:http'
import express from 'express'
import Fastify from 'fastify'
import { expect, onTestFinished, test } from 'vitest'
import { silentMetrics } from '../../base/index.ts'
import { monitoringHandler, prometheusMetrics } from '../../src/monitoring/index.ts'
import { openNode } from '../../src/node/index.ts'

async function serve(listener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1')
  onTestFinished(() => server.close().closeAllConnections())
  await once(server, 'listening')
  return `http://127.0.0.1:${server.address().port}`
}

const frameworks = {
  'node:http': (handler) => serve((request, response) => handler(request, response, () => response.end('own'))),
  Express: (handler) =>
    serve(
      express()
        .use(handler)
        .get('/own', (_request, response) => response.send('own')),
    ),
  Fastify(handler) {
    const app = Fastify()
      .addHook('onRequest', handler)
      .get('/own', () => 'own')
    onTestFinished(() => app.close())
    return app.listen({ host: '127.0.0.1', port: 0 })
  },
}

test.each(Object.entries(frameworks))('%s answers for its node, also when that has stopped', async (_name, start) => {
  await using node = await openNode({ metrics: prometheusMetrics() })
  const url = await start(monitoringHandler(node))
  const ask = async (path: string, method = 'GET') => {
    const answer = await fetch(url + path, { method })
    return `${answer.status} ${await answer.text()}`
  }
  await node.ready()
  expect(await ask('/livez')).toBe('200 ok\n')
  expect(await ask('/readyz?verbose')).toMatch(/^200 .*leader ok/s)
  expect(await ask('/readyz', 'HEAD')).toBe('200 ')
  expect(await ask('/metrics')).toMatch(/^nitrostate_server_has_leader 1$.*^process_cpu_seconds_total /ms)
  expect((await fetch(`${url}/metrics`, { method: 'HEAD' })).headers.get('content-type')).toContain('version=0.0.4')
  expect(await ask('/metrics', 'POST')).toMatch(/^405/)
  expect(await ask('/own')).toBe('200 own')
  await node.close()
  expect(await ask('/livez')).toBe('503 stopped\n')
  expect(await ask('/readyz')).toMatch(/^503 the node is stopped/)
  expect(await ask('/metrics')).toMatch(/^nitrostate_server_has_leader 0$/m)
})

test('on a server of its own, the handler answers other paths with 404', async () => {
  await using node = await openNode({ metrics: prometheusMetrics() })
  const answer = await fetch(await serve(monitoringHandler(node)))
  expect([answer.status, await answer.text()]).toEqual([404, expect.stringContaining('/livez, /readyz, /metrics')])
})

test.each([undefined, silentMetrics])('a node whose metrics cannot be read is refused (%#)', async (metrics) => {
  await using node = await openNode({ metrics })
  expect(() => monitoringHandler(node)).toThrow('metrics: prometheusMetrics()')
})
