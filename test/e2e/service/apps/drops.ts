/**
 * Shared by the apps that test backpressure: an endless stream of messages, and the contract of a service that sends or
 * receives it.
 */
import { many, service, type } from 'nitrostate/service'

export const flood = service('flood', {
  pour: { output: many(type<string>()) },
  swallow: { input: many(type<string>()) },
})

const drop = 'x'.repeat(64 * 1024)

export async function* drops(): AsyncGenerator<string> {
  for (;;) yield drop
}

/** Reads one message, then stops reading without closing the stream. */
export async function takeOne(all: AsyncIterable<string>): Promise<void> {
  for await (const one of all) {
    console.log(`took ${one.length}, and no more`)
    await new Promise(() => undefined)
  }
}
