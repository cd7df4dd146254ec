/**
 * The intended breaks, by the release that brings them. Each is a row in the changelog: first come those of the table with which the
 * release begins, then those of its details. `breaks.test.ts` holds the two together. The compatibility checks accept no other
 * difference between a release and this build.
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
  /** Paths below `test/compat`, or in the package of the previous release: `docs/coding/queues.md`, `examples/shop/app.ts`. */
  readonly files: readonly string[]
  /** Every match is replaced, and each of the files must have one. A pattern needs the flag `g`. */
  readonly find: string | RegExp
  readonly replace: string
}

export const breaks: Readonly<Record<string, readonly Break[]>> = {
  '0.6.0': [
    { who: 'Everybody on Node 20 to 25' },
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
    { who: 'Callers of `range` or `history` without a `limit`' },
    { who: 'Programs that need a key with `ttlMs` to outlast a stop or restore' },
    { who: "Programs that remove unknown fields by `update`, or by a record's `put` with `ifVersion`" },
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
        { files: ['docs/coding/moving-from-redis.md'], find: 'maxBytes?: number', replace: 'maxBytes: number' },
      ],
      differences: [/ keyvStore\(\)(?:: needs more arguments| options(?:\.maxBytes)?: )/],
    },
    { who: 'Caches with a finite `maxBytes`, or without `timeoutMs`' },
    { who: 'Apps whose overlapping requests change one web session' },
    {
      who: 'Programs with several rate limiters',
      steps: [
        {
          files: ['programs/0.4.0/state/limits.ts'],
          find: 'rateLimitStore(node.store)',
          replace: "rateLimitStore(node.store, { prefix: 'rate-limits/' })",
        },
      ],
    },
    { who: 'Scheduled runs, and queue handlers without a `key`, that continue ten seconds after their signal aborts' },
    { who: 'Stream consumers without `attempts` and `retryForMs`, or without `order`' },
    { who: 'Handlers that put an `Error` inside their answer' },
    { who: "Callbacks that read a caller's `AsyncLocalStorage`" },
    {
      who: 'Apps without a cluster that use queues, streams, records, settings, `stored`, `state()` or `context.txn()`',
      steps: [
        {
          files: ['programs/0.3.0/library/traced-call.ts'],
          find: "  const app = createApp({ name: 'stock',",
          replace:
            "  await using cluster = await (await import('nitrostate')).openNode()\n  const app = createApp({ cluster, name: 'stock',",
        },
        {
          files: ['docs/coding/config.md', 'docs/coding/records.md', 'docs/coding/streams.md'],
          find: 'createApp()',
          replace: "createApp({ cluster: await (await import('nitrostate')).openNode() })",
        },
      ],
    },
    { who: 'Apps that read settings without a schema' },
    { who: 'Callers of `env()` without a prefix, with a field such as `user` or `path`' },
    { who: 'Processes with `handleShutdown` and further HTTP servers, as for metrics' },
    {
      who: 'New clusters that use DNS or an automatic restore; clusters that should start empty after losing all data',
    },
    {
      who: 'Programs that keep revisions or fencing tokens in 32 bits',
      differences: [/^~ (.*) 1\d{9} => ~ \1 \d{16}$/],
    },

    // Arguments and values
    {
      who: 'Programs that pass `undefined` or null as a key, prefix, condition or bound of a delete, or as the `user` or `service` of an invite; or `undefined` as or in `where`',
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
    { who: 'Programs that delete all keys with `{}` or an empty prefix, and scripts that grant a permission for `""`' },
    {
      who: 'Programs that got a warning about an option, a `NITROSTATE_APP_` variable, `learner` on BFT or different counts at a double barrier; new servers with a misspelt `NITROSTATE_` variable',
    },
    { who: 'Callers of `sync.enter` with `waitMs: 0`' },
    {
      who: 'Programs that send or store a promise, a function, an opaque object or half an emoji, or `NaN`, `Infinity` or an invalid date as JSON',
    },
    { who: 'Programs that write back a value which their schema transforms, as from euros to cents' },
    {
      who: 'Users of `largeIntegers`, `--large-integers` or `NITROSTATE_LARGE_INTEGERS`; integers beyond 2^53 in the JSON of a form, query, flag or configuration file; `1e999` anywhere',
      differences: [/has no --large-integers$/, /\.largeIntegers: (?:is gone|"bigint" where "round" stood)$/],
    },

    // Nodes and servers
    {
      who: 'Programs with a node without `logger` that expect an empty standard error, or listen for its process warnings',
    },
    { who: 'Programs that pass `dataDir: undefined` to `openNode`, or a stray `dataDir` to `connect`' },
    {
      who: "New nodes with another node's data directly below or above their `dataDir`, such as a single process beside `data/7411`; replicas beside a single node that they cannot take over",
    },
    { who: 'Nodes with an empty `dataDir` in `.next`, `.open-next`, `.output`, `.nuxt` or `.svelte-kit`' },
    { who: 'Several clusters with the same `joinSecret` behind one DNS name of `discover`' },
    { who: 'Workers and apps whose `drainMs` does not fit into that of `handleShutdown`' },
    { who: 'Servers with `--grpc-processes` or `grpcProcesses`', differences: [/has no --grpc-processes$/] },
    { who: 'Helm upgrades while a pod is not ready' },
    { who: 'Scripts that use the keys of `bench`, as with `bench get --no-fill` after `bench put`' },

    // Settings and files
    { who: 'Callers of `file()` whose file may be missing' },
    { who: 'Apps that read JSON from a file with a name like `.env-production`, or read `$schema` as a setting' },
    { who: 'Programs and scripts that replace a secret setting by a plain value' },
    { who: 'Files with a join or founding secret that begins with `#`, or otherwise looks like a comment' },
    { who: 'Files of passwords and tokens that are empty, have several lines, or have blanks around the secret' },
    {
      who: 'Files and standard input in a code page, or in UTF-16 without a byte order mark; HTTP bodies that are not in their declared encoding',
    },

    // Rate limits
    { who: 'Callers of `flexibleRateLimiter` with `customIncrTtlLuaScript`' },
    { who: 'Users of @nestjs/throttler before version 6 with a `ttl` below 1,000' },

    // Socket.IO
    { who: 'Programs that catch the timeout of `fetchSockets`' },
    { who: 'Servers whose event loop stands still for over three seconds' },
    { who: 'Events with over 500 levels of nesting' },

    // Streams and jobs
    { who: 'Streams with a group that nobody uses any more, or with dead letters that nobody settles' },
    { who: 'Groups with `retainBacklog: false` whose events wait for a retry' },
    { who: 'Callers of `stream.read` whom retention overtakes' },
    { who: "Users who only read a stream, and move another user's group" },
    { who: 'Operators who retry or read dead letters' },

    // Documents
    {
      who: 'Programs that close a document, client, node or app while changes cannot be sent, or were refused unnoticed',
    },
    { who: 'Code that edits an object of a document outside `change`, reads it again, and sets that' },
    { who: 'Clusters in which only some Yjs gateways have `--no-gc`' },
    { who: 'Projects with `yjs` below 13.6.9, even for other purposes' },

    // Stored procedures
    { who: "Methods that compare a date's `constructor` with a `Date` that was saved outside the method" },
    { who: 'Callers of `Machine.visitEvents` that go far back on a machine with queues' },

    // Restores
    { who: 'Restores with several `--peers`, or of one file into several replicas' },
    {
      who: 'Restores and recoveries without the cluster secret, if apps have secrets; also automatic ones from a plain archive',
    },
    { who: 'Callers of `snapshot restore` with a backup that has later changes beside it' },
    { who: 'Automatic restores with a `continuousMs` above 40 seconds' },
    { who: 'Scripts that let `snapshot revert` delete newer keys' },
    { who: 'Backups to a post-quantum key of age (`age1pq1...`, `age1tagpq1...`) beside another kind of key' },
    { who: 'Backups to a hardware key (`age1tag1...`, `age1tagpq1...`)' },

    // Logins and the dashboard
    {
      who: 'Users who log in after `trust revoke`, by password, OIDC or a certificate of `--trusted-ca-file`; users whose password is empty',
    },
    { who: 'Users of `gateway dashboard` who open its bare address, share its link, or call services at its ports' },
    {
      who: "Scripts that read the port for calls from the dashboard's `/settings.json`",
      differences: [/^dashboard \/settings\.json: lacks \.services\./],
    },

    // etcd's API
    { who: "etcd's clients of a server without `--etcd-compatible`" },
    {
      who: 'Clusters that 0.2.0 or earlier has founded, whose `--cert-file` names an IP address and comes from `--trusted-ca-file`',
    },

    // The runner
    { who: 'Services under `nitrostate run` with a `dataDir` in their own folder, and no `discover`' },
    { who: 'Teams that delete a setting from `nitrostate.json`' },
    { who: "Projects of pnpm or Yarn on a runner without that tool, and projects with only Bun's lockfile" },
    { who: 'Services that read `prod.env`, `.env-production` or the like from their folder' },
    {
      who: 'Folders with a registry token or a private key that are given to `run`, `service manifest` or `service build`',
    },

    // Adapters
    { who: 'Apps that reach PostgreSQL, NATS, Consul or etcd on another machine without TLS' },
    { who: 'Apps on a NATS cluster with unequal or shared servers' },
    { who: 'Projects with `pg` below 8.9.0, even for other purposes' },

    // BFT and draws
    {
      who: 'Founders of a BFT cluster on disk without an operator',
      steps: [
        {
          files: ['programs/0.2.0/engine/bft.ts'],
          find: "{ consensus: 'bft', ",
          replace: "{ consensus: 'bft', operator: '58' + '66'.repeat(31), ",
        },
      ],
    },
    { who: 'Servers with `--consensus bft` and `--services`, also existing ones' },
    { who: 'Callers of `admin.changeMembers` in a cluster that uses draws' },

    // Removed exports
    {
      who: 'Tests that use the simulator, its checkers or the option `liars` of `nitrostate/testing`',
      differences: [/^\.\/testing .*\.(?:checkers|violations)\./],
    },
    {
      who: 'Programs that import internals from `nitrostate/consensus`, `/crdt`, `/execution`, `/execution/wasm` or `/net`',
      // The user docs show these names only for other entry points, or as words with another meaning.
      differences: [
        /^\.\/consensus (?:\(browser\) )?none: is gone$/,
        /^\.\/crdt (?:\(browser\) )?Context: is gone$/,
        /^\.\/execution (?:\(browser\) )?(?:anonymous|builtins|deployed|flagsUpTo|inCode|isComplete|recordsOf): is gone$/,
        /^\.\/execution (?:\(browser\) )?(?:AuthStatus|ClusterSettings|LeaseGrant|LeaseRevoke|Txn): is gone$/,
        /^\.\/execution\/wasm (?:\(browser\) )?(?:checked|started): is gone$/,
        /^\.\/net (?:\(browser\) )?(?:ConnectOptions|Endpoint|Hello): is gone$/,
      ],
    },
    { who: 'Callers of `redo` or `Redoer` of `nitrostate/crdt`' },

    // Flags and older releases
    {
      who: 'Members with `flagsUpTo` or `--flags-up-to` below 26, and clusters that could still go back to 0.4.0',
      steps: [
        {
          files: ['programs/0.4.0/archive.ts', 'programs/0.4.0/state.ts'],
          find: 'flagsUpTo: 23',
          replace: 'flagsUpTo: 26',
        },
        { files: ['programs/0.5.0/state.ts'], find: 'flagsUpTo: Number(lastFlag)', replace: 'flagsUpTo: 26' },
        {
          // The flag no longer tells whether the program has stored what needs it.
          files: ['programs/0.5.0/shop.ts'],
          find: "!context.node.status().active.includes('flag 26')",
          replace: "!(await context.node.store.get('before the erasure'))",
        },
      ],
    },
    { who: 'Members, clients, apps, runners and devices of 0.4.0 or earlier' },
  ],
}
