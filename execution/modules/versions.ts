/**
 * Stores the versions and code of deployed WebAssembly programs, as reserved keys with the prefix `\0m`:
 *
 *   `h` + name                    its last one or two versions, the older first, as a canonical list
 *   `c` + name + `\0` + origin    a module
 *
 * Nothing is written when a version becomes active, because that follows from the log time.
 */
import { NitroError, decodeValue, encodeValue, fromLatin1, keyTags, latin1 } from '../../base/index.ts'
import { moduleLimits } from '../format/module-codec.ts'
import type { Deployment } from '../format/module-codec.ts'
import { damaged } from '../keys/record.ts'
import type { State } from '../keys/state.ts'

export type Version = Deployment & {
  /** The version of the rules by which the module is validated and metered. */
  readonly rules: number
  /**
   * The fuel for `_initialize`. It is stored, so that a member which prepares the module after a change of the setting gets
   * the same instance. A module that was deployed before flag 11 has none, and is never initialized.
   */
  readonly initializeFuel?: number
  /** The log time from which this version is active. */
  readonly fromMs: number
  /** The revision that wrote the module; no other module has it. */
  readonly id: number
}

const rules = 1
const tag = `\0${keyTags.module}`
const headTag = `${tag}h`
const afterHeads = `${tag}i`

/** Whether the key in `bytes[at, ...)` is one whose value {@link Versions.load} needs. */
export function isHeadKey(bytes: Uint8Array, at: number): boolean {
  return bytes[at] === 0 && latin1(bytes, at, at + headTag.length) === headTag
}

function codeKey({ name, origin }: Version): string {
  return `${tag}c${name}\0${origin}`
}

export class Versions {
  readonly byName = new Map<string, readonly Version[]>()
  /** Rises with each change in this process. */
  changes = 0
  private readonly state: State

  constructor(state: State) {
    this.state = state
  }

  /** Rebuilds the versions from a loaded state, whose blocks may not be readable yet. Throws `StateDamaged`. */
  load(valueOf: (record: number) => Uint8Array | undefined): void {
    this.state.index.ascend(headTag, afterHeads, (key) => {
      const value = valueOf(this.state.keys.record(key))
      if (value === undefined) throw damaged('a deployed program has no versions')
      this.byName.set(this.state.keys.text(key).slice(headTag.length), decodeValue(value) as readonly Version[])
      this.changes++
      return true
    })
  }

  inForce(name: string, logTime: number): Version | undefined {
    return this.byName.get(name)?.findLast(({ fromMs }) => fromMs <= logTime)
  }

  /** A copy of the module. Throws `StateDamaged`. */
  moduleOf(version: Version): Uint8Array {
    const entry = this.state.index.get(codeKey(version))
    if (entry === undefined) throw damaged('a deployed program has no module')
    return this.state.readValue(entry).slice()
  }

  /** Throws `Conflict`, `LimitExceeded`. */
  deploy(
    name: string,
    module: Uint8Array,
    methods: readonly string[],
    logTime: number,
    delayMs: number,
    initializeFuel: number | undefined,
  ): Version {
    const last = this.requireNoPendingSwitch(name, logTime).at(-1)
    const limit = moduleLimits.programs
    if (last === undefined && this.byName.size >= limit) {
      throw new NitroError('LimitExceeded', '', { details: { name: 'deployedPrograms', limit } })
    }
    const version = (last?.version ?? 0) + 1
    const next: Version = {
      name,
      version,
      origin: version,
      bytes: module.length,
      methods,
      rules,
      ...(initializeFuel === undefined ? {} : { initializeFuel }),
      fromMs: logTime + delayMs,
      id: this.state.revision + 1,
    }
    this.write(name, last === undefined ? [next] : [last, next], module)
    return next
  }

  /**
   * A rollback takes effect at once, because members keep both modules prepared. Throws `Conflict`, `NotFound`,
   * `UnknownProgram`.
   */
  rollback(name: string, logTime: number): Version {
    const [older, last] = this.requireDeployed(name, this.requireNoPendingSwitch(name, logTime))
    if (older === undefined || last === undefined) throw new NitroError('NotFound', '', { details: { program: name } })
    const next = { ...older, version: last.version + 1, fromMs: logTime }
    this.write(name, [last, next])
    return next
  }

  /** Throws `UnknownProgram`. */
  remove(name: string): void {
    this.requireDeployed(name, this.byName.get(name) ?? [])
    this.write(name, [])
  }

  private requireDeployed(program: string, versions: readonly Version[]): readonly Version[] {
    if (versions.length === 0) throw new NitroError('UnknownProgram', '', { details: { program } })
    return versions
  }

  /** Returns the versions of a program. Throws `Conflict` while a deployed version is not yet active. */
  private requireNoPendingSwitch(program: string, logTime: number): readonly Version[] {
    const versions = this.byName.get(program) ?? []
    const inMs = (versions.at(-1)?.fromMs ?? 0) - logTime
    if (inMs > 0) throw new NitroError('Conflict', '', { details: { program, inMs } })
    return versions
  }

  /** Makes these the versions of a program, in one revision. `module` is that of the last one, if it is new. */
  private write(name: string, versions: readonly Version[], module?: Uint8Array): void {
    const { state } = this
    const revision = ++state.revision
    let position = 0
    const put = (key: string, value: Uint8Array): void => state.put(fromLatin1(key), value, revision, position++)
    const remove = (key: string): void => {
      const entry = state.index.get(key)
      if (entry !== undefined) state.remove(entry, revision, position++)
    }
    for (const old of this.byName.get(name) ?? []) if (!versions.some(({ id }) => id === old.id)) remove(codeKey(old))
    if (module !== undefined) put(codeKey(versions.at(-1) as Version), module)
    if (versions.length === 0) {
      remove(headTag + name)
      this.byName.delete(name)
    } else {
      put(headTag + name, encodeValue(versions))
      this.byName.set(name, versions)
    }
    this.changes++
  }
}
