/**
 * The intended breaks, by the release that brings them. Each is a row of the table with which that release's changelog begins, and
 * `breaks.test.ts` holds the two together. The compatibility checks accept no other difference between a release and this build.
 */

export interface Break {
  /** The first cell of its row in the changelog. */
  readonly who: string
  /** The row's upgrade step, as edits of the programs that it affects. Builds that have the break run the edited programs. */
  readonly steps?: readonly Step[]
  /** The differences that it causes. A check that fails prints each one on a line, which a pattern without flags has to match. */
  readonly differences?: readonly RegExp[]
}

export interface Step {
  /** Paths below `test/compat`, or in the package of the previous release: `README.md`, `examples/shop/app.ts`. */
  readonly files: readonly string[]
  /** Every match is replaced, and each of the files must have one. A pattern needs the flag `g`. */
  readonly find: string | RegExp
  readonly replace: string
}

export const breaks: Readonly<Record<string, readonly Break[]>> = {
  '0.6.0': [
    {
      who: 'Programs that pass `undefined` as a key, a prefix, a condition, a bound of a delete or a value of `where`',
      steps: [
        {
          files: ['programs/0.2.0/services/records.ts'],
          find: 'import type { App,',
          replace: "import { missing } from 'nitrostate/service'\nimport type { App,",
        },
        {
          files: ['programs/0.2.0/services/records.ts'],
          find: 'where: { rank }',
          replace: 'where: { rank: rank === undefined ? missing : rank }',
        },
      ],
    },
    { who: 'Programs that delete all keys with `{}` or an empty prefix' },
    { who: 'Programs that got a warning about a mistaken option' },
    {
      who: 'Programs that pass `ttl`, `wait`, `maxHold`, `every` or `grace`',
      steps: [
        {
          files: [
            'programs/0.1.0/keep.ts',
            'programs/0.1.0/everything.ts',
            'programs/0.2.0/engine/bft.ts',
            'programs/0.2.0/engine/documents.ts',
          ],
          find: '{ ttl: ',
          replace: '{ ttlMs: ',
        },
      ],
      differences: [/\.ttl: is gone$/, /[oO]ptions\.(?:wait|maxHold|every|grace): is gone$/],
    },
    { who: 'Programs that send or store a promise, or use a key that is cut inside an emoji' },
    { who: 'Callers of `range` without a `limit`' },
    { who: "Programs that remove unknown fields by `update`, or by a record's `put` with `ifVersion`" },
    { who: 'Programs that write back a value which their schema transforms' },
    { who: 'Programs that close a document without `storage` while changes are unsent' },
    { who: 'Apps that read settings without a schema, or from a file that may be missing' },
    {
      who: 'Callers of `keyvStore` without `maxBytes`',
      steps: [
        {
          files: ['programs/0.4.0/state/caches.ts', 'programs/0.5.0/state/caches.ts'],
          find: 'keyvStore(node.store)',
          replace: 'keyvStore(node.store, { maxBytes: Infinity })',
        },
        {
          files: ['rollback/replica.ts'],
          find: "{ prefix: 'lasting/' }",
          replace: "{ prefix: 'lasting/', maxBytes: Infinity }",
        },
      ],
      differences: [/ keyvStore\(\)(?:: needs more arguments| options(?:\.maxBytes)?: )/],
    },
    {
      who: 'Programs with several calls of `rateLimitStore` without a `prefix`',
      steps: [
        {
          files: ['programs/0.4.0/state/limits.ts'],
          find: 'rateLimitStore(node.store)',
          replace: "rateLimitStore(node.store, { prefix: 'rate-limits/' })",
        },
      ],
    },
    { who: 'Callers of `flexibleRateLimiter` with `customIncrTtlLuaScript`' },
    { who: 'Streams with a group that nobody uses any more' },
    { who: 'Consumers that set neither `attempts` nor `order`' },
    { who: "Users who only read a stream, and move another user's group" },
  ],
}
