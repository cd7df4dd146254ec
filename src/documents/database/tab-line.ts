/**
 * Connects the browser tabs of one device over a BroadcastChannel, so that they share presence and document changes
 * even offline. Each tab runs a relay whose peers are the other tabs.
 */
import { silentMetrics } from '../../../base/index.ts'
import type { Clock, Scheduler, Timer } from '../../../base/index.ts'
import { Relay } from '../../../net/gossip/rooms.ts'
import type { Line } from '../../../net/gossip/rooms.ts'
import type { Channel, Tabs } from './tabs.ts'

/** How often a tab checks that the tabs it has heard from are still alive. */
const rollCallMs = 3_000

/** A message without a frame asks the tab `to`, or all tabs, for their presence state. */
interface Note {
  readonly from?: unknown
  readonly to?: unknown
  readonly frame?: unknown
}

export interface TabLineParts {
  readonly own: string
  readonly tabs: Pick<Tabs, 'ended'>
  readonly channel: () => Channel
  readonly clock: Clock
  readonly scheduler: Scheduler
}

export function tabLine({ own, tabs, clock, scheduler, ...parts }: TabLineParts): Line {
  const open: Line['open'] = (listener) => {
    const channel = parts.channel()
    const say = channel.postMessage.bind(channel)
    const relay = new Relay({
      clock,
      scheduler,
      metrics: silentMetrics,
      spread: (frame, _, to) => say({ from: own, to, frame }),
    })
    const heard = new Set<string>()
    let timer: Timer | undefined
    const rollCall = async (): Promise<void> => {
      for (const tab of await tabs.ended(heard).catch(() => [])) {
        heard.delete(tab)
        relay.lose(tab)
      }
      timer = heard.size === 0 ? undefined : scheduler.after(rollCallMs, () => void rollCall())
    }
    channel.addEventListener('message', ({ data }) => {
      const { from, to = own, frame } = Object(data) as Note
      if (typeof from !== 'string' || to !== own) return
      // Ask for its state: we may have dropped the tab as dead while the browser had it suspended.
      if (!heard.has(from)) say({ from: own, to: from })
      heard.add(from)
      timer ??= scheduler.after(rollCallMs, () => void rollCall())
      if (frame instanceof Uint8Array) relay.hear(from, frame)
      else for (const one of relay.shownHere()) say({ from: own, to: from, frame: one })
    })
    say({ from: own })
    const end = relay.line('tabs').open(listener)
    const close = (): void => {
      end.close()
      heard.clear()
      timer?.cancel()
      channel.close()
    }
    return { ...end, close }
  }
  return { kind: 'tabs', open }
}
