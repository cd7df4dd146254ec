/** The dispatch table and permission checks of the modules program, which deploys WebAssembly programs. */
import type { moduleMethods } from '../format/command.ts'
import { wasmFlag } from '../format/flags.ts'
import { moduleFields } from '../format/module-args.ts'
import { awaits, deploy, list, refuseCheck, remove, rollback } from '../programs/modules.ts'
import { anyUser } from './permissions.ts'
import type { PermissionCheck, Table } from './row.ts'

const mayDeploy: PermissionCheck = (gate, caller, args) => gate.program(caller, moduleFields(args.rest()).text('name'))

export const modulesTable: Table<typeof moduleMethods> = {
  commands: {
    deploy: { number: 1, flag: wasmFlag, bft: true, permission: mayDeploy, handler: deploy },
    rollback: { number: 2, flag: wasmFlag, bft: true, permission: mayDeploy, handler: rollback },
    remove: { number: 3, flag: wasmFlag, bft: true, permission: mayDeploy, handler: remove },
  },
  queries: {
    awaits: { flag: wasmFlag, bft: true, permission: anyUser, handler: awaits },
    list: { flag: wasmFlag, bft: true, permission: anyUser, handler: list },
    check: { flag: wasmFlag, bft: true, permission: mayDeploy, handler: refuseCheck },
  },
}
