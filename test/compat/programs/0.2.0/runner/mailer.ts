/** A single worker. It connects with the identity that the runner gives it, and stores its fencing token. */
import { connect } from 'nitrostate'

const client = await connect()
await client.store.put('default/mailer/token', process.env['NITROSTATE_TOKEN'] ?? '')
for await (const { events } of client.store.watch({ prefix: 'default/mail/' })) console.log(events.length)
