/** Mutants (deliberate bugs) of deployed WebAssembly modules. */
import type { Mutant } from './mutant.ts'

/** Broken fuel metering, memory resets, version switches and key isolation. */
export const modules: readonly Mutant[] = [
  {
    name: 'loops-free',
    why: 'fuel is not taken in loops, so one call can hold up every member for ever',
    climate: 'loops',
    patches: [
      {
        file: 'execution/wasm/instrument.ts',
        find: 'chargeAndCheck(1 + ',
        replace: 'chargeAndCheck(-Infinity + ',
      },
      {
        file: 'execution/wasm/instrument.ts',
        find: 'pricePlaceholder, this.price)',
        replace: 'pricePlaceholder, Math.max(0, this.price))',
      },
    ],
    breaks: ['modules compute alike'],
  },
  {
    name: 'globals-not-wiped',
    why: 'a call finds the globals of the one before, which a member that has started again lacks',
    climate: 'modules',
    patches: [
      { file: 'execution/wasm/additions.ts', find: 'out.getGlobal(copy).setGlobal(global)', replace: 'void copy' },
    ],
    breaks: ['modules begin afresh'],
  },
  {
    name: 'address-0-not-wiped',
    why: 'the first byte of memory keeps what a call or a query has left there',
    climate: 'modules',
    patches: [
      {
        file: 'execution/wasm/instance.ts',
        find: 'memory.fill(0, from, to)',
        replace: 'memory.fill(0, from || 1, to)',
      },
    ],
    breaks: ['modules begin afresh'],
  },
  {
    name: 'fill-not-wiped',
    why: 'only stores mark what has to be wiped, so what a fill has written stays',
    climate: 'modules',
    patches: [{ file: 'execution/wasm/instrument.ts', find: ' || code === op.memoryFill', replace: '' }],
    breaks: ['modules begin afresh'],
  },
  {
    name: 'nan-as-it-comes',
    why: 'a module sees the bits of a NaN as the processor has made them, and processors differ',
    climate: 'modules',
    patches: [{ file: 'execution/wasm/instrument.ts', find: 'code === op.bitsOfF32 || ', replace: '' }],
    breaks: ['modules compute alike'],
  },
  {
    name: 'switch-by-wall-time',
    why: 'a member counts the time until a switch by wall clocks, which jump with each new leader',
    climate: 'modules',
    patches: [
      {
        file: 'execution/modules/modules.ts',
        find: 'inForce(name, times.logTime)',
        replace: 'inForce(name, times.wallTime - (this.epoch ??= times.wallTime - times.logTime))',
      },
    ],
    breaks: ['the version in force answers'],
  },
  {
    name: 'key-outside-the-folder',
    why: 'a key that begins with a slash is taken as it is, so a module can write any key',
    climate: 'modules',
    patches: [
      {
        file: 'execution/wasm/scoped-state.ts',
        find: 'const key = new Uint8Array(',
        replace:
          'if (length > 0 && bytes[at] === 0x2f) return bytes.slice(at, at + length)\n    const key = new Uint8Array(',
      },
    ],
    breaks: ['modules keep to their folder'],
  },
  {
    name: 'query-that-writes',
    why: 'a query may write, which only the member that is asked would do',
    climate: 'modules',
    patches: [{ file: 'execution/wasm/scoped-state.ts', find: 'if (this.isQuery) throw readOnly', replace: '' }],
    breaks: ['queries of modules change nothing'],
  },
]
