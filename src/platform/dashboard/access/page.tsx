/** The dashboard's Access page. Root manages users, roles and invites; other users see their own roles. */
import type { VNode } from 'preact'
import { TabbedViews } from '../data/controls.tsx'
import { Command } from '../components/action.tsx'
import { Card, PageHead } from '../components/layout.tsx'
import { Loaded, Notice } from '../components/notice.tsx'
import { useSession } from '../session/session.ts'
import { PermissionCheck } from './permission-check.tsx'
import { Invites } from './invites.tsx'
import { RoleSummary } from './permissions.tsx'
import { rolesOf, useAccess } from './queries.ts'
import { Roles } from './roles.tsx'
import { Users } from './users.tsx'

const parts = { Users, Roles, Invites }

export function AccessPage(): VNode {
  const { isRoot, user } = useSession()
  return (
    <>
      <PageHead title="Access" />
      {user === '' && (
        <Notice>
          <div class="field">
            <p>
              <strong>Authentication is disabled:</strong> whoever reaches the cluster may do everything. Make a user
              root with a password and the role root, then enable it:
            </p>
            <Command words={['nitrostate', 'auth', 'enable']} />
          </div>
        </Notice>
      )}
      {isRoot ? <TabbedViews page="access" label="Parts of Access" views={parts} /> : <OwnRoles />}
    </>
  )
}

function OwnRoles(): VNode {
  const { user } = useSession()
  const [live] = useAccess((users) => rolesOf(users, user), [user])
  return (
    <>
      <Card title={`The roles of ${user}`}>
        <Loaded live={live}>
          {(roles) =>
            roles.length === 0 ? (
              <p class="empty">You have no role. Root can give you one.</p>
            ) : (
              roles.map((role) => <RoleSummary key={role.name} role={role} />)
            )
          }
        </Loaded>
      </Card>
      <PermissionCheck />
    </>
  )
}
