/** The rows of the simulator's coverage table for deployed WebAssembly modules. */
const seen = [
  'deployed',
  'rolled back',
  'removed',
  'invalid one refused',
  'call answered',
  'query answered',
  'unknown program',
  'out of fuel',
  'call behind the fuel of its entry',
  'query not let write',
  'lease of another not ended',
  'member late for a switch',
  'state loaded before a switch',
  'snapshot with modules installed',
  'member halted by its engine',
  'called after a restore',
] as const

export type ModuleRow = `module: ${(typeof seen)[number]}`

export const moduleRows: readonly ModuleRow[] = seen.map((row) => `module: ${row}` as const)
