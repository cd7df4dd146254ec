/** A test app that holds the identity of one service and poses as another. */
import { createApp, fixed } from 'nitrostate/service'

await createApp({
  name: 'helloworld',
  discovery: fixed({}),
  plugins: [{ name: 'tell', ready: () => console.log('ready') }],
})
  .handle({ Call: ({ name }: { name: string }) => console.log(`was called by ${name}`) })
  .run()
