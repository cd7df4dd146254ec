/** The HTTP login routes of a server, for users and web pages. */
import { createRemoteJWKSet, jwtVerify } from 'jose'
import { once } from 'node:events'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { WebSocket } from 'ws'
import { serve } from './test-server.ts'
import type { TestServer } from './test-server.ts'

const listed = 'https://app.example'
const stranger = 'https://other.example'
let served: TestServer
beforeAll(async () => {
  served = await serve(listed)
})
afterAll(() => served[Symbol.asyncDispose]())

test('whoever has the address of the public keys can check a login', async () => {
  const { token } = await served.node.auth.authenticate('ada', 'lovelace')
  const keys = createRemoteJWKSet(new URL('/.well-known/jwks.json', served.url))
  const { payload } = await jwtVerify(token, keys, { audience: 'nitrostate' })
  expect(payload.sub).toBe('ada')
  const changed = `${token.slice(0, -10)}AAAAAAAAAA`
  await expect(jwtVerify(changed, keys)).rejects.toMatchObject({ code: 'ERR_JWS_SIGNATURE_VERIFICATION_FAILED' })
})

test('a listed page may use the JSON API and WebSockets, and any other page is refused', async () => {
  const { token } = await served.node.auth.authenticate('ada', 'lovelace')
  const put = (origin: string): Promise<Response> =>
    fetch(`${served.url}/v3/kv/put`, {
      method: 'POST',
      headers: { origin, authorization: `Bearer ${token}` },
      body: JSON.stringify({ key: btoa('app/x'), value: btoa('1') }),
    })
  const [yes, no] = [await put(listed), await put(stranger)]
  expect([yes.status, yes.headers.get('access-control-allow-origin')]).toEqual([200, listed])
  expect([no.status, no.headers.get('access-control-allow-origin')]).toEqual([403, null])
  const open = async (path: string, origin: string): Promise<string> => {
    const socket = new WebSocket(`${served.url.replace('http', 'ws')}${path}`, { origin })
    const end = await once(socket, 'open').then(() => 'open', String)
    socket.on('error', () => {}).terminate()
    return end
  }
  expect(await open('/v3/watch', listed)).toBe('open')
  expect(await open('/v3/watch', stranger)).toContain('403')
  // A page may be a client, too.
  expect(await open('/v1/link', listed)).toBe('open')
  expect(await open('/v1/link', stranger)).toContain('403')
})

interface Answer {
  readonly status: number
  readonly json: Readonly<Record<string, string>> & {
    readonly error?: { readonly code: string; readonly message: string }
  }
}

const post = async (path: string, body: unknown, headers: Record<string, string> = {}): Promise<Answer> => {
  const text = typeof body === 'string' ? body : JSON.stringify(body)
  const response = await fetch(`${served.url}${path}`, { method: 'POST', body: text, headers })
  return { status: response.status, json: (await response.json()) as Answer['json'] }
}
const refusal = async (path: string, body: unknown, headers?: Record<string, string>): Promise<string> => {
  const { status, json } = await post(path, body, headers)
  return `${status} ${json.error?.code}`
}
const userOf = async (token = ''): Promise<string> => (await served.node.auth.principalOf(token)).user

test('a user logs in with a password', async () => {
  const asked = vi.spyOn(served.node.auth, 'authenticate')
  const { status, json } = await post('/v1/login', { user: 'ada', password: 'lovelace' }, { origin: listed })
  // Wrong passwords delay only the address that sends them.
  expect(asked.mock.lastCall?.[2]).toMatchObject({ address: '127.0.0.1' })
  asked.mockRestore()
  expect([status, json['user'], await userOf(json['token'])]).toEqual([200, 'ada', 'ada'])
  expect(await refusal('/v1/login', { user: 'ada', password: 'byron' })).toBe('401 AuthFailed')
  expect(await refusal('/v1/login', { user: 'ada', password: 'lovelace' }, { origin: stranger })).toBe(
    '403 PermissionDenied',
  )
})

