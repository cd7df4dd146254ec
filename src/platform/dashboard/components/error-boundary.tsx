/** The dashboard's error boundary: a component that fails to render shows an error instead of half a page. */
import type { ComponentChildren, VNode } from 'preact'
import { useErrorBoundary, useLayoutEffect } from 'preact/hooks'
import { messageOf } from '../../../../base/index.ts'
import { Notice } from './notice.tsx'

/** Shows the error if the children throw. They are rendered again when the URL changes. */
export function ErrorBoundary({ children }: { readonly children: ComponentChildren }): VNode {
  const [error, reset] = useErrorBoundary((thrown) => reportError(thrown)) as [unknown, () => void]
  useLayoutEffect(() => {
    addEventListener('hashchange', reset)
    return () => removeEventListener('hashchange', reset)
  }, [])
  return <>{error === undefined ? children : <Notice tone="bad">This cannot be shown: {messageOf(error)}</Notice>}</>
}
