/** Keeps a part that can't be painted from leaving half a page behind. */
import type { ComponentChildren, VNode } from 'preact'
import { useErrorBoundary, useLayoutEffect } from 'preact/hooks'
import { messageOf } from '../../../../base/index.ts'
import { Notice } from './notice.tsx'

/** Shows what the children have thrown in their place. They are tried again at another address. */
export function Guard({ children }: { readonly children: ComponentChildren }): VNode {
  const [error, reset] = useErrorBoundary((thrown) => reportError(thrown)) as [unknown, () => void]
  useLayoutEffect(() => {
    addEventListener('hashchange', reset)
    return () => removeEventListener('hashchange', reset)
  }, [])
  return <>{error === undefined ? children : <Notice tone="bad">This cannot be shown: {messageOf(error)}</Notice>}</>
}
