/** Lets a test lose the answers on a tab's link to the gateway, and move the tab's clock past a deadline. */
import type { WebSocketRoute } from 'playwright-core'
import { button, fillIn } from './actions.ts'
import type { Tab } from './tab.ts'

export interface FaultyLink {
  /** Requests still arrive at the cluster, but the page receives nothing. */
  loseAnswers(): void
  /** Lets this much time pass for the page, and then lets it reconnect. */
  mendAfter(ms: number): Promise<void>
}

/** Reloads the page. */
export async function faultyLinkOf({ page }: Tab): Promise<FaultyLink> {
  const sockets: WebSocketRoute[] = []
  let isLosing = false
  await page.clock.install()
  await page.routeWebSocket(/v1\/link/, (socket) => {
    sockets.push(socket)
    socket.connectToServer().onMessage((message) => isLosing || socket.send(message))
  })
  await page.reload()
  return {
    loseAnswers: () => void (isLosing = true),
    async mendAfter(ms) {
      await page.clock.fastForward(ms)
      await Promise.all(sockets.splice(0).map((socket) => socket.close()))
      isLosing = false
    },
  }
}

/** A client opens its session with its first write, which needs an answer. This tries to create a key that exists. */
export async function openSession(tab: Tab, existingKey: string): Promise<void> {
  const dialog = await fillIn(tab, 'New key', { Key: existingKey })
  await button(dialog, 'Create').click()
  await tab.shows('already; open it to change it')
  await button(dialog, 'Cancel').click()
}
