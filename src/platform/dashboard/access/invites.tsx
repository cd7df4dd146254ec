/** The dashboard's Invites tab: lists, creates and revokes invites. The text of a new invite is shown only once. */
import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { runsBft } from '../../../api/codec.ts'
import type { InviteInfo, InviteOptions } from '../../../api/index.ts'
import { Select } from '../data/controls.tsx'
import { usePolled } from '../data/refresh.ts'
import { Action, Command } from '../components/action.tsx'
import { Card, Field } from '../components/layout.tsx'
import { Badge, Loaded, Notice } from '../components/notice.tsx'
import { Table } from '../components/table.tsx'
import type { Column } from '../components/table.tsx'
import { useSession } from '../session/session.ts'
import { RoleField } from './permissions.tsx'

type Kind = InviteInfo['kind']

interface CreatedInvite {
  readonly kind: Kind
  readonly number: number
  readonly invite: string
}

const kinds = { user: 'A person', service: 'A service', member: 'A machine' } satisfies Record<Kind, string>

export function Invites(): VNode {
  const { client, mayManage } = useSession()
  const [made, setMade] = useState<CreatedInvite | undefined>(undefined)
  const [live, refresh] = usePolled((signal) => client.trust.invites({ signal }), [client])
  const revoke = ({ number, state }: InviteInfo): VNode => (
    <Action
      may={mayManage && state === 'open'}
      label="Revoke"
      title={`Revoke invite ${number}?`}
      look="danger"
      onDone={refresh}
      command={['nitrostate', 'trust', 'revoke', String(number)]}
      run={() => client.trust.revoke(number).then(() => setMade((one) => (one?.number === number ? undefined : one)))}
    >
      <p>The invite can no longer be used. Anyone who has already used it keeps access.</p>
    </Action>
  )
  const columns: Column<InviteInfo>[] = [
    { title: 'Invite', cell: ({ number }) => `No. ${number}` },
    { title: 'For', cell: ({ kind, name }) => (name === '' ? kinds[kind] : name) },
    { title: 'Used', cell: ({ used, uses }) => (uses === 0 ? 'any number of times' : `${used} of ${uses}`) },
    { title: 'State', cell: ({ state }) => <Badge tone={state === 'open' ? 'good' : 'plain'}>{state}</Badge> },
    { title: 'Actions', kind: 'actions', cell: revoke },
  ]
  const onMade = (one: CreatedInvite): void => {
    setMade(one)
    refresh()
  }
  return (
    <Card title="Invites" actions={<NewInvite onMade={onMade} />}>
      {made !== undefined && <InviteNotice made={made} />}
      <Loaded live={live}>
        {(rows) => (
          <Table
            label="Invites"
            columns={columns}
            rows={rows.toReversed()}
            keyOf={({ number }) => number}
            empty="There are no invites."
          />
        )}
      </Loaded>
    </Card>
  )
}

function InviteNotice({ made: { kind, number, invite } }: { readonly made: CreatedInvite }): VNode {
  const [where, words] = (
    {
      user: [
        'The person runs this, or pastes the invite into the login of this dashboard:',
        ['nitrostate', 'login', invite],
      ],
      service: ['The service needs this variable:', ['export', `NITROSTATE_INVITE=${invite}`]],
      member: ['Run this on the new machine:', ['nitrostate', 'server', '--data-dir', 'data', '--invite', invite]],
    } as const
  )[kind]
  return (
    <Notice tone="good">
      <div class="field">
        <p>
          <strong>Invite {number} is shown only this once, and whoever sees it can use it.</strong> {where}
        </p>
        <Command words={words} />
      </div>
    </Notice>
  )
}

const hourMs = 3_600_000
const times = [
  ['1', 'One hour'],
  ['24', 'One day'],
  ['168', 'One week'],
] as const

function NewInvite({ onMade }: { readonly onMade: (made: CreatedInvite) => void }): VNode {
  const { client, mayManage, namespace } = useSession()
  const [{ value: isBft }] = usePolled<boolean>(
    async (signal, known) => known ?? runsBft(await client.admin.status({ signal })),
    [client],
  )
  const offered = (Object.entries(kinds) as [Kind, string][]).filter(([one]) => one !== 'member' || isBft !== true)
  const [kind, setKind] = useState<Kind>('user')
  const [name, setName] = useState('')
  const [typedRole, setRole] = useState('')
  const [hours, setHours] = useState('1')
  const role = kind === 'member' || typedRole === '' ? undefined : typedRole
  const ttlMs = kind === 'service' || hours === '1' ? undefined : Number(hours) * hourMs
  const options: InviteOptions = { ...(kind === 'member' ? {} : { [kind]: name }), role, ttlMs }
  const flags = { user: options.user, service: options.service, role, ttl: ttlMs && `${hours}h` }
  const clear = (): void => {
    setName('')
    setRole('')
  }
  return (
    <Action
      may={mayManage}
      label="New invite"
      confirm="Make the invite"
      look="primary"
      onOpen={clear}
      command={[
        'nitrostate',
        'invite',
        ...Object.entries(flags).flatMap(([flag, value]) => (value === undefined ? [] : [`--${flag}=${value}`])),
      ]}
      run={async () => onMade({ kind, ...(await client.trust.invite(options)) })}
    >
      <Select label="For" options={offered} value={kind} onChoose={setKind} />
      {isBft === true && (
        <p class="muted">
          A BFT cluster has no invites for machines, because a Byzantine member could let in others. The operator adds a
          member with <code>nitrostate member add</code> and the operator's key.
        </p>
      )}
      {kind === 'user' && (
        <Field label="User" value={name} onInput={setName} required hint="The user is made if there is none." />
      )}
      {kind === 'service' && (
        <Field
          label="Service"
          value={name}
          onInput={setName}
          required
          hint={`As ${namespace}/billing. The invite is valid until it is revoked.`}
        />
      )}
      {kind !== 'member' && <RoleField value={typedRole} onInput={setRole} />}
      {kind === 'member' && <p>The machine becomes a member with a vote, and has all data.</p>}
      {kind !== 'service' && (
        <Select label="Single use, expires after" options={times} value={hours} onChoose={setHours} />
      )}
    </Action>
  )
}
