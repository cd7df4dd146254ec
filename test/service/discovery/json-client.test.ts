import { once } from 'node:events'
import { createServer } from 'node:http'
import * as fc from 'fast-check'
import { describe, expect, onTestFinished, test } from 'vitest'
import { systemHttp } from '../../../src/platform/service/discovery/registry/http.ts'
import { JsonClient } from '../../../src/platform/service/discovery/registry/json-client.ts'
import { ManualTimers } from '../../net/schedulers.ts'
import { ScriptedHttp } from './scripted-http.ts'

const get = { method: 'GET', path: '/' } as const
const { signal } = new AbortController()

function clientOf(http, hosts = ['a:1'], scheduler = http.time) {
  const names = { system: 'Consul', setting: 'THE_VARIABLE' }
  return new JsonClient({ ...names, hosts, http, scheduler, tls: async () => undefined, explain: () => undefined })
}

describe('the client of a registry', () => {
  test('passes over hosts that are down, silent or busy, and stays with the one that answers', async () => {
    const http = new ScriptedHttp()
    const client = clientOf(http, ['a:1', 'b:1', 'c:1', 'd:1'])
    const answer = client.request(get, signal)
    ;(await http.next()).fail('ECONNREFUSED')
    await http.next()
    ;(await http.next()).reply('No cluster leader', 500)
    ;(await http.next()).reply({ ok: true })
    expect([await answer, http.time.monotonicMs()]).toMatchObject([{ host: 'd:1', value: { ok: true } }, 5_000])
    void client.request(get, signal)
    expect((await http.next()).request.host).toBe('d:1')
  })

  test.each([
    [(one) => one.fail('ENOTFOUND'), 'Unavailable', 'check that it runs'],
    [(one) => one.fail('DEPTH_ZERO_SELF_SIGNED_CERT'), 'CertificateInvalid', 'check tls, ca'],
    [(one) => one.reply('<html>'), 'InvalidArgument', 'a:1 does not answer as Consul does'],
    [(one) => one.reply('slow down', 429), 'Unavailable', 'status 429: slow down'],
    [(one) => one.reply('bad\ntoken sesame', 400), 'InvalidArgument', String.raw`bad\ntoken ***`],
    [(one) => (one.write('{"cut":'), one.fail('ECONNRESET')), 'Unavailable', 'ECONNRESET'],
  ])('explains failure %#', async (act, code, text) => {
    const http = new ScriptedHttp()
    const answer = clientOf(http).request({ ...get, credential: ['authorization', 'Bearer sesame'] }, signal)
    act(await http.next())
    await expect(answer).rejects.toMatchObject({ code, message: expect.stringContaining(text) })
  })

  test('reads the same lines however a stream is cut into chunks', async () => {
    const values = fc.array(fc.dictionary(fc.constantFrom('a', 'b'), fc.string({ unit: 'binary-ascii' })))
    await fc.assert(
      fc.property(values, fc.integer({ min: 1, max: 40 }), async (sent, size) => {
        const text = sent.map((one) => JSON.stringify(one)).join('\n')
        const body = text.match(new RegExp(`.{1,${size}}`, 'gs')) ?? []
        const client = clientOf({ send: async () => ({ status: 200, body }) }, [], new ManualTimers())
        const read = []
        for await (const one of client.stream({ ...get, host: 'a:1' }, signal)) read.push(one)
        expect(read).toEqual(sent)
      }),
    )
  })

  describe('on real connections', () => {
    const serve = async (handle) => {
      const server = createServer(handle).listen(0, '127.0.0.1')
      await once(server, 'listening')
      const host = `127.0.0.1:${server.address().port}`
      const client = clientOf(systemHttp(), [host], new ManualTimers())
      onTestFinished(() => {
        client.close()
        server.close()
      })
      return { client, host }
    }

    test('repeats a request on a new connection if the server has closed the idle one', async () => {
      const sockets = new Set()
      const { client } = await serve(({ socket }, response) => {
        if (sockets.has(socket)) return socket.destroy()
        response.end(String(sockets.add(socket).size))
      })
      const values = [(await client.request(get, signal)).value, (await client.request(get, signal)).value]
      expect(values).toEqual([1, 2])
    })

    test.each(['left', 'aborted'])('closes the connection of a stream that is %s', async (how) => {
      let closed: Promise<unknown>
      const { client, host } = await serve((_, response) => {
        closed = once(response, 'close')
        response.write('1\n')
      })
      const stop = new AbortController()
      const stream = client.stream({ ...get, host }, stop.signal)
      expect((await stream.next()).value).toBe(1)
      if (how === 'left') await stream.return(undefined)
      else {
        stop.abort(new Error('enough'))
        await expect(stream.next()).rejects.toThrow('enough')
      }
      await closed
    })

    test('refuses a token with a line break, without showing it', async () => {
      const { client } = await serve(() => {})
      await expect(client.request({ ...get, credential: ['authorization', 'a\nb'] }, signal)).rejects.toThrow(
        /^the token in THE_VARIABLE has a character that HTTP does not allow$/,
      )
    })
  })
})
