/** What the handler of a control call gets: the call with its caller, and the parts of the node. */
import type { Caller } from '../../../execution/index.ts'
import type { Engine, RequestOptions } from '../../api/index.ts'
import type { Replica } from '../../replica/index.ts'
import type { CallParams, CallValue } from '../../wire/index.ts'
import type { AdminService } from '../admin/admin-service.ts'
import type { AuditRecorder } from '../admin/audit-recorder.ts'
import type { ConnectionLogin } from '../auth/login.ts'
import type { LocalAuth } from '../auth/node-auth.ts'
import type { SharedLogins } from '../auth/shared-logins.ts'
import type { CertifiedUser } from '../trust/authority.ts'
import type { NodeTrust } from '../trust/index.ts'

export interface ControlCall {
  readonly method: string
  readonly params: CallParams
  readonly options: RequestOptions
  /** The login of the connection. Without a connection it is the principal of `node.as`, or else the owner. */
  readonly caller: Caller
  /** Undefined for a call from the node's own process. */
  readonly connection?: CallConnection
}

export interface CallConnection {
  readonly login: ConnectionLogin
  /** The user whom the client's certificate names; undefined without one. */
  readonly certified: CertifiedUser | undefined
  /** Makes this a connection that many users share, and returns their logins. */
  readonly share: () => SharedLogins
}

export interface CallParts {
  readonly replica: Replica
  readonly admin: AdminService
  readonly auth: LocalAuth
  readonly trust: NodeTrust
  /** The engine of `node.trust`, whose commands always name the owner. */
  readonly trustEngine: Engine
  readonly auditRecorder: AuditRecorder
}

export type ReplyHandler<Call = ControlCall> = (call: Call, parts: CallParts) => CallValue | Promise<CallValue | void>
export type StreamHandler = (call: ControlCall, parts: CallParts) => AsyncIterable<Uint8Array>

/** One handler for each row. A call that has no public method can only come over a connection. */
export type Handlers<Rows> = {
  readonly [Name in keyof Rows]: Rows[Name] extends { readonly kind: 'stream' }
    ? StreamHandler
    : ReplyHandler<Rows[Name] extends { readonly request: unknown } ? ControlCall : Required<ControlCall>>
}
