/** The entry point of the dashboard's browser bundle. */
import { render } from 'preact'
import { App } from './frame/app.tsx'
import { hasLink } from './session/login.ts'

// A link that is pasted into an open tab changes only the hash.
addEventListener('hashchange', () => hasLink() && location.reload())
render(<App />, document.querySelector('#app') as Element)
