/**
 * The permission check on the dashboard's Access page. It answers questions such as "May ada call billing/refund?" and
 * names the role that allows it.
 */
import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { isNitroError, messageOf } from '../../../../base/index.ts'
import { Select } from '../data/controls.tsx'
import { keyOf } from '../data/keys.ts'
import { Card, Field } from '../components/layout.tsx'
import { Failure, Notice } from '../components/notice.tsx'
import { useSession } from '../session/session.ts'
import { callOf, permissionText, reasonsFor } from './grants.ts'
import type { Question, Reason } from './grants.ts'
import { rolesOf, useAccess } from './queries.ts'

type Operation = 'read' | 'write' | 'call'

interface CheckInput {
  readonly user: string
  readonly wish: Operation
  readonly what: string
}

const operations = (['read', 'write', 'call'] as const).map((wish) => [wish, wish] as const)

/** Users other than root can only ask about themselves. */
export function PermissionCheck(): VNode {
  const session = useSession()
  const [typed, setTyped] = useState<CheckInput>({ user: session.isRoot ? '' : session.user, wish: 'read', what: '' })
  const [asked, setAsked] = useState<CheckInput | undefined>(undefined)
  const { user, wish, what } = typed
  const ask = (event: Event): void => {
    event.preventDefault()
    setAsked(typed)
  }
  return (
    <Card title={session.isRoot ? 'May somebody do this?' : 'May I do this?'}>
      <form class="question" onSubmit={ask}>
        {session.isRoot && (
          <Field
            label="User"
            value={user}
            onInput={(one) => setTyped({ ...typed, user: one })}
            required
            placeholder="ada"
          />
        )}
        <Select
          label="Wants to"
          options={operations}
          value={wish}
          onChoose={(one) => setTyped({ ...typed, wish: one })}
        />
        <Field
          {...(wish === 'call'
            ? { label: 'Endpoint', placeholder: 'billing/refund' }
            : { label: 'Key', placeholder: 'shop/orders/7' })}
          value={what}
          onInput={(one) => setTyped({ ...typed, what: one })}
          required
        />
        <button type="submit">Ask</button>
      </form>
      {asked !== undefined && <Answer asked={asked} />}
    </Card>
  )
}

function Answer({ asked }: { readonly asked: CheckInput }): VNode {
  const session = useSession()
  const { user, wish, what } = asked
  const [{ value: roles, error }] = useAccess((users) => rolesOf(users, user), [user])
  let question: Question & { readonly name: string }
  try {
    question = wish === 'call' ? callOf(what, session.namespace) : { wish, key: keyOf(what), name: what }
  } catch (wrong) {
    return <Notice tone="warn">{messageOf(wrong)}</Notice>
  }
  if (isNitroError(error, 'UserNotFound')) return <Notice tone="warn">There is no user {user}.</Notice>
  if (roles === undefined || error !== undefined) return <Failure error={error} />
  const reasons = reasonsFor(roles, question)
  const action = (
    <>
      {wish} <code>{question.name}</code>
    </>
  )
  return (
    <Notice tone={reasons.length > 0 ? 'good' : 'warn'}>
      {reasons.length === 0 && (
        <p>
          <strong>No.</strong> None of the roles of {user} may {action}.
        </p>
      )}
      {reasons.length > 0 && (
        <p>
          <strong>Yes.</strong> {user} may {action}, by {reasons.map(reasonText).join('; and by ')}.
        </p>
      )}
      {session.user === '' && <p>This applies once authentication is enabled.</p>}
    </Notice>
  )
}

function reasonText({ role, permission }: Reason): string {
  if (permission === undefined) return 'the role root, which may do everything'
  const { verb, what } = permissionText(permission)
  return `the role ${role}, which may ${verb} ${what}`
}
