/** A test OIDC provider on a free local port. */
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { SignJWT, exportJWK, generateKeyPair } from 'jose'
import type { JWTPayload } from 'jose'

/** Deviations from a valid token. */
export interface TokenOptions {
  readonly claims?: JWTPayload
  readonly audience?: string
  /** Seconds from now on. */
  readonly endsIn?: number
  readonly by?: 'the service' | 'a stranger' | 'a shared secret'
}

export interface Issuer extends AsyncDisposable {
  readonly url: string
  token(user: string, wish?: TokenOptions): Promise<string>
  /** Replaces the signing key. */
  rotate(): Promise<void>
  /** Stops the provider. Tokens can still be created, as if they had been issued earlier. */
  stop(): Promise<void>
}

async function signingKey(number: number) {
  const { privateKey, publicKey } = await generateKeyPair('ES256')
  return { number, privateKey, jwk: { ...(await exportJWK(publicKey)), kid: `key-${number}`, alg: 'ES256' } }
}

/** Its tokens are for the audience `nitro`. */
export async function startIssuer(): Promise<Issuer> {
  const other = await generateKeyPair('ES256')
  let own = await signingKey(1)
  const server = createServer((request, response) => {
    const pages: Readonly<Record<string, unknown>> = {
      '/.well-known/openid-configuration': { issuer: url, jwks_uri: `${url}/keys` },
      '/keys': { keys: [own.jwk] },
    }
    const page = pages[request.url ?? '']
    response.writeHead(page === undefined ? 404 : 200, { 'content-type': 'application/json' })
    response.end(JSON.stringify(page))
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const stop = async (): Promise<void> => {
    if (!server.listening) return
    const closed = new Promise((resolve) => server.close(resolve))
    server.closeAllConnections()
    await closed
  }
  return {
    url,
    stop,
    [Symbol.asyncDispose]: stop,
    async rotate() {
      own = await signingKey(own.number + 1)
    },
    token(user, { claims = {}, audience = 'nitro', endsIn = 600, by = 'the service' } = {}) {
      const isShared = by === 'a shared secret'
      return new SignJWT({ sub: user, ...claims })
        .setProtectedHeader({ alg: isShared ? 'HS256' : 'ES256', kid: own.jwk.kid })
        .setIssuer(url)
        .setAudience(audience)
        .setIssuedAt(claims.iat)
        .setExpirationTime(`${endsIn}s`)
        .sign(isShared ? new Uint8Array(32) : (by === 'the service' ? own : other).privateKey)
    },
  }
}
