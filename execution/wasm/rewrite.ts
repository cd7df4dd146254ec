/**
 * Builds the instrumented copy of a deployed WebAssembly module, section by section. The work yields regularly, so that
 * it does not block a member's event loop.
 */
import { Additions, addedFunctions } from './additions.ts'
import { CodeWriter } from './code-writer.ts'
import { Instrumenter } from './instrument.ts'
import { ValidationError, Reader } from './reader.ts'
import { exportKinds, headerBytes, sectionIds } from './sections.ts'
import type { Sections, Signature } from './sections.ts'

/** Work that pauses after each fraction of a millisecond. */
export type Sliced<Result> = Generator<void, Result, void>

/** Runs sliced work without pausing. */
export function runToCompletion<Result>(work: Sliced<Result>): Result {
  for (;;) {
    const step = work.next()
    if (step.done === true) return step.value
  }
}

/** The number of instructions per slice. An instruction also counts for a fraction of the complexity that it adds. */
const sliceSteps = 256
const complexityPerStep = 64

/**
 * Validates the code of a module and returns the instrumented module. In addition to its own exports, that exports each
 * function as `~INDEX`, the added functions, and `~memory`. It has no start section: the instance calls the start
 * function itself, with fuel. Throws a `ValidationError`.
 */
export function* rewriteModule(module: Sections): Sliced<Uint8Array<ArrayBuffer>> {
  const added = new Additions(module)
  const out = new CodeWriter(2 * module.limits.functionBytes)
  const names = Object.keys(addedFunctions)
  out.raw(module.bytes.subarray(0, headerBytes))
  const extend = (id: number, count: number): number => beginSection(out, id, module.contents.get(id), count)
  const copy = (id: number): void => {
    if (module.contents.has(id)) out.fillLength(extend(id, 0))
  }

  let placeholder = extend(sectionIds.types, added.types.length)
  for (const type of added.types) writeType(out, type)
  out.fillLength(placeholder)
  copy(sectionIds.imports)
  placeholder = extend(sectionIds.functions, names.length)
  for (const at of names.keys()) out.uint(module.types.length + at)
  out.fillLength(placeholder)
  copy(sectionIds.table)
  placeholder = beginSection(out, sectionIds.memory, undefined, 1)
  out.op(1, added.pages).uint(added.pages)
  out.fillLength(placeholder)
  placeholder = extend(sectionIds.globals, added.globalCount)
  added.writeGlobals(out)
  out.fillLength(placeholder)

  placeholder = extend(sectionIds.exports, module.functions.length + names.length + 1)
  writeExport(out, 'memory', exportKinds.memory, 0)
  for (const [name, index] of Object.entries(added.functions)) writeExport(out, name, exportKinds.function, index)
  for (const index of module.functions.keys()) {
    writeExport(out, String(index), exportKinds.function, index)
    if (index % sliceSteps === 0) yield
  }
  out.fillLength(placeholder)
  copy(sectionIds.elements)

  placeholder = beginSection(out, sectionIds.code, undefined, module.bodies.length + names.length)
  yield* writeBodies(module, added, out)
  added.writeBodies(out)
  out.fillLength(placeholder)
  copy(sectionIds.data)
  return new Uint8Array(out.view())
}

function* writeBodies(module: Sections, added: Additions, out: CodeWriter): Sliced<void> {
  let steps = 0
  for (const [at, body] of module.bodies.entries()) {
    const index = module.imports.length + at
    const reader = new Reader(body.bytes, body.at, body.end)
    try {
      const instrumenter = new Instrumenter(module, added, reader, module.functions[index] as Signature, out)
      const { checker } = instrumenter
      for (let complexity = 0, isOpen = true; isOpen; complexity = checker.complexity) {
        isOpen = instrumenter.step()
        steps += 1 + (checker.complexity - complexity) / complexityPerStep
        if (steps < sliceSteps) continue
        steps = 0
        yield
      }
    } catch (error) {
      if (error instanceof ValidationError) error.inFunction = index
      throw error
    }
  }
}

/**
 * Starts a section with its original entries and a count increased by `more`. Returns the placeholder for its length.
 */
function beginSection(out: CodeWriter, id: number, content: Uint8Array | undefined, more: number): number {
  const reader = new Reader(content ?? Uint8Array.of(0))
  const placeholder = out.op(id).placeholder()
  out.uint(reader.u32() + more)
  out.raw(reader.rest())
  return placeholder
}

function writeType(out: CodeWriter, { takes, gives }: Signature): void {
  out.u8(0x60)
  for (const types of [takes, gives]) out.blob(Uint8Array.from(types))
}

function writeExport(out: CodeWriter, name: string, kind: number, index: number): void {
  out.string(`~${name}`)
  out.op(kind, index)
}
