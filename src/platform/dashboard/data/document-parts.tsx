/** What the dashboard's views of both kinds of documents share. */
import type { VNode } from 'preact'
import { Action } from '../components/action.tsx'
import { go } from '../components/route.ts'
import { useSession } from '../session/session.ts'
import { cliCommand } from './changes.ts'
import { nameText } from './keys.ts'

/** `back` is the `href` of the list without this document. `children` say what else the deletion means. */
export function DeleteDocument(props: {
  readonly name: string
  readonly back: string
  readonly children: string
}): VNode {
  const { name, back, children } = props
  const { client, may } = useSession()
  return (
    <Action
      may={may('write', name)}
      label="Delete"
      title={`Delete the document ${nameText(name)}?`}
      look="danger"
      command={cliCommand('doc delete', [name])}
      run={() => client.store.deleteDoc(name)}
      onDone={() => go(back)}
    >
      <p>It is deleted for everybody. {children}</p>
    </Action>
  )
}
