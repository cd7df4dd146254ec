/** The page Services. */
import type { VNode } from 'preact'
import { PageHead } from '../parts/layout.tsx'

export function ServicesPage(): VNode {
  return <PageHead title="Services" />
}
