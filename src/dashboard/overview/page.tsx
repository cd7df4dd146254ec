/** The page Overview. */
import type { VNode } from 'preact'
import { PageHead } from '../parts/layout.tsx'

export function OverviewPage(): VNode {
  return <PageHead title="Overview" />
}
