/** The dashboard's Roles tab: lists roles and edits the selected one, which the URL parameter `role` names. */
import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { latin1 } from '../../../../base/index.ts'
import type { Access, AuthRole, Permission } from '../../../api/index.ts'
import { allowCalls, forbidCalls, withoutDiscoveryPermissions } from '../../service/codec.ts'
import { cliCommand } from '../data/changes.ts'
import { Detail, Filter, TruncationHint, Select } from '../data/controls.tsx'
import { keyOf } from '../data/keys.ts'
import { Action } from '../components/action.tsx'
import { Field } from '../components/layout.tsx'
import { Loaded, Notice } from '../components/notice.tsx'
import { go, useRoute } from '../components/route.ts'
import { Table } from '../components/table.tsx'
import type { Column } from '../components/table.tsx'
import { useSession } from '../session/session.ts'
import { committed } from '../session/current-user.ts'
import { commandOf, isSameScope, keysOf, scopeOf } from './grants.ts'
import type { Scope } from './grants.ts'
import { PermissionList, PermissionLine, roleHref } from './permissions.tsx'
import { readSome, useAccess } from './queries.ts'

export function Roles(): VNode {
  const { client, mayManage } = useSession()
  const chosen = useRoute().query.get('role') || undefined
  const [typed, setTyped] = useState('')
  const [added, setAdded] = useState('')
  const [live, refresh] = useAccess(
    async (users) => readSome(await users.roleList(committed), typed, (name) => users.roleGet(name, committed)),
    [typed],
  )
  const name = (role: AuthRole): VNode => (
    <a class="name" href={roleHref(role.name)} aria-current={role.name === chosen ? 'true' : undefined}>
      {role.name}
    </a>
  )
  const columns: Column<AuthRole>[] = [
    { title: 'Role', cell: name },
    { title: 'May', cell: (role) => <PermissionList role={role} most={2} /> },
  ]
  return (
    <div class={chosen === undefined ? 'browser' : 'browser split'}>
      <section class="card roles" aria-label="Roles">
        <div class="row">
          <Filter label="Names that contain" value={typed} onInput={setTyped} />
          <Action
            may={mayManage}
            label="New role"
            confirm="Add"
            look="primary"
            onOpen={() => setAdded('')}
            command={cliCommand('role add', [added])}
            run={() => client.auth.roleAdd(added).then(refresh)}
            onDone={() => go(roleHref(added))}
          >
            <Field label="Name" value={added} onInput={setAdded} required />
          </Action>
        </div>
        <Loaded live={live}>
          {({ rows, count }) => (
            <>
              <Table
                label="Roles"
                columns={columns}
                rows={rows}
                keyOf={(role) => role.name}
                empty="There are no roles."
              />
              <TruncationHint count={count} />
            </>
          )}
        </Loaded>
      </section>
      {chosen !== undefined && <Role key={chosen} name={chosen} onChange={refresh} />}
    </div>
  )
}

function Role({ name, onChange }: { readonly name: string; readonly onChange: () => void }): VNode {
  const { client, mayManage } = useSession()
  const { auth } = client
  const [live, refresh] = useAccess((users) => users.roleGet(name, committed), [name])
  const onDone = (): void => {
    refresh()
    onChange()
  }
  const deleted = (): void => {
    onChange()
    go(roleHref())
  }
  const may = mayManage && name !== 'root'
  const revoke = (permission: Permission): VNode => {
    const scope = scopeOf(permission)
    const run = (): Promise<void> =>
      scope.kind === 'service'
        ? forbidCalls(auth, name, scope.key)
        : auth.roleRevokePermission(name, permission.key, permission.rangeEnd)
    return (
      <Action
        may={may}
        label="Revoke"
        title={`Revoke this permission of ${name}?`}
        run={run}
        onDone={onDone}
        command={commandOf(name, scope)}
      >
        <p>
          The role {name} may no longer <PermissionLine permission={permission} />, unless another of its permissions
          allows it.
        </p>
      </Action>
    )
  }
  const columns: Column<Permission>[] = [
    { title: 'May', cell: (permission) => <PermissionLine permission={permission} /> },
    { title: 'Actions', kind: 'actions', cell: revoke },
  ]
  const idOf = ({ key, rangeEnd }: Permission): string => JSON.stringify([latin1(key), rangeEnd && latin1(rangeEnd)])
  return (
    <Detail label="Role" title={name} back={roleHref()}>
      <Loaded live={live}>
        {(role) => (
          <>
            <Table
              label="Permissions"
              columns={columns}
              rows={withoutDiscoveryPermissions(role)}
              keyOf={idOf}
              empty="This role allows nothing."
            />
            <div class="row">
              {may && <Grant role={role} onDone={onDone} />}
              <Action
                may={may}
                label="Delete"
                title={`Delete the role ${name}?`}
                look="danger"
                onDone={deleted}
                command={cliCommand('role delete', [name])}
                run={() => auth.roleDelete(name)}
              >
                <p>All users who have it lose it.</p>
              </Action>
            </div>
          </>
        )}
      </Loaded>
    </Detail>
  )
}

/** For each kind its title, and the label of its field. */
const kinds: Readonly<Record<Scope['kind'], readonly [string, string]>> = {
  prefix: ['Keys with a prefix', 'Prefix'],
  key: ['One key', 'Key'],
  range: ['A range of keys', 'First key'],
  from: ['All keys from one on', 'First key'],
  all: ['All keys', ''],
  service: ['Calls of a service', 'Service'],
  program: ['A program', 'Program'],
}

const accesses = [
  ['read', 'Read'],
  ['readwrite', 'Read and write'],
  ['write', 'Write'],
] as const

function Grant(props: { readonly role: AuthRole; readonly onDone: () => void }): VNode {
  const {
    role: { name: role, permissions },
    onDone,
  } = props
  const { client, namespace } = useSession()
  const [kind, setKind] = useState<Scope['kind']>('prefix')
  const [wanted, setWanted] = useState<Access>('read')
  const [key, setKey] = useState('')
  const [end, setEnd] = useState('')
  const scope = { kind, key: keyOf(key), end: keyOf(end) }
  const access = kind === 'service' ? 'read' : wanted
  const run = async (): Promise<void> =>
    kind === 'service'
      ? allowCalls(client.auth, role, key)
      : client.auth.roleGrantPermission(role, { access, ...keysOf(scope) })
  const replaced = permissions.find((one) => one.access !== access && isSameScope(scopeOf(one), scope))
  const options = (Object.keys(kinds) as Scope['kind'][]).map((one) => [one, kinds[one][0]] as const)
  const hint = `With its namespace: ${namespace}/billing. Or one endpoint, ${namespace}/billing/refund, or all services, ${namespace}.`
  return (
    <Action
      may={true}
      label="Add a permission"
      confirm="Allow"
      look="primary"
      run={run}
      onDone={onDone}
      onOpen={() => setKey('')}
      command={commandOf(role, scope, access)}
    >
      <Select label="For" options={options} value={kind} onChoose={setKind} />
      {kind !== 'all' && (
        <Field
          label={kinds[kind][1]}
          value={key}
          onInput={setKey}
          required
          hint={kind === 'service' ? hint : undefined}
        />
      )}
      {kind === 'range' && <Field label="End key (exclusive)" value={end} onInput={setEnd} required />}
      {kind !== 'service' && <Select label="Access" options={accesses} value={wanted} onChoose={setWanted} />}
      {replaced !== undefined && (
        <Notice tone="warn">
          This replaces the permission to <PermissionLine permission={replaced} />.
        </Notice>
      )}
    </Action>
  )
}
