/** Implements `node.admin`. It signs orders with the node's own key, and audits the changes that are log commands. */
import { chooseStateRules, newDrawKeyRules } from '../../api/codec.ts'
import type { Admin, Deployments, Draws, SettingsAdmin } from '../../api/index.ts'
import { createClusterAdmin } from '../../wire/index.ts'
import type { CallSender } from '../../wire/index.ts'
import { changesNamed, rateNamed } from './audit-recorder.ts'
import type { RunAudited } from './audit-recorder.ts'
import type { AdminService } from './admin-service.ts'

/** The {@link Admin} of a node's own process. */
export function createNodeAdmin(
  sender: CallSender,
  service: AdminService,
  draws: Draws,
  deployments: Deployments,
  settings: SettingsAdmin,
  runAudited: RunAudited,
): Admin {
  const audited = <T>(method: string, name: string, work: () => Promise<T>): Promise<T> =>
    runAudited({ act: `modules.${method}`, object: typeof name === 'string' ? name : '' }, work)
  const local = createClusterAdmin(sender)
  return {
    ...local,
    newDrawKey: async (options) => {
      newDrawKeyRules.check(options, 'newDrawKey')
      const { signed, ...request } = options ?? {}
      if (signed !== undefined || !service.isBft) return local.newDrawKey(options)
      return local.newDrawKey({ ...request, signed: service.signKeyOrder(await draws.key(request)) })
    },
    chooseState: async (name, options) => {
      chooseStateRules.check(options, 'chooseState')
      const { signed = service.signChoice(name), ...request } = options ?? {}
      return local.chooseState(name, { ...request, signed })
    },
    ...deployments,
    ...settings,
    configure: (changes, options) =>
      runAudited({ act: 'cluster.configure', object: changesNamed(() => changes) }, () =>
        settings.configure(changes, options),
      ),
    setFuel: (signed, options) =>
      runAudited({ act: 'cluster.setFuel', object: rateNamed(signed) }, () => settings.setFuel(signed, options)),
    deployProgram: (name, ...rest) => audited('deploy', name, () => deployments.deployProgram(name, ...rest)),
    rollbackProgram: (name, options) => audited('rollback', name, () => deployments.rollbackProgram(name, options)),
    removeProgram: (name, options) => audited('remove', name, () => deployments.removeProgram(name, options)),
  }
}
