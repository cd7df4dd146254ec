/** Has the cluster end the login that the user has just left, and says what became of that. */
import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { useLive } from '../components/live.ts'
import { Notice } from '../components/notice.tsx'
import { endLogin } from '../session/connection.ts'
import { logoutFailure } from '../session/logout.ts'

export function LogoutNotice({ token }: { readonly token: string }): VNode {
  const [attempt, setAttempt] = useState(0)
  const { value: hasEnded, error } = useLive<true>(
    ({ show }) => endLogin(token).then(() => show(() => true)),
    [token, attempt],
  )
  if (hasEnded) return <Notice tone="good">You are logged out.</Notice>
  if (error === undefined) return <Notice>Ending the login… Keep this tab open.</Notice>
  const { text, mayRetry } = logoutFailure(error)
  return (
    <Notice tone="warn">
      <div class="stack">
        <p>{text}</p>
        {mayRetry && (
          <button type="button" class="small" onClick={() => setAttempt(attempt + 1)}>
            Try again
          </button>
        )}
      </div>
    </Notice>
  )
}
