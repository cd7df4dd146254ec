/** The dashboard's Users tab: lists users and edits the selected one, which the URL parameter `user` names. */
import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { NitroError } from '../../../../base/index.ts'
import type { AuthUser } from '../../../api/index.ts'
import { cliCommand } from '../data/changes.ts'
import { Detail, Filter, TruncationHint } from '../data/controls.tsx'
import { Action } from '../components/action.tsx'
import { Field } from '../components/layout.tsx'
import { Badge, Loaded } from '../components/notice.tsx'
import { go, hrefOf, useRoute } from '../components/route.ts'
import { Table } from '../components/table.tsx'
import type { Column } from '../components/table.tsx'
import { useSession } from '../session/session.ts'
import { committed } from '../session/current-user.ts'
import { PermissionCheck } from './permission-check.tsx'
import { RoleField, RoleSummary, roleHref } from './permissions.tsx'
import { readRole, readSome, useAccess } from './queries.ts'

export const userHref = (user?: string): string => hrefOf('access', [], { user })
const rolesShownMax = 5

export function Users(): VNode {
  const chosen = useRoute().query.get('user') || undefined
  const [typed, setTyped] = useState('')
  const [live, refresh] = useAccess(
    async (users) => readSome(await users.userList(committed), typed, (name) => users.userGet(name, committed)),
    [typed],
  )
  const name = (user: AuthUser): VNode => (
    <a class="name" href={userHref(user.name)} aria-current={user.name === chosen ? 'true' : undefined}>
      {user.name}
    </a>
  )
  const roles = (user: AuthUser): VNode => (
    <div class="names">
      {user.roles.slice(0, rolesShownMax).map((role) => (
        <Badge tone={role === 'root' ? 'warn' : 'plain'}>{role}</Badge>
      ))}
      {user.roles.length === 0 && <span class="muted">none</span>}
      {user.roles.length > rolesShownMax && <span class="muted">and {user.roles.length - rolesShownMax} more</span>}
    </div>
  )
  const columns: Column<AuthUser>[] = [
    { title: 'User', cell: name },
    { title: 'Roles', cell: roles },
  ]
  return (
    <>
      {chosen === undefined && <PermissionCheck />}
      <div class={chosen === undefined ? 'browser' : 'browser split'}>
        <section class="card" aria-label="Users">
          <div class="row">
            <Filter label="Names that contain" value={typed} onInput={setTyped} />
            <NewUser onChange={refresh} />
          </div>
          <Loaded live={live}>
            {({ rows, count }) => (
              <>
                <Table
                  label="Users"
                  columns={columns}
                  rows={rows}
                  keyOf={(user) => user.name}
                  empty="There are no users."
                />
                <TruncationHint count={count} />
              </>
            )}
          </Loaded>
        </section>
        {chosen !== undefined && <User key={chosen} name={chosen} onChange={refresh} />}
      </div>
    </>
  )
}

function NewUser({ onChange }: { readonly onChange: () => void }): VNode {
  const { client, mayManage } = useSession()
  const [name, setName] = useState('')
  const [password, setPassword] = useState('')
  const clear = (): void => {
    setName('')
    setPassword('')
  }
  const done = (): void => {
    clear()
    onChange()
    go(userHref(name))
  }
  return (
    <Action
      may={mayManage}
      label="New user"
      confirm="Add"
      look="primary"
      onOpen={clear}
      onDone={done}
      command={cliCommand('user add', [name], password === '' ? ['--no-password'] : [])}
      run={() => client.auth.userAdd(name, password === '' ? { noPassword: true } : { password })}
    >
      <Field label="Name" value={name} onInput={setName} required />
      <Field
        label="Password"
        type="password"
        autocomplete="new-password"
        value={password}
        onInput={setPassword}
        hint="Without one, the user can only log in with an invite or through an OIDC provider."
      />
    </Action>
  )
}

function User({ name, onChange }: { readonly name: string; readonly onChange: () => void }): VNode {
  const { client, mayManage, user: self } = useSession()
  const [role, setRole] = useState('')
  const [live, refresh] = useAccess(
    async (users) => {
      const user = await users.userGet(name, committed)
      return { user, roles: await Promise.all(user.roles.map((one) => readRole(users, one))) }
    },
    [name],
  )
  const onDone = (): void => {
    refresh()
    onChange()
  }
  const deleted = (): void => {
    onChange()
    go(userHref())
  }
  // While authentication is enabled, the user root must exist and have the root role.
  const isNeeded = name === 'root' && self !== ''
  const take = (taken: string): VNode => (
    <Action
      may={mayManage && !(isNeeded && taken === 'root')}
      label="Take away"
      title={`Take ${taken} from ${name}?`}
      onDone={onDone}
      command={cliCommand('user revoke-role', [name, taken])}
      run={() => client.auth.userRevokeRole(name, taken)}
    >
      {name === self && <p>This is you. You lose at once what only this role allows.</p>}
    </Action>
  )
  return (
    <Detail label="User" title={name} back={userHref()}>
      <Loaded live={live}>
        {({ user, roles }) => (
          <>
            <p class="muted">{user.noPassword ? 'Has no password.' : 'Has a password.'}</p>
            {roles.length === 0 && <p class="empty">Without a role, this user may do nothing.</p>}
            {roles.map((one) => (
              <RoleSummary
                key={one.name}
                role={one}
                href={one.name === 'root' ? undefined : roleHref(one.name)}
                action={take(one.name)}
              />
            ))}
            <div class="row">
              <Action
                may={mayManage}
                label="Give a role"
                confirm="Give"
                look="primary"
                onOpen={() => setRole('')}
                onDone={onDone}
                command={cliCommand('user grant-role', [name, role])}
                run={() => client.auth.userGrantRole(name, role)}
              >
                <RoleField value={role} onInput={setRole} required />
              </Action>
              {!user.noPassword && <Password name={name} />}
              <Action
                may={mayManage && !isNeeded}
                label="Delete"
                title={`Delete the user ${name}?`}
                look="danger"
                onDone={deleted}
                command={cliCommand('user delete', [name])}
                run={() => client.auth.userDelete(name)}
              >
                <p>All logins and identities of this user end at once.</p>
              </Action>
            </div>
          </>
        )}
      </Loaded>
    </Detail>
  )
}

function Password({ name }: { readonly name: string }): VNode {
  const { client, mayManage } = useSession()
  const [password, setPassword] = useState('')
  const [repeated, setRepeated] = useState('')
  const clear = (): void => {
    setPassword('')
    setRepeated('')
  }
  const run = async (): Promise<void> => {
    if (password !== repeated) throw new NitroError('InvalidArgument', 'the two passwords differ')
    await client.auth.userChangePassword(name, password)
  }
  const secret = { type: 'password', autocomplete: 'new-password', required: true } as const
  return (
    <Action
      may={mayManage}
      label="Change password"
      confirm="Change"
      run={run}
      onOpen={clear}
      onDone={clear}
      command={cliCommand('user passwd', [name])}
    >
      <Field
        {...secret}
        label="New password"
        value={password}
        onInput={setPassword}
        hint={`${name} must log in again everywhere.`}
      />
      <Field {...secret} label="Once more" value={repeated} onInput={setRepeated} />
    </Action>
  )
}
