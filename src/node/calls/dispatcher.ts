/** Runs control calls as their rows say: it checks the caller, audits, forwards to the leader, and calls the handler. */
import { NitroError, holdsSecret, secretAsName } from '../../../base/index.ts'
import { callRow, isControlCall } from '../../wire/index.ts'
import type { CallRow, CallValue, ControlCalls } from '../../wire/index.ts'
import { auditedCall } from '../admin/audit-recorder.ts'
import { nameOf } from '../auth/user-name.ts'
import { CallAccess } from './access.ts'
import { adminHandlers } from './admin.ts'
import { authHandlers } from './auth.ts'
import type { CallParts, ControlCall, Handlers, ReplyHandler, StreamHandler } from './call.ts'
import { internalHandlers } from './internal.ts'
import { trustHandlers } from './trust.ts'

const handlers: Handlers<ControlCalls> = { ...adminHandlers, ...authHandlers, ...trustHandlers, ...internalHandlers }

export class CallDispatcher {
  private readonly parts: CallParts

  constructor(parts: CallParts) {
    this.parts = parts
  }

  /** Runs a call that has one reply. A refusal is audited like any other outcome. */
  answer(call: ControlCall): Promise<CallValue> {
    const { method, params, caller, connection } = call
    const { auditRecorder } = this.parts
    const row = callRow(method)
    const work = (): Promise<CallValue> => this.run(row, call)
    if (row.audit === false || connection?.login.isForwarded(params) === true) return work()
    const operation = auditedCall(method, params, row.audit)
    if (connection !== undefined) return auditRecorder.during(connection.login.actor, operation, work)
    // Only the code that uses `node.as` knows how its user was authenticated, so it audits by `node.act`.
    return caller === 'owner' ? auditRecorder.ofProcess(operation, work) : work()
  }

  /** Runs a call that answers in chunks. It begins when the first chunk is asked for. */
  async *stream(call: ControlCall): AsyncGenerator<Uint8Array> {
    const access = new CallAccess(callRow(call.method), call, this.parts)
    if (!access.isFree) await access.check()
    const checkAgain = access.forChunks()
    for await (const chunk of (handlerOf(call) as StreamHandler)(call, this.parts)) {
      checkAgain()
      yield chunk
    }
  }

  private async run(row: CallRow, call: ControlCall): Promise<CallValue> {
    const { parts } = this
    const access = new CallAccess(row, call, parts)
    const options = access.isFree ? call.options : await this.afterCheck(access, call.options)
    this.checkNames(row, call)
    const handler = handlerOf(call) as ReplyHandler
    const handle = async (params = call.params): Promise<CallValue> =>
      (await handler({ ...call, params, options }, parts)) ?? null
    if (!row.onLeader) return handle()
    return parts.admin.onLeader(call.method, call.params, { handle, confirm: (isLeader) => access.confirm(isLeader) })
  }

  /** Refuses a secret in place of a name, before it can reach the log. The names are the parameters that the row audits. */
  private checkNames({ audit }: CallRow, { params }: ControlCall): void {
    for (const field of audit || []) {
      const name = params[field]
      if (!holdsSecret(name)) continue
      // An earlier release may have given a user or role this name, and it must be possible to delete that.
      const auth = this.parts.replica.group?.machine?.auth
      if (auth?.users.has(nameOf(name)) !== true && auth?.roles.has(nameOf(name)) !== true) throw secretAsName()
    }
  }

  /** Checks the caller, and returns the options with the time that is left. */
  private async afterCheck(access: CallAccess, options: ControlCall['options']): Promise<ControlCall['options']> {
    if (options.timeoutMs === undefined) return access.check().then(() => options)
    const { clock } = this.parts.replica.ports
    const untilMs = clock.monotonicMs() + options.timeoutMs
    await access.check()
    return { ...options, timeoutMs: Math.max(1, Math.floor(untilMs - clock.monotonicMs())) }
  }
}

function handlerOf({ method }: ControlCall): Handlers<ControlCalls>[keyof ControlCalls] {
  if (isControlCall(method)) return handlers[method]
  return () => Promise.reject(new NitroError('UnknownMethod', `there is no call ${method}`))
}
