/** The whole table of control calls, in which a member looks up every call that it gets. */
import { adminCalls } from './admin.ts'
import { rightsCalls, userCalls } from './auth.ts'
import { internalCalls } from './internal.ts'
import type { CallRow } from './row.ts'
import { trustCalls } from './trust.ts'

export type ControlCalls = typeof adminCalls &
  typeof userCalls &
  typeof rightsCalls &
  typeof trustCalls &
  typeof internalCalls

export const controlCalls: ControlCalls = {
  ...adminCalls,
  ...userCalls,
  ...rightsCalls,
  ...trustCalls,
  ...internalCalls,
}

export function isControlCall(method: string): method is keyof ControlCalls {
  return Object.hasOwn(controlCalls, method)
}

/** The row of a call. An unknown call gets one too, which says who is told `UnknownMethod` and who is refused. */
export function callRow(method: string): CallRow {
  if (isControlCall(method)) return controlCalls[method]
  // A newer client must be able to learn, before it has logged in, that this member lacks a way to log in.
  const privilege = method.startsWith('auth.') ? 'nobody' : 'root'
  return { kind: 'change', privilege, checkedBy: 'member', pages: 'writable', audit: false, onLeader: false }
}
