/**
 * The SQL statements of the PostgreSQL record store. All user data is passed as parameters, and `$1` is always the
 * record table's name. Each statement is a transaction of its own, and is correct at every isolation level. None uses
 * advisory locks or collations, which CockroachDB lacks.
 */

export const createTables: readonly string[] = [
  `CREATE TABLE IF NOT EXISTS nitrostate_records (
    tab text NOT NULL, id bytea NOT NULL, stamp uuid NOT NULL, bytes bytea NOT NULL, PRIMARY KEY (tab, id))`,
  `CREATE TABLE IF NOT EXISTS nitrostate_entries (
    tab text NOT NULL, key bytea NOT NULL, id bytea NOT NULL, PRIMARY KEY (tab, key))`,
]

/** `$2` is the id. */
export const readRow = 'SELECT id, stamp::text, bytes FROM nitrostate_records WHERE tab = $1 AND id = $2'

/** `$2` to `$4` are start, end and limit. */
export function readRows(reverse: boolean): string {
  return `
    SELECT id AS key, id, stamp::text, bytes FROM nitrostate_records
    WHERE tab = $1 AND id >= $2 AND id < $3 ORDER BY id ${reverse ? 'DESC' : 'ASC'} LIMIT $4`
}

/** As {@link readRows}. The inner LIMIT makes each row a look-up, whatever the planner believes of the table. */
export function readEntries(reverse: boolean): string {
  return `
    SELECT e.key, r.id, r.stamp::text, r.bytes FROM nitrostate_entries e
    CROSS JOIN LATERAL (SELECT * FROM nitrostate_records WHERE tab = $1 AND id = e.id LIMIT 1) r
    WHERE e.tab = $1 AND e.key >= $2 AND e.key < $3 ORDER BY e.key ${reverse ? 'DESC' : 'ASC'} LIMIT $4`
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
