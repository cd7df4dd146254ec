/** What the dashboard shows for an address that names no page. */
import type { VNode } from 'preact'

export function NoSuchPage(): VNode {
  return <p class="empty">There is no such page, or none of your roles allows you to see it.</p>
}
