/** Builds the methods of `admin`, `auth` and `trust` from their rows, for clients and for nodes. */
import { copyData } from '../../../base/index.ts'
import type { Auth, RequestOptions, Trust } from '../../api/index.ts'
import type { CallParams, CallValue } from '../envelopes.ts'
import { adminCalls } from './admin.ts'
import type { ClusterAdmin } from './admin.ts'
import { rightsCalls, userCalls } from './auth.ts'
import type { RightsQueries } from './auth.ts'
import type { ReplyRow, StreamRow } from './row.ts'
import { trustCalls } from './trust.ts'

type Send<Answer> = (method: string, params: CallParams, options: RequestOptions | undefined) => Answer

/** Makes the calls of one caller. It has a function for each kind of row. */
export interface CallSender {
  readonly read: Send<Promise<CallValue>>
  readonly change: Send<Promise<CallValue>>
  readonly stream: Send<AsyncIterable<Uint8Array>>
}

export function createClusterAdmin(sender: CallSender): ClusterAdmin {
  return methodsOf(adminCalls, sender) as ClusterAdmin
}

export function createAuth(sender: CallSender): Auth {
  return methodsOf({ ...userCalls, ...rightsCalls }, sender) as Auth
}

export function createRightsQueries(sender: CallSender): RightsQueries {
  return methodsOf(rightsCalls, sender) as RightsQueries
}

export function createTrust(sender: CallSender): Trust {
  return methodsOf(trustCalls, sender) as Trust
}

/** The name of the public method that makes a call, such as `userAdd` for `auth.userAdd`. */
export function methodNameOf(call: string): string {
  return call.slice(call.indexOf('.') + 1)
}

function methodsOf(rows: Readonly<Record<string, ReplyRow | StreamRow>>, sender: CallSender): object {
  return Object.fromEntries(
    Object.entries(rows).map(([call, row]) => [methodNameOf(call), methodOf(call, row, sender)]),
  )
}

/** Parameters are kept for retries, and a member's results hold its own data, such as its keys. So both are copied. */
function methodOf(call: string, row: ReplyRow | StreamRow, sender: CallSender): (...args: never) => unknown {
  if (row.kind === 'stream') {
    return async function* (...args) {
      const [params, options] = row.request(...args)
      for await (const chunk of sender.stream(call, copyData(params), options)) yield copyData(chunk)
    }
  }
  return async (...args) => {
    const [given, options] = row.request(...args)
    const params = copyData(given)
    return row.result(copyData(await sender[row.kind](call, params, options)), params)
  }
}
