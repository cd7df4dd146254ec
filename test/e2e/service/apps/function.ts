/** A port of Go Micro's Function example: a service that exits after one call. */
import { createApp } from 'nitrostate/service'

const cluster = ['127.0.0.1:7401']
const hello = ({ name }: { name: string }): { greeting: string } => ({ greeting: `Hello ${name}` })

await createApp({ name: 'once', cluster }).handle({ hello }).run({ once: true })
console.log('over')
