/** `answerHttp`, a request handler that turns a user's own HTTP server into a gateway to services. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { OptionRules, asNitroError, systemClock, systemScheduler } from '../../../../base/index.ts'
import type { App, ServiceLimits } from '../api.ts'
import { createHttpListener } from './listener.ts'
import { replyHeadersOf } from '../wire/failures.ts'
import { Forwarder, forwardedCodecs } from './forwarder.ts'

const limitRules = new OptionRules<ServiceLimits>({
  callsMax: 'numeric',
  messageBytesMax: 'numeric',
  creditBytes: 'numeric',
})

const answerRules = new OptionRules<AnswerHttpOptions>({
  allowOrigin: 'any',
  hosts: 'object',
  onBehalfOf: 'string',
  limits: 'object',
})

export interface AnswerHttpOptions {
  /** Origins of web pages that may call, such as `https://app.example`. Default: none. */
  readonly allowOrigin?: readonly string[] | undefined
  /** Names of this server besides `localhost` and its addresses, without ports. */
  readonly hosts?: readonly string[] | undefined
  /** The user that anonymous calls run as, if the app is a gateway (the user `nitro/gateway`). Default `public`. */
  readonly onBehalfOf?: string | undefined
  readonly limits?: Partial<ServiceLimits> | undefined
}

/** How long the list of services and their descriptions are cached. */
const cacheMs = 5_000

/**
 * Creates a request handler that forwards calls to the services that an app can discover:
 * `createServer(answerHttp(app)).listen(3000, '127.0.0.1')`. Throws `InvalidArgument` for an invalid origin.
 */
export function answerHttp(
  app: Pick<App, 'forward' | 'services' | 'describe'>,
  options: AnswerHttpOptions = {},
): (request: IncomingMessage, response: ServerResponse) => void {
  answerRules.check(options, 'answerHttp()')
  const { onBehalfOf = 'public', limits, ...pages } = options
  limitRules.check(limits, 'limits')
  const forwarder = new Forwarder(app)
  const listener = createHttpListener({
    ...pages,
    codecs: forwardedCodecs,
    clock: systemClock,
    scheduler: systemScheduler,
    isDraining: () => false,
    home: () => ({}),
    limits: { callsMax: 1_000, messageBytesMax: 4 << 20, creditBytes: 256 << 10, ...limits },
    directory: {
      cacheMs,
      services: async () => (await app.services()).map(({ name }) => name),
      describe: (service) => app.describe(service),
    },
    take: (inbound) => {
      forwarder
        .forward(inbound, { onBehalfOf })
        .catch((error: unknown) => inbound.fail(asNitroError(error), replyHeadersOf(error)))
    },
  })
  return listener.http
}
