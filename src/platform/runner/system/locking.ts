/**
 * How a single service is started: `nitrostate lock` → a shell that guards → the command, all in one process group.
 *
 * When the lock is lost, `lock` sends its child SIGTERM, and another host may have the lock a fifth of a second later. When `lock` is
 * killed, the system sends the same. The shell answers by killing the whole group, so all that the command has started ends, without a
 * runner.
 */
import { spawnSync } from 'node:child_process'
import type { Start } from '../host/ports.ts'

/** Holds the service's NODE_OPTIONS, which are not for the process of the lock. */
const heldOptions = 'NITROSTATE_HELD_OPTIONS'

/** Whether a process can be told to end with its parent. */
export function hasParentSignal(): boolean {
  return spawnSync('setpriv', ['--pdeathsig', 'KILL', 'true'], { stdio: 'ignore' }).status === 0
}

function guard(hasSignal: boolean): string {
  return [
    `trap 'echo "the lock is lost or its process has ended, so the service is killed" >&2; kill -KILL 0' TERM HUP`,
    // A parent that died before the signal was asked for sends none. The one that should be there leads the group.
    ...(hasSignal ? ['read -r _ _ _ _ group _ </proc/$$/stat; [ "$group" = "$PPID" ] || exit 1'] : []),
    `[ -z "$${heldOptions}" ] || export NODE_OPTIONS="$${heldOptions}"; unset ${heldOptions}`,
    `${hasSignal ? 'setpriv --pdeathsig KILL -- ' : ''}"$@" & wait $!`,
  ].join('\n')
}

/** The same start under its lock, which is taken with the service's own identity. `nitrostate` is the command that runs this product. */
export function underLock(
  { place, command, environment }: Start,
  lock: string,
  { nitrostate, hasSignal }: { readonly nitrostate: readonly string[]; readonly hasSignal: boolean },
): Pick<Start, 'command' | 'environment'> {
  const { NODE_OPTIONS = '', ...others } = environment
  const flag = (name: string, value: string | undefined): readonly string[] => (value ? [`--${name}=${value}`] : [])
  return {
    command: [
      ...nitrostate,
      'lock',
      lock,
      ...flag('label', `${place.host}, instance ${place.instance}`),
      ...flag('endpoints', environment['NITROSTATE_APP_ENDPOINTS']),
      ...flag('identity', environment['NITROSTATE_APP_IDENTITY']),
      '--',
      ...(hasSignal ? ['setpriv', '--pdeathsig', 'TERM', '--'] : []),
      ...['/bin/sh', '-c', guard(hasSignal), 'guard', ...command],
    ],
    environment: { ...others, [heldOptions]: NODE_OPTIONS },
  }
}
