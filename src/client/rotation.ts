/** The control calls with which the command line and the runner drive and follow a rotation of the authority. */
import { Fields } from '../../base/index.ts'
import type { RequestOptions } from '../api/index.ts'
import type { CallParams } from '../wire/index.ts'
import type { Client, RemoteClient } from './client.ts'
import type { Identity } from './login/identity.ts'

export { rotationPollMs } from './login/rotation-poller.ts'

/** A rotation, as one member sees it. */
export interface RotationStatus {
  readonly phase: 'none' | 'renewing' | 'switched'
  readonly epoch: number
  /** The id of the newest authority. */
  readonly authority: string
  /** The id of the authority that it replaces; empty outside a rotation. */
  readonly previous: string
  /** Users and services that have not renewed, and when their last certificate expires. */
  readonly outstanding: readonly { readonly user: string; readonly endMs: number }[]
  /** Users and services that are connected to this member, and have shown it only an old certificate. */
  readonly connected: readonly string[]
}

export class RotationCalls {
  private readonly client: Pick<RemoteClient<[]>, 'call'>
  private readonly options: RequestOptions | undefined

  /** `client` must come from `connect`. */
  constructor(client: Client, options?: RequestOptions) {
    this.client = client as RemoteClient<[]>
    this.options = options
  }

  status(): Promise<RotationStatus> {
    return this.call('rotation', {})
  }

  /** Throws `Conflict` during a rotation. */
  begin(): Promise<RotationStatus> {
    return this.call('rotate', {})
  }

  /** Makes the members use the new authority. Unless forced, throws `Conflict` while holders are outstanding. */
  switch(epoch: number, force: boolean): Promise<RotationStatus> {
    return this.call('switchAuthority', { epoch, force })
  }

  /** Ends the trust in the old authority. Throws `Conflict` before the switch. */
  retire(epoch: number): Promise<RotationStatus> {
    return this.call('retireAuthority', { epoch })
  }

  /** Brings the client's identity up to date, and waits until that is saved and known to the cluster. */
  follow(identity: Identity): Promise<void> {
    return identity.followRotation((method, params) => this.client.call(method, params, this.options))
  }

  private async call(method: string, params: CallParams): Promise<RotationStatus> {
    const answer = await this.client.call(`trust.${method}`, params, this.options)
    const fields = new Fields(answer, "the node's answer")
    const [trust = '', next = '', previous = ''] = ['trust', 'next', 'previous'].map((name) => fields.text(name))
    return {
      phase: next !== '' ? 'renewing' : previous !== '' ? 'switched' : 'none',
      epoch: fields.count('epoch'),
      authority: next === '' ? trust : next,
      previous: next === '' ? previous : trust,
      outstanding: fields.list('outstanding', (item) => {
        const holder = new Fields(item, 'a holder')
        return { user: holder.text('user'), endMs: holder.count('endMs') }
      }),
      connected: fields.texts('connected'),
    }
  }
}