test('what is no login is refused with its reason', async () => {
  for (const body of ['', '{', '[]', 'null', {}, { user: 'ada' }, { user: 'ada', password: 7 }, { device: 'x' }]) {
    expect(await refusal('/v1/login', body), JSON.stringify(body)).toBe('400 InvalidArgument')
  }
  expect(await refusal('/v1/login', 'x'.repeat(20_000))).toBe('413 RequestTooLarge')
  const get = await fetch(`${served.url}/v1/login`)
  expect([get.status, get.headers.get('allow')]).toEqual([405, 'POST'])
  expect((await fetch(`${served.url}/v1/nothing`, { method: 'POST' })).status).toBe(404)
})

describe('a device', () => {
  const algorithm = { name: 'ECDSA', namedCurve: 'P-256' }
  /** Generates a key as a web page does, with a non-extractable private key. */
  const newKey = async (): Promise<{
    readonly jwk: Readonly<Record<string, unknown>>
    sign(text: string): Promise<string>
  }> => {
    const { privateKey, publicKey } = await crypto.subtle.generateKey(algorithm, false, ['sign'])
    return {
      jwk: { ...(await crypto.subtle.exportKey('jwk', publicKey)) },
      async sign(text) {
        const hash = { name: 'ECDSA', hash: 'SHA-256' }
        const signature = await crypto.subtle.sign(hash, privateKey, new TextEncoder().encode(text))
        return Buffer.from(signature).toString('base64url')
      },
    }
  }
  const invite = async (user = 'ada'): Promise<string> => (await served.node.trust.invite({ user })).invite

  test('gets in by an invite, and logs in by signing a challenge, which counts once and for it alone', async () => {
    const [key, other] = [await newKey(), await newKey()]
    const text = await invite()
    const { json } = await post('/v1/devices', { invite: text, key: key.jwk })
    expect([json['user'], await userOf(json['token'])]).toEqual(['ada', 'ada'])
    expect(await refusal('/v1/devices', { invite: text, key: other.jwk })).toBe('403 InviteInvalid')
    const device = json['device'] as string
    const ask = async (): Promise<string> => (await post('/v1/challenges', { device })).json['challenge'] as string
    const challenge = await ask()
    const shown = { device, challenge, signature: await key.sign(challenge) }
    const login = await post('/v1/login', shown)
    expect([login.json['user'], await userOf(login.json['token'])]).toEqual(['ada', 'ada'])
    expect(await refusal('/v1/login', shown)).toBe('401 AuthFailed')
    const next = await ask()
    expect(await refusal('/v1/login', { device, challenge: next, signature: await other.sign(next) })).toBe(
      '401 AuthFailed',
    )
    const ofOther = (await post('/v1/challenges', { device: 'other' })).json['challenge'] as string
    const wrong = { device, challenge: ofOther, signature: await key.sign(ofOther) }
    expect(await refusal('/v1/login', wrong)).toBe('401 AuthFailed')
  })

  test('is void with everything else that was issued to its user, and so are its logins', async () => {
    const key = await newKey()
    await served.node.auth.userAdd('eve', { noPassword: true })
    const { json } = await post('/v1/devices', { invite: await invite('eve'), key: key.jwk })
    const [device, token] = [json['device'] as string, json['token'] as string]
    expect(await userOf(token)).toBe('eve')
    await served.node.trust.revoke('eve')
    await expect(userOf(token)).rejects.toMatchObject({ code: 'InvalidAuthToken' })
    const challenge = (await post('/v1/challenges', { device })).json['challenge'] as string
    expect(await refusal('/v1/login', { device, challenge, signature: await key.sign(challenge) })).toBe(
      '401 AuthFailed',
    )
  })

  test('needs a key of the right kind, and an invite for a person, which a refusal does not use up', async () => {
    const { jwk } = await newKey()
    const text = await invite()
    for (const key of [
      {},
      { ...jwk, crv: 'P-384' },
      { ...jwk, x: 'AA' },
      { ...jwk, x: jwk['y'] },
      { ...jwk, d: 'AA' },
    ]) {
      expect(await refusal('/v1/devices', { invite: text, key })).toBe('400 InvalidArgument')
    }
    expect(await refusal('/v1/devices', { invite: 'nsi1.x', key: jwk })).toBe('403 InviteInvalid')
    const forMachine = (await served.node.trust.invite({})).invite
    expect(await refusal('/v1/devices', { invite: forMachine, key: jwk })).toBe('403 InviteInvalid')
    expect((await post('/v1/devices', { invite: text, key: jwk })).status).toBe(200)
  })
})
