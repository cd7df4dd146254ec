/** The page Data. */
import type { VNode } from 'preact'
import { PageHead } from '../parts/layout.tsx'

export function DataPage(): VNode {
  return <PageHead title="Data" />
}
