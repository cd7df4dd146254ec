/** The dashboard's root component: connects, shows the login form if needed, and then shows the pages. */
import type { VNode } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { NitroError, isNitroError } from '../../../../base/index.ts'
import type { DashboardSettings } from '../../../api/index.ts'
import { DataDirContext } from '../components/action.tsx'
import { pause } from '../components/live.ts'
import { Failure } from '../components/notice.tsx'
import { UnsavedContext, editsOf } from '../components/unsaved.tsx'
import type { UnsavedEdits } from '../components/unsaved.tsx'
import { forgetLogin, isLoginError, linkedLogin, savedLogin, savedToken, takeLink } from '../session/login.ts'
import type { Login } from '../session/login.ts'
import type { CurrentUser } from '../session/rights.ts'
import { openConnection, loggedOut, monitorConnection } from '../session/connection.ts'
import type { Connection } from '../session/connection.ts'
import { SocketWithSecret, exchangeSecret, fetchSettings, onSecretChecked } from '../session/secret.ts'
import { LinkNeeded, LoginLayout, LoginForm, SocketNeeded } from './login.tsx'
import { Shell } from './shell.tsx'

type State =
  | { readonly at: 'start'; readonly error?: unknown; readonly lacksSocket?: boolean }
  | {
      readonly at: 'login'
      readonly settings: DashboardSettings
      readonly hasEnded: boolean
      readonly leftToken?: string | undefined
    }
  | {
      readonly at: 'pages'
      readonly settings: DashboardSettings
      readonly visit: Connection
      readonly who: CurrentUser
    }

const deviceLoginTimeoutMs = 3000

type Show = (state: State) => void

export function App(): VNode {
  const [state, show] = useState<State>({ at: 'start' })
  const [edits] = useState(() => new Map<string, UnsavedEdits>())
  const [needsLink, setNeedsLink] = useState(false)
  useEffect(() => {
    onSecretChecked(setNeedsLink)
    void start(show)
  }, [])
  if (needsLink) return <LinkNeeded />
  if (state.at === 'start') {
    if (state.lacksSocket === true) return <SocketNeeded />
    return (
      <LoginLayout title={state.error === undefined ? 'Connecting…' : 'The cluster does not answer'}>
        <Failure error={state.error} />
        {state.error !== undefined && (
          <p class="muted">The page tries again by itself. To log in, it needs a majority of the members.</p>
        )}
      </LoginLayout>
    )
  }
  const { settings } = state
  if (state.at === 'pages') {
    const { client, ending } = state.visit
    return (
      <UnsavedContext.Provider value={editsOf(edits, state.who.user)}>
        <DataDirContext.Provider value={settings.dataDir}>
          <Shell settings={settings} client={client} who={state.who} logOut={() => ending.abort(loggedOut)} />
        </DataDirContext.Provider>
      </UnsavedContext.Provider>
    )
  }
  return (
    <DataDirContext.Provider value={settings.dataDir}>
      <LoginForm
        hasEnded={state.hasEnded}
        leftToken={state.leftToken}
        logIn={async (login) => void run(show, settings, await openConnection(login))}
      />
    </DataDirContext.Provider>
  )
}

/** Connects with the login of the link, or else with the one that the browser has saved, if any. */
async function start(show: Show): Promise<void> {
  const never = new AbortController().signal
  const link = takeLink()
  const linked = linkedLogin(link.get('invite'))
  for (;;) {
    const kept = linked ?? savedLogin()
    let login: Login = kept.kind === 'device' ? { ...kept, token: undefined } : kept
    let settings: DashboardSettings | undefined
    try {
      const secret = link.get('secret')
      if (secret !== null) await exchangeSecret(secret)
      link.delete('secret')
      const answer = await fetchSettings()
      if (!answer.ok) throw new NitroError('Unavailable', `the gateway answers ${answer.status}`)
      settings = (await answer.json()) as DashboardSettings
      if (kept.kind !== 'device' || kept.token === undefined) {
        void run(show, settings, await openConnection(login))
        return
      }
      // A device login needs a quorum, but the device's last token works without one.
      const visit = await openConnection(login, deviceLoginTimeoutMs).catch((error: unknown) => {
        if (isLoginError(error)) throw error
        login = kept
        return openConnection(login)
      })
      void run(show, settings, visit)
      return
    } catch (error) {
      if (settings !== undefined && isLoginError(error)) {
        forgetLogin(login, false)
        if (savedLogin().kind === 'device' && login === kept) continue
        return show({ at: 'login', settings, hasEnded: login.kind !== 'none' })
      }
      show({ at: 'start', error, lacksSocket: settings !== undefined && !SocketWithSecret.hasOpened })
      await pause(isNitroError(error) ? 1000 : 3000, never)
    }
  }
}

async function run(show: Show, settings: DashboardSettings, visit: Connection): Promise<void> {
  const { client, login, ending } = visit
  const showPages = (who: CurrentUser): void => show({ at: 'pages', settings, visit, who })
  ending.signal.addEventListener('abort', () => {
    const isLeaving = ending.signal.reason === loggedOut
    // The client has no token while it renews one.
    const leftToken = isLeaving ? (client.token ?? savedToken() ?? '') : undefined
    forgetLogin(login, isLeaving)
    if (login.kind === 'device' && savedLogin().kind === 'device') {
      show({ at: 'start' })
      void start(show)
    } else show({ at: 'login', settings, hasEnded: login.kind !== 'none' && !isLeaving, leftToken })
  })
  showPages(visit.who)
  await monitorConnection(visit, showPages)
}
