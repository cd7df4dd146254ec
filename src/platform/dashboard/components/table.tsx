/** The dashboard's table component. Its rows become cards on narrow screens. */
import type { ComponentChildren, VNode } from 'preact'
import { useState } from 'preact/hooks'
import { countText } from './format.ts'

export interface Column<Row> {
  readonly title: string
  readonly cell: (row: Row) => ComponentChildren
  /** Both kinds are right-aligned. The title of an actions column is only for screen readers. */
  readonly kind?: 'number' | 'actions' | undefined
}

export interface TableProps<Row> {
  /** The table's name, for screen readers. */
  readonly label: string
  /** The first one names the row. */
  readonly columns: readonly Column<Row>[]
  readonly rows: readonly Row[]
  readonly keyOf: (row: Row) => string | number
  /** Shown instead of the table if there are no rows. */
  readonly empty: ComponentChildren
  /** Whether a row is stale and should be greyed out. */
  readonly isOld?: ((row: Row) => boolean) | undefined
}

/** The number of rows shown initially, and added by each "Show more". */
export const rowsPerPage = 200

export function Table<Row>({ label, columns, rows, keyOf, empty, isOld }: TableProps<Row>): VNode {
  const [shown, setShown] = useState(rowsPerPage)
  if (rows.length === 0) return <p class="empty">{empty}</p>
  return (
    <div class="table">
      <table aria-label={label}>
        <thead>
          <tr>
            {columns.map(({ title, kind }) => (
              <th scope="col" class={kind}>
                {kind === 'actions' ? <span class="unseen">{title}</span> : title}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.slice(0, shown).map((row) => (
            <tr key={keyOf(row)} class={isOld?.(row) === true ? 'old' : undefined}>
              {columns.map(({ title, kind, cell }) => (
                <td class={kind} data-title={title}>
                  <div>{cell(row)}</div>
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {rows.length > shown && (
        <p class="row more">
          {countText(shown)} of {countText(rows.length)}
          <button type="button" onClick={() => setShown(shown + rowsPerPage)}>
            Show more
          </button>
        </p>
      )}
    </div>
  )
}
