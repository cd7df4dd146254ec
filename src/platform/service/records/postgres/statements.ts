/**
 * The SQL statements of the PostgreSQL record store. All user data is passed as parameters or in hexadecimal, and
 * `$1` is the record table's name. Each statement is a transaction of its own, and is correct at every isolation level. None uses
 * advisory locks or collations, which CockroachDB lacks.
 */

export const createTables: readonly string[] = [
  `CREATE TABLE IF NOT EXISTS nitrostate_records (
    tab text NOT NULL, id bytea NOT NULL, stamp uuid NOT NULL, bytes bytea NOT NULL, PRIMARY KEY (tab, id))`,
  `CREATE TABLE IF NOT EXISTS nitrostate_entries (
    tab text NOT NULL, key bytea NOT NULL, id bytea NOT NULL, PRIMARY KEY (tab, key))`,
]

/** Names the schema in the statement itself, because PgBouncer does not pass on a `search_path`. */
export function inSchema(statement: string, schema: string | undefined): string {
  if (schema === undefined) return statement
  return statement.replaceAll(
    /nitrostate_(?:records|entries)/g,
    (table) => `"${schema.replaceAll('"', '""')}".${table}`,
  )
}

export const standbyReason = 'it is a standby'

/**
 * A `guard` for reads that fails on a standby, by a cast whose error quotes the reason. Behind a pooler, each statement
 * may reach another server. As a subquery it runs once before the scan, even if no row matches.
 */
export const onPrimary: string = `(SELECT (CASE WHEN pg_is_in_recovery() THEN '${standbyReason}' ELSE 'true' END)::text::boolean)`

export const readTime = 'SELECT floor(extract(epoch FROM clock_timestamp()) * 1000)::text AS ms'

/** `$1` is the prefix of the names. It skips from table to table in the primary key, and so reads one row of each. */
export function readTableNames(guard: string): string {
  return `
    WITH RECURSIVE tabs (tab) AS (
      SELECT min(tab) FROM nitrostate_records
      UNION ALL SELECT (SELECT min(tab) FROM nitrostate_records WHERE tab > tabs.tab) FROM tabs WHERE tab IS NOT NULL)
    SELECT tab FROM tabs WHERE left(tab, length($1::text)) = $1::text AND ${guard}`
}

/** `$2` is the id. */
export function readRow(guard: string): string {
  return `SELECT id, stamp::text, bytes FROM nitrostate_records WHERE tab = $1 AND id = $2 AND ${guard}`
}

/** `$2` to `$4` are start, end and limit. */
export function readRows(guard: string, reverse: boolean): string {
  return `
    SELECT id AS key, id, stamp::text, bytes FROM nitrostate_records
    WHERE tab = $1 AND id >= $2 AND id < $3 AND ${guard} ORDER BY id ${reverse ? 'DESC' : 'ASC'} LIMIT $4`
}

/** As {@link readRows}. The inner LIMIT makes each row a look-up, whatever the planner believes of the table. */
export function readEntries(guard: string, reverse: boolean): string {
  return `
    SELECT e.key, r.id, r.stamp::text, r.bytes FROM nitrostate_entries e
    LEFT JOIN LATERAL (SELECT * FROM nitrostate_records WHERE tab = $1 AND id = e.id LIMIT 1) r ON true
    WHERE e.tab = $1 AND e.key >= $2 AND e.key < $3 AND ${guard} ORDER BY e.key ${reverse ? 'DESC' : 'ASC'} LIMIT $4`
}

/*
 * Each change of a record holds a shared lock on the layout's row, so that the layout can't change until it commits.
 * PostgreSQL grants a shared row lock even while an update waits, so overlapping writers would starve a change of the
 * layout. That change therefore first commits a notice, and writers that see it take no lock and try again later.
 *
 * A notice is an entry of the table NAME/layout. Its key is the stamp that is about to be replaced, and its id is the
 * second at which it lapses, in case its author dies. Notices only give precedence; correctness rests on the lock.
 */
const notices = `$1::text || '/layout'`
/** Shorter than the time for which a writer repeats its change; see `retries.ts`. */
const noticeSeconds = 5

/** The server's time as digits, which all have the same length and so compare as numbers. */
function secondsFromNow(seconds: number): string {
  return `(floor(extract(epoch FROM now()))::int8 + ${seconds})::text::bytea`
}

/** `$2` is the stamp of the layout. */
export const announceLayout = `
  INSERT INTO nitrostate_entries (tab, key, id) VALUES (${notices}, $2::text::bytea, ${secondsFromNow(noticeSeconds)})
  ON CONFLICT (tab, key) DO UPDATE SET id = excluded.id`

