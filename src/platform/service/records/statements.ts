/**
 * The SQL statements of the PostgreSQL record backend. All user data is passed as parameters, and `$1` is always the
 * record table's name.
 */

/** The number of an advisory lock: "nitrorec" in ASCII. */
const lock = '7956018251571553635'

/** Without the lock, one of two concurrent runs would fail despite IF NOT EXISTS. */
export const createTables = `
  SELECT pg_advisory_xact_lock(${lock});
  CREATE TABLE IF NOT EXISTS nitrostate_records (
    tab text COLLATE "C" NOT NULL, id bytea NOT NULL, stamp uuid NOT NULL, bytes bytea NOT NULL, PRIMARY KEY (tab, id));
  CREATE TABLE IF NOT EXISTS nitrostate_entries (
    tab text COLLATE "C" NOT NULL, key bytea NOT NULL, id bytea NOT NULL, PRIMARY KEY (tab, key))`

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

/**
 * FOR SHARE blocks layout changes until this change commits, and also sees a layout newer than the statement's
 * snapshot. The advisory lock adds fair queueing: overlapping shared row locks would starve a layout change.
 */
const guards = {
  record: `
    SELECT FROM nitrostate_records
    WHERE (SELECT pg_advisory_xact_lock_shared(${lock})) IS NOT NULL AND tab = $1 AND id = '' AND stamp = (SELECT layout FROM given)
    FOR SHARE`,
  layout: `SELECT pg_advisory_xact_lock(${lock})`,
}

const isSame = 'tab = $1 AND id = $2 AND stamp = (SELECT stamp FROM given) AND EXISTS (SELECT FROM guard)'
const changes = {
  insert: `
    INSERT INTO nitrostate_records (tab, id, stamp, bytes)
    SELECT $1, $2, gen_random_uuid(), bytes FROM given WHERE EXISTS (SELECT FROM guard) ON CONFLICT DO NOTHING`,
  update: `UPDATE nitrostate_records SET stamp = gen_random_uuid(), bytes = (SELECT bytes FROM given) WHERE ${isSame}`,
  delete: `DELETE FROM nitrostate_records WHERE ${isSame}`,
}

/**
 * A change as one statement, which gives a row if it was made. `$2` to `$7` are id, stamp, stamp of the layout, bytes, and the keys that
 * are added and removed.
 */
export function changeRow(of: keyof typeof guards, how: keyof typeof changes): string {
  return `
    WITH given AS (SELECT $1::text, $2::bytea, $3::uuid AS stamp, $4::uuid AS layout, $5::bytea AS bytes),
    guard AS MATERIALIZED (${guards[of]}),
    changed AS (${changes[how]} RETURNING 1),
    added AS (
      INSERT INTO nitrostate_entries (tab, key, id) SELECT $1, key, $2 FROM changed, unnest($6::bytea[]) key ON CONFLICT DO NOTHING),
    removed AS (DELETE FROM nitrostate_entries WHERE tab = $1 AND key = ANY ($7::bytea[]) AND EXISTS (SELECT FROM changed))
    SELECT 1 FROM changed`
}
