/** The dashboard's login form, and the frame around the screens that are shown before login. */
import type { ComponentChildren, VNode } from 'preact'
import { useContext, useState } from 'preact/hooks'
import { DataDirContext, useAttempt } from '../components/action.tsx'
import { commandLine, withDataDir } from '../components/format.ts'
import { Field } from '../components/layout.tsx'
import { Failure, Notice } from '../components/notice.tsx'
import type { Login } from '../session/login.ts'
import { LogoutNotice } from './logout.tsx'

export function LoginLayout({
  title,
  children,
}: {
  readonly title: string
  readonly children?: ComponentChildren
}): VNode {
  return (
    <main class="gate">
      <p class="brand">
        <img src="icon.svg" alt="" width="32" height="32" />
        NitroState
      </p>
      <div class="card">
        <h1>{title}</h1>
        {children}
      </div>
    </main>
  )
}

export function LinkNeeded(): VNode {
  return (
    <LoginLayout title="This dashboard needs its link">
      <p>
        Open the whole link that <code>nitrostate gateway dashboard</code> has printed. It works in one browser, until
        the command ends. For a new link, start the command again.
      </p>
    </LoginLayout>
  )
}

export function SocketNeeded(): VNode {
  return (
    <LoginLayout title="The page cannot open a WebSocket">
      <p>
        The dashboard answers other requests. If there is a proxy in between, it must pass <code>Upgrade</code> on, and
        translate <code>Origin</code>. The reference on the dashboard's port has a configuration for nginx.
      </p>
    </LoginLayout>
  )
}

const loginMethods = { password: 'Password', device: 'Invite', token: 'Token' } as const
type LoginMethod = keyof typeof loginMethods

export interface LoginFormProps {
  /** Whether an earlier login has expired or been revoked. */
  readonly hasEnded: boolean
  /** The token of the login that the user has just logged out of. */
  readonly leftToken: string | undefined
  /** Rejects if the login fails. */
  readonly logIn: (login: Login) => Promise<void>
}

export function LoginForm({ hasEnded, leftToken, logIn }: LoginFormProps): VNode {
  const [way, setWay] = useState<LoginMethod>('password')
  return (
    <LoginLayout title="Log in">
      {hasEnded && <Notice tone="warn">Your login has ended. Log in again to go on where you were.</Notice>}
      {leftToken !== undefined && <LogoutNotice token={leftToken} />}
      <div class="ways" role="group" aria-label="Log in with">
        {(Object.keys(loginMethods) as LoginMethod[]).map((one) => (
          <button type="button" aria-pressed={one === way} onClick={() => setWay(one)}>
            {loginMethods[one]}
          </button>
        ))}
      </div>
      <CredentialsForm key={way} way={way} logIn={logIn} />
    </LoginLayout>
  )
}

function loginOf(way: LoginMethod, user: string, secret: string): Login {
  if (way === 'password') return { kind: way, user, password: secret }
  // People paste the whole line that they were given.
  const word = secret.trim().split(/\s+/).at(-1) ?? ''
  return way === 'token' ? { kind: way, token: word } : { kind: way, invite: /nsi1\S*/.exec(secret)?.[0] ?? word }
}

function InviteCommand(): VNode {
  return <code>{commandLine(withDataDir(['nitrostate', 'invite', '--user', 'NAME'], useContext(DataDirContext)))}</code>
}

const hints: Readonly<Record<LoginMethod, ComponentChildren>> = {
  password: undefined,
  device: (
    <>
      <InviteCommand /> makes one. This browser stays logged in until you log out.
    </>
  ),
  token: 'A token from your OIDC provider or from the cluster. It is used in this tab until it expires.',
}

function CredentialsForm({
  way,
  logIn,
}: {
  readonly way: LoginMethod
  readonly logIn: LoginFormProps['logIn']
}): VNode {
  const [user, setUser] = useState('')
  const [secret, setSecret] = useState('')
  const { isBusy, error, start } = useAttempt()
  const submit = (event: Event): void => {
    event.preventDefault()
    start(() => logIn(loginOf(way, user, secret)))
  }
  return (
    <form class="stack" onSubmit={submit}>
      {way === 'password' && <Field label="User" value={user} onInput={setUser} autocomplete="username" required />}
      <Field
        label={loginMethods[way]}
        type="password"
        value={secret}
        onInput={setSecret}
        autocomplete={way === 'password' ? 'current-password' : 'off'}
        hint={hints[way]}
        required
      />
      <Failure error={error} />
      <button type="submit" class="primary" aria-busy={isBusy}>
        Log in
      </button>
    </form>
  )
}
