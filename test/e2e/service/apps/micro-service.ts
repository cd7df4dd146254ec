/**
 * A port of the service that `micro new helloworld` generates. Its identity and the cluster's address come from the
 * environment.
 */
import { createApp } from 'nitrostate/service'

await createApp({ name: 'helloworld' })
  .handle({ Call: ({ name }: { name: string }) => ({ msg: `Hello ${name}` }) })
  .run()
