/** The page Access. */
import type { VNode } from 'preact'
import { PageHead } from '../parts/layout.tsx'

export function AccessPage(): VNode {
  return <PageHead title="Access" />
}
