/** Dashboard components that list a role's permissions, and the input field for a role name. */
import type { ComponentChildren, VNode } from 'preact'
import { useId } from 'preact/hooks'
import type { AuthRole, Permission } from '../../../api/index.ts'
import { withoutDiscoveryPermissions } from '../../service/codec.ts'
import { hrefOf } from '../components/route.ts'
import { rowsPerPage } from '../components/table.tsx'
import { committed } from '../session/current-user.ts'
import { permissionText } from './grants.ts'
import { useAccess } from './queries.ts'

export const roleHref = (role?: string): string => hrefOf('access', ['roles'], { role })

export function PermissionLine({ permission }: { readonly permission: Permission }): VNode {
  const { verb, what } = permissionText(permission)
  return (
    <span>
      <strong>{verb}</strong> {what}
    </span>
  )
}

/** The first `most` permissions of a role. */
export function PermissionList({ role, most = Infinity }: { readonly role: AuthRole; readonly most?: number }): VNode {
  const all = withoutDiscoveryPermissions(role)
  if (role.name === 'root' || all.length === 0)
    return <p class="muted">{role.name === 'root' ? 'everything' : 'nothing'}</p>
  return (
    <ul class="allowed">
      {all.slice(0, most).map((permission) => (
        <li>
          <PermissionLine permission={permission} />
        </li>
      ))}
      {all.length > most && <li class="muted">and {all.length - most} more</li>}
    </ul>
  )
}

export interface RoleSummaryProps {
  readonly role: AuthRole
  readonly href?: string | undefined
  readonly action?: ComponentChildren
}

export function RoleSummary({ role, href, action }: RoleSummaryProps): VNode {
  return (
    <div class="role" role="group" aria-label={`Role ${role.name}`}>
      <div class="row">
        <h3>{href === undefined ? role.name : <a href={href}>{role.name}</a>}</h3>
        {action}
      </div>
      <PermissionList role={role} />
    </div>
  )
}

export interface RoleFieldProps {
  readonly value: string
  readonly onInput: (value: string) => void
  readonly required?: boolean
}

/** An input field that suggests existing roles. */
export function RoleField({ value, onInput, required = false }: RoleFieldProps): VNode {
  const id = useId()
  const [{ value: names = [] }] = useAccess((users) => users.roleList(committed), [])
  const suggested = [...new Set([...names, 'root'])].filter((name) => name.includes(value)).slice(0, rowsPerPage)
  return (
    <div class="field">
      <label for={id}>Role</label>
      <input
        id={id}
        list={`${id}-roles`}
        value={value}
        required={required}
        autocomplete="off"
        onInput={(event) => onInput(event.currentTarget.value)}
      />
      <datalist id={`${id}-roles`}>
        {suggested.map((name) => (
          <option value={name} />
        ))}
      </datalist>
    </div>
  )
}
