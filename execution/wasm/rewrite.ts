/**
 * Builds the instrumented copy of a deployed WebAssembly module, section by section. The work yields regularly, so that
 * it does not block a member's event loop.
 */
import { Additions, addedFunctions } from './additions.ts'
import { Code } from './code.ts'
import { Instrumenter } from './instrument.ts'
import { Flaw, Reader } from './reader.ts'
import { exportKinds, headerBytes, sectionIds } from './sections.ts'
import type { Sections, Signature } from './sections.ts'

/** Work that pauses after each fraction of a millisecond. */
export type Sliced<Result> = Generator<void, Result, void>

/** Runs sliced work without pausing. */
export function whole<Result>(work: Sliced<Result>): Result {
  for (;;) {
    const step = work.next()
    if (step.done === true) return step.value
  }
}

/** The number of instructions per slice. An instruction also counts for a fraction of the complexity that it adds. */
const sliceSteps = 256
const tanglePerStep = 64

/**
 * Validates the code of a module and returns the instrumented module. In addition to its own exports, that exports each
 * function as `~INDEX`, the added functions, and `~memory`. It has no start section: the instance calls the start
 * function itself, with fuel. Throws a `ValidationError`.
 */
export function* rewritten(module: Sections): Sliced<Uint8Array<ArrayBuffer>> {
  const added = new Additions(module)
  const out = new Code(2 * module.limits.functionBytes)
  const names = Object.keys(addedFunctions)
  out.raw(module.bytes.subarray(0, headerBytes))
  const extend = (id: number, count: number): number => extended(out, id, module.contents.get(id), count)
  const copy = (id: number): void => {
    if (module.contents.has(id)) out.fillLength(extend(id, 0))
  }

  let blank = extend(sectionIds.types, added.types.length)
  for (const type of added.types) writeType(out, type)
  out.fillLength(blank)
  copy(sectionIds.imports)
  blank = extend(sectionIds.functions, names.length)
  for (const at of names.keys()) out.uint(module.types.length + at)
  out.fillLength(blank)
  copy(sectionIds.table)
  blank = extended(out, sectionIds.memory, undefined, 1)
  out.op(1, added.pages).uint(added.pages)
  out.fillLength(blank)
  blank = extend(sectionIds.globals, added.globalCount)
  added.writeGlobals(out)
  out.fillLength(blank)

  blank = extend(sectionIds.exports, module.functions.length + names.length + 1)
  writeExport(out, 'memory', exportKinds.memory, 0)
  for (const [name, index] of Object.entries(added.functions)) writeExport(out, name, exportKinds.function, index)
  for (const index of module.functions.keys()) {
    writeExport(out, String(index), exportKinds.function, index)
    if (index % sliceSteps === 0) yield
  }
  out.fillLength(blank)
  copy(sectionIds.elements)

  blank = extended(out, sectionIds.code, undefined, module.bodies.length + names.length)
  yield* writeBodies(module, added, out)
  added.writeBodies(out)
  out.fillLength(blank)
  copy(sectionIds.data)
  return new Uint8Array(out.view())
}

function* writeBodies(module: Sections, added: Additions, out: Code): Sliced<void> {
  let steps = 0
  for (const [at, body] of module.bodies.entries()) {
    const index = module.imports.length + at
    const reader = new Reader(body.bytes, body.at, body.end)
    try {
      const instrumenter = new Instrumenter(module, added, reader, module.functions[index] as Signature, out)
      const { checker } = instrumenter
      for (let tangle = 0, isOpen = true; isOpen; tangle = checker.tangle) {
        isOpen = instrumenter.step()
        steps += 1 + (checker.tangle - tangle) / tanglePerStep
        if (steps < sliceSteps) continue
        steps = 0
        yield
      }
    } catch (error) {
      if (error instanceof Flaw) error.inFunction = index
      throw error
    }
  }
}

/**
 * Starts a section with its original entries and a count increased by `more`. Returns the placeholder for its length.
 */
function extended(out: Code, id: number, content: Uint8Array | undefined, more: number): number {
  const reader = new Reader(content ?? Uint8Array.of(0))
  const blank = out.op(id).blank()
  out.uint(reader.u32() + more)
  out.raw(reader.rest())
  return blank
}

function writeType(out: Code, { takes, gives }: Signature): void {
  out.u8(0x60)
  for (const types of [takes, gives]) out.blob(Uint8Array.from(types))
}

function writeExport(out: Code, name: string, kind: number, index: number): void {
  out.string(`~${name}`)
  out.op(kind, index)
}
