/**
 * The dashboard's buttons that start, stop, scale, restart and roll back a service. Each writes the desired state, and
 * the runners act on it. All but Stop are refused if that state has changed since their dialog opened.
 */
import type { VNode } from 'preact'
import { useRef, useState } from 'preact/hooks'
import { NitroError, systemClock, systemScheduler } from '../../../../base/index.ts'
import { releasesPrefix, removedKey, wantedKey } from '../../runner/codec.ts'
import { amend } from '../../runner/deploy/index.ts'
import type { Change, DeployPorts, ServiceState } from '../../runner/deploy/index.ts'
import { Action } from '../components/action.tsx'
import { Field } from '../components/layout.tsx'
import { committed } from '../session/current-user.ts'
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
  const { client, namespace } = useSession()
  const { may, change, command } = useServiceControl(name)
  const seen = useRef(Promise.resolve(0))
  const note = (): void => {
    seen.current = client.store.get(wantedKey({ namespace, name }), committed).then((entry) => entry?.modRevision ?? 0)
    // The dialog shows the error if the user confirms.
    seen.current.catch(() => undefined)
  }
  return (
    <Action
      may={may}
      onOpen={note}
      label={`Back to release ${release}`}
      title={`Run release ${release} of ${name}`}
      command={command('update', '--to', String(release))}
      run={async () => change({ to: release, ifRevision: await seen.current })}
    >
      <p>Instances of other releases are replaced one at a time, each when the new one is ready.</p>
    </Action>
  )
}

export function ServiceActions({ run }: { readonly run: ServiceState }): VNode | null {
  const { name, wanted } = run
  const { may, change, command } = useServiceControl(name)
  const [seen, setSeen] = useState(run)
  const [typed, setTyped] = useState('')
  if (wanted === undefined) return null
  const ifRevision = seen.revision
  const begin = (): void => {
    setSeen(run)
    setTyped(String(wanted.instances))
  }
  if (!wanted.running) {
    return (
      <Action
        key="start"
        may={may}
        look="primary"
        label="Start"
        title={`Start ${name}`}
        command={command('start')}
        onOpen={begin}
        run={() => change({ running: true, ifRevision })}
      >
        <p>Release {seen.wanted?.release} runs again.</p>
      </Action>
    )
  }
  const count = typed.trim()
  const scale = async (): Promise<void> => {
    if (!/^\d{1,9}$/.test(count)) throw new NitroError('InvalidArgument', 'the number of instances is a whole number')
    await change({ instances: Number(count), ifRevision })
  }
  return (
    <>
      <Action
        may={may && !wanted.single && wanted.instances !== 'each host'}
        label="Scale"
        title={`Scale ${name}`}
        command={command('update', '--instances', count)}
        run={scale}
        onOpen={begin}
      >
        <Field label="Instances" value={typed} onInput={setTyped} required />
      </Action>
      <Action
        may={may}
        label="Restart"
        title={`Restart ${name}`}
        command={command('update', '--restart')}
        onOpen={begin}
        run={() => change({ restart: true, ifRevision })}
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