/** Gives a row if the table had no layout. `$2` is the bytes. */
export const insertLayout = `
  INSERT INTO nitrostate_records (tab, id, stamp, bytes) VALUES ($1, '', gen_random_uuid(), $2)
  ON CONFLICT DO NOTHING RETURNING 1`

/** Gives a row if the layout had the stamp `$2`, and removes the notice in any case. `$3` is the bytes. */
export const updateLayout = `
  WITH changed AS (
    UPDATE nitrostate_records SET stamp = gen_random_uuid(), bytes = $3
    WHERE tab = $1::text AND id = '' AND stamp = $2::text::uuid RETURNING 1),
  withdrawn AS (DELETE FROM nitrostate_entries WHERE tab = ${notices} AND key = $2::text::bytea RETURNING 1)
  SELECT 1 FROM changed`

/**
 * Deletes up to `count` entries with their rows, then up to `count` more rows, and the layout if nothing else is left. The
 * last statement gives a row in that case.
 *
 * It first locks out writers, and needs a newer snapshot afterwards to see all their rows. That takes several statements.
 * Sent as one text they are one transaction, also behind a pooler, but can have no parameters.
 */
export function removeSome(name: string, count: number): string {
  const tab = `E'${Buffer.from(name).toString('hex').replaceAll(/../g, '\\x$&')}'`
  const entries = `FROM nitrostate_entries WHERE tab = ${tab}`
  const rows = `FROM nitrostate_records WHERE tab = ${tab}`
  return `
    SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
    INSERT INTO nitrostate_records (tab, id, stamp, bytes) VALUES (${tab}, '', gen_random_uuid(), '')
    ON CONFLICT (tab, id) DO UPDATE SET stamp = excluded.stamp;
    WITH gone AS (DELETE ${entries} AND key = ANY (ARRAY(SELECT key ${entries} ORDER BY key LIMIT ${count})) RETURNING id)
    DELETE ${rows} AND id = ANY (ARRAY(SELECT id FROM gone));
    DELETE ${rows} AND id = ANY (ARRAY(SELECT id ${rows} AND id > '' ORDER BY id LIMIT ${count}))
    AND (SELECT key ${entries} ORDER BY key LIMIT 1) IS NULL;
    DELETE ${entries} || '/layout';
    DELETE ${rows} AND id = '' AND (SELECT key ${entries} ORDER BY key LIMIT 1) IS NULL
    AND (SELECT id ${rows} AND id > '' ORDER BY id LIMIT 1) IS NULL RETURNING 1`
}

const isSame = 'tab = $1 AND id = $2 AND stamp = (SELECT stamp FROM given) AND EXISTS (SELECT 1 FROM guard)'
const changes = {
  insert: `
    INSERT INTO nitrostate_records (tab, id, stamp, bytes)
    SELECT $1, $2, gen_random_uuid(), bytes FROM given WHERE EXISTS (SELECT 1 FROM guard) ON CONFLICT DO NOTHING`,
  update: `UPDATE nitrostate_records SET stamp = gen_random_uuid(), bytes = (SELECT bytes FROM given) WHERE ${isSame}`,
  delete: `DELETE FROM nitrostate_records WHERE ${isSame}`,
}

/**
 * A change of a record. It gives one row with `yielded`: false if the change was made, and true if there is a notice.
 * It gives none if a stamp differs. `$2` to `$7` are id, stamp, stamp of the layout, bytes, and the keys that are added
 * and removed. FOR SHARE also sees a layout that is newer than the statement's snapshot. The upper bound on a notice's
 * time holds if the server's clock is set back.
 */
export function changeRecord(how: keyof typeof changes): string {
  return `
    WITH given AS (SELECT $1::text AS tab, $2::bytea AS id, $3::uuid AS stamp, $5::bytea AS bytes),
    notice AS (
      SELECT 1 FROM nitrostate_entries WHERE tab = ${notices} AND key = $4::text::bytea
      AND id > ${secondsFromNow(0)} AND id <= ${secondsFromNow(noticeSeconds + 1)}),
    guard AS MATERIALIZED (
      SELECT 1 FROM nitrostate_records
      WHERE tab = $1 AND id = '' AND stamp = $4::text::uuid AND NOT EXISTS (SELECT 1 FROM notice) FOR SHARE),
    changed AS (${changes[how]} RETURNING 1),
    added AS (
      INSERT INTO nitrostate_entries (tab, key, id) SELECT $1, keys.key, $2 FROM changed, unnest($6::bytea[]) AS keys (key)
      ON CONFLICT DO NOTHING RETURNING 1),
    removed AS (
      DELETE FROM nitrostate_entries WHERE tab = $1 AND key = ANY ($7::bytea[]) AND EXISTS (SELECT 1 FROM changed) RETURNING 1)
    SELECT false AS yielded FROM changed UNION ALL SELECT true FROM notice`
}
