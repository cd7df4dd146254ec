/** Polls the gateway while the dashboard is open, and provides the call rates of the selected namespace's services. */
import { createContext } from 'preact'
import type { ComponentChildren, VNode } from 'preact'
import { useContext } from 'preact/hooks'
import { systemClock } from '../../../../base/index.ts'
import type { DashboardTraffic } from '../../../api/index.ts'
import { pause, useLive } from '../components/live.ts'
import { useSession } from '../session/session.ts'
import { read } from './gateway.ts'
import { ratesOf } from './traffic.ts'
import type { Rate, Reading } from './traffic.ts'

export interface Rates {
  /** Rates over the last ten seconds. Undefined while the gateway does not respond. */
  readonly byService: ReadonlyMap<string, Rate> | undefined
  /** Calls per second of all services together, oldest first. */
  readonly totals: readonly { readonly at: number; readonly value: number | undefined }[]
}

const everyMs = 2000
const readingsKept = 6
const totalsKept = 60
const none: Rates = { byService: undefined, totals: [] }
const RatesContext = createContext(none)

export const useRates = (): Rates => useContext(RatesContext)

export function RatesProvider({ children }: { readonly children: ComponentChildren }): VNode {
  const session = useSession()
  const { value = none } = useLive<Rates>(
    async ({ signal, show }) => {
      let readings: readonly Reading[] = []
      let { totals } = none
      while (!signal.aborted) {
        const asked = read(session, 'traffic', {}, signal).then((answer) => answer.json() as Promise<DashboardTraffic>)
        const traffic = await asked.catch(() => undefined)
        const at = systemClock.wallMs()
        const first = readings[0]
        const last = readings.at(-1)
        const now = traffic && { ...traffic, at }
        const value = last && now && [...ratesOf(last, now).values()].reduce((sum, one) => sum + one.perSecond, 0)
        totals = [...totals, { at, value }].slice(-totalsKept)
        readings = now === undefined ? [] : [...readings, now].slice(1 - readingsKept)
        const rates = { byService: first && now && ratesOf(first, now), totals }
        show(() => rates)
        await pause(everyMs, signal)
      }
    },
    [session.client, session.namespace],
  )
  return <RatesContext.Provider value={value}>{children}</RatesContext.Provider>
}
