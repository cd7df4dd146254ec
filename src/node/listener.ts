/** The listening port of a node. It may be open before the node has a replica. */
import type { Link, Listener, Transport } from '../../net/index.ts'
import type { ReplicaPorts } from '../replica/index.ts'

/** Accepts links from the start, and holds them until {@link NodeListener.serve} is called. */
export class NodeListener {
  address = ''
  private readonly transport: Transport
  private listener: Listener | undefined
  private waiting: Link[] = []
  private take: ((link: Link) => void) | undefined

  constructor(ports: ReplicaPorts) {
    this.transport = ports.transport
  }

  async open(listen: string): Promise<void> {
    const accept = (link: Link): void => {
      if (this.take === undefined) this.waiting.push(link)
      else this.take(link)
    }
    this.listener = await this.transport.listen(listen, accept, { exclusive: true })
    this.address = this.listener.address
  }

  /** Passes all waiting links and every later link to `take`. */
  serve(take: (link: Link) => void): void {
    this.take = take
    for (const link of this.waiting.splice(0)) take(link)
  }

  async close(): Promise<void> {
    for (const link of this.waiting.splice(0)) link.close()
    await this.listener?.close()
  }
}
