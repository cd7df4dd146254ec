/** The entry point of the dashboard's browser bundle. */
import { render } from 'preact'
import { App } from './frame/app.tsx'

render(<App />, document.querySelector('#app') as Element)
