/** Implements `node.admin` for a node in this process, by calling its admin service directly. */
import { NitroError } from '../../../base/index.ts'
import { addMemberRules, checkLocalRequest, chooseStateRules, newDrawKeyRules, snapshotRules } from '../../api/codec.ts'
import type { Admin, Deployments, Draws, RequestOptions, SettingsAdmin } from '../../api/index.ts'
import type { CallParams, CallValue } from '../../wire/index.ts'
import { allowSecret } from '../backups/with-secret.ts'
import { auditedCall, changesNamed, rateNamed, runUnaudited } from './audit-recorder.ts'
import type { RunAudited } from './audit-recorder.ts'
import type { AdminService } from './admin-service.ts'

/** The part of `Admin` that is served by control calls rather than by log commands. */
export type ClusterAdmin = Omit<Admin, keyof Deployments | keyof SettingsAdmin>

/** The {@link Admin} of a node's own process. */
export function createNodeAdmin(
  service: AdminService,
  draws: Draws,
  deployments: Deployments,
  settings: SettingsAdmin,
  runAudited: RunAudited,
): Admin {
  const audited = <T>(method: string, name: string, work: () => Promise<T>): Promise<T> =>
    runAudited({ act: `modules.${method}`, object: typeof name === 'string' ? name : '' }, work)
  const local = localAdmin(service, runAudited, (name) => service.signChoice(name))
  return {
    ...local,
    newDrawKey: async (options) => {
      newDrawKeyRules.check(options, 'newDrawKey')
      const { signed, ...request } = options ?? {}
      if (signed !== undefined || !service.isBft) return local.newDrawKey(options)
      return local.newDrawKey({ ...request, signed: service.signKeyOrder(await draws.key(request)) })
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

/** Asks `service` directly; changes still go through the leader. `signChoice` is for the owner of the process. */
export function localAdmin(
  service: AdminService,
  runAudited: RunAudited = runUnaudited,
  signChoice?: (name: string) => Uint8Array | undefined,
): ClusterAdmin {
  const change = async (method: string, params: CallParams, options?: RequestOptions): Promise<CallValue> => {
    checkLocalRequest(options, method)
    const { timeoutMs } = options ?? {}
    const asked = timeoutMs === undefined ? params : { ...params, timeoutMs }
    return runAudited(auditedCall(method, params), () => service.call(method, asked))
  }
  return {
    status: (options) => answer('status', options, () => service.status()),
    members: (options) => answer('members', options, () => service.members()),
    card: (options) => answer('card', options, () => service.card()),
    changeMembers: async (signed, options) => void (await change('changeMembers', { signed }, options)),
    watches: (options) => answer('watches', options, () => service.watches()),
    hash: (options) => answer('hash', options, () => service.hash()),
    addMember: async (name, address, options) => {
      addMemberRules.check(options, 'addMember')
      const target = options?.learner === true ? 'learner' : 'voter'
      await change('addMember', { name, address, target }, options)
    },
    promoteMember: async (name, options) => void (await change('promoteMember', { name }, options)),
    updateMember: async (name, address, options) => void (await change('updateMember', { name, address }, options)),
    removeMember: async (name, options) => void (await change('removeMember', { name }, options)),
    replaceMember: async (name, address, options) => void (await change('replaceMember', { name, address }, options)),
    transferLeadership: async (to, options) => {
      const leader = await change('transferLeadership', { to }, options)
      if (typeof leader !== 'string') throw new NitroError('MalformedFrame', 'the leader gave no name')
      return leader
    },
    newDrawKey: async (options) => {
      newDrawKeyRules.check(options, 'newDrawKey')
      const { signed, ...request } = options ?? {}
      await change('newDrawKey', signed === undefined ? {} : { signed }, request)
    },
    chooseState: async (name, options) => {
      chooseStateRules.check(options, 'chooseState')
      const { signed = signChoice?.(name), ...request } = options ?? {}
      await change('chooseState', { name, signed }, request)
    },
    skipCall: async (index, position, options) => (await change('skipCall', { index, position }, options)) === true,
    async *snapshot(options) {
      snapshotRules.check(options, 'snapshot')
      options?.signal?.throwIfAborted()
      const secretFor = await allowSecret(options?.secretFor, runAudited)
      for await (const chunk of service.snapshot(secretFor)) {
        options?.signal?.throwIfAborted()
        yield chunk
      }
    },
  }
}

async function answer<T>(method: string, options: RequestOptions | undefined, get: () => T | Promise<T>): Promise<T> {
  checkLocalRequest(options, method)
  return get()
}
