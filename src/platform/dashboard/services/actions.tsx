/**
 * The dashboard's buttons that start, stop, scale, restart and roll back a service. Each writes the desired state, and
 * the runners act on it.
 */
import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { NitroError, systemClock, systemScheduler } from '../../../../base/index.ts'
import { releasesPrefix, removedKey, wantedKey } from '../../runner/codec.ts'
import { amend } from '../../runner/deploy/index.ts'
import type { Change, DeployPorts, ServiceState } from '../../runner/deploy/index.ts'
import { Action } from '../components/action.tsx'
import { Field } from '../components/layout.tsx'
import { useSession } from '../session/session.ts'
import type { Session } from '../session/session.ts'
import { commandIn } from './model.ts'

export const portsOf = ({ client }: Session): DeployPorts => ({
  client,
  clock: systemClock,
  scheduler: systemScheduler,
})

interface ServiceControl {
  readonly may: boolean
  readonly change: (change: Change) => Promise<unknown>
  readonly command: (verb: string, ...flags: readonly string[]) => readonly string[]
}

function useServiceControl(name: string): ServiceControl {
  const session = useSession()
  const { namespace, may, user } = session
  const place = { namespace, name }
  return {
    may: [wantedKey(place), removedKey(place), { prefix: releasesPrefix(place) }].every((keys) => may('write', keys)),
    change: (change) => amend(portsOf(session), place, change, user || 'dashboard'),
    command: (verb, ...flags) => commandIn(namespace, 'service', verb, name, ...flags),
  }
}

export function RollbackAction({ name, release }: { readonly name: string; readonly release: number }): VNode {
  const { may, change, command } = useServiceControl(name)
  return (
    <Action
      may={may}
      label={`Back to release ${release}`}
      title={`Run release ${release} of ${name}`}
      command={command('update', '--to', String(release))}
      run={() => change({ to: release })}
    >
      <p>Instances of other releases are replaced one at a time, each when the new one is ready.</p>
    </Action>
  )
}

export function ServiceActions({ run: { name, wanted } }: { readonly run: ServiceState }): VNode | null {
  const { may, change, command } = useServiceControl(name)
  const [typed, setTyped] = useState<string>()
  if (wanted === undefined) return null
  if (!wanted.running) {
    return (
      <Action
        key="start"
        may={may}
        look="primary"
        label="Start"
        title={`Start ${name}`}
        command={command('start')}
        run={() => change({ running: true })}
      >
        <p>Release {wanted.release} runs again.</p>
      </Action>
    )
  }
  const count = typed?.trim() ?? String(wanted.instances)
  const scale = async (): Promise<void> => {
    if (!/^\d{1,9}$/.test(count)) throw new NitroError('InvalidArgument', 'the number of instances is a whole number')
    await change({ instances: Number(count) })
  }
  return (
    <>
      <Action
        may={may && !wanted.single && wanted.instances !== 'each host'}
        label="Scale"
        title={`Scale ${name}`}
        command={command('update', '--instances', count)}
        run={scale}
        onOpen={() => setTyped(undefined)}
      >
        <Field label="Instances" value={typed ?? count} onInput={setTyped} required />
      </Action>
      <Action
        may={may}
        label="Restart"
        title={`Restart ${name}`}
        command={command('update', '--restart')}
        run={() => change({ restart: true })}
      >
        <p>A new release of the same code replaces the instances, one at a time.</p>
      </Action>
      <Action
        may={may}
        look="danger"
        label="Stop"
        title={`Stop ${name}`}
        command={command('stop')}
        run={() => change({ running: false })}
      >
        <p>All instances end, and calls fail until the service is started again.</p>
      </Action>
    </>
  )
}
