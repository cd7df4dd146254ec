/** The service contract for our port of Go Micro's greeter example. Client and service both import it. */
import { many, service } from 'nitrostate/service'
import { z } from 'zod'

export const greeter = service('greeter', {
  hello: { input: z.object({ name: z.string() }), output: z.object({ greeting: z.string() }), reads: true },
  count: { input: z.object({ to: z.number() }), output: many(z.number()) },
  chat: { input: many(z.string()), output: many(z.string()) },
})
