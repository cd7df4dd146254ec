/** Reads the description of a device, as the state machine and a member's reply both give it. */
import { Fields } from '../../base/index.ts'
import type { DeviceInfo } from './trust.ts'

export function deviceInfoOf(item: unknown): DeviceInfo {
  const fields = new Fields(item, 'a device')
  return {
    id: fields.text('id'),
    kind: fields.oneOf('kind', ['identity', 'key']),
    invite: fields.count('invite'),
    addedMs: fields.count('addedMs'),
    isRevoked: fields.isTrue('isRevoked'),
  }
}
