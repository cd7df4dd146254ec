/**
 * Wraps the command of a single (singleton) service so that it runs only under its lock: `nitrostate lock` → a guard
 * shell → the command, all in one process group.
 *
 * When the lock is lost, `lock` sends SIGTERM to its child, and another host may get the lock a fifth of a second
 * later. If `lock` is killed, the kernel sends the same signal. The shell then kills the whole group, so the command
 * and its children stop even without a runner.
 */
import { spawnSync } from 'node:child_process'
import type { SpawnOptions } from '../host/ports.ts'

/** Carries the service's NODE_OPTIONS, which must not apply to the `lock` process. */
const heldOptions = 'NITROSTATE_HELD_OPTIONS'

/** Tells the guard that an orderly stop begins. */
export const stopNotice = 'SIGURG'

/** SIGTERM ends the shell of a start script at once. The lock must last until the program behind it has ended too. */
const waitForGroup = [
  'runs() { read -r line <"$1/stat" && set -- ${line##*) } && [ "$1" != Z ] && [ "$3" = "$PPID" ]; } 2>/dev/null',
  'for other in /proc/[0-9]*; do',
  '  case ${other#/proc/} in $$ | $PPID) continue ;; esac',
  '  while runs "$other"; do sleep 0.1 & wait $!; done',
  'done',
]

/** Whether `setpriv --pdeathsig` works, which signals a process when its parent dies. */
export function hasParentSignal(): boolean {
  return spawnSync('setpriv', ['--pdeathsig', 'KILL', 'true'], { stdio: 'ignore' }).status === 0
}

function guard(hasSignal: boolean): string {
  return [
    `trap 'echo "the lock is lost or its process has ended, so the service is killed" >&2; kill -KILL 0' TERM HUP`,
    // No signal comes if the parent died before it was requested. So check that the parent is still the group leader.
    ...(hasSignal ? ['read -r _ _ _ _ group _ </proc/$$/stat; [ "$group" = "$PPID" ] || exit 1'] : []),
    `[ -z "$${heldOptions}" ] || export NODE_OPTIONS="$${heldOptions}"; unset ${heldOptions}`,
    `trap 'nitrostate_stops=1' URG`,
    `${hasSignal ? 'setpriv --pdeathsig KILL -- ' : ''}"$@" & wait $!`,
    'code=$? command=$!; [ -n "$nitrostate_stops" ] || exit $code',
    ...waitForGroup,
    // Each notice interrupts `wait`.
    'while wait $command; code=$?; kill -0 $command 2>/dev/null; do :; done; exit $code',
  ].join('\n')
}

/**
 * Returns the wrapped command and environment. The lock is taken with the service's own identity. `nitrostate` is the
 * command that runs the CLI.
 */
export function underLock(
  { place, command, environment }: SpawnOptions,
  lock: string,
  { nitrostate, hasSignal }: { readonly nitrostate: readonly string[]; readonly hasSignal: boolean },
): Pick<SpawnOptions, 'command' | 'environment'> {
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
