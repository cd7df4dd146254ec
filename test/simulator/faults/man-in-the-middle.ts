/**
 * A man in the middle on the simulated network. It accepts one machine's links in place of another machine, and relays
 * all frames over links of its own.
 */
import type { Encryption, Link, MemoryNetwork } from '../../../net/index.ts'
import type { InterceptedFrame } from '../checkers/trust/frames.ts'

export interface InterceptOptions {
  readonly network: MemoryNetwork
  /** The name of the machine in the middle. */
  readonly name: string
  /** The machine that dials, and the machine at `address` that it wants to reach. */
  readonly from: string
  readonly to: string
  readonly address: string
  /** The port of `address`. */
  readonly port: number
  /** Includes the certificate that the intruder presents to both ends. */
  readonly encryption: Encryption
  readonly passed: (what: InterceptedFrame) => void
}

const dialMs = 3_000

/** Intercepts the route until the returned function is called. */
export async function intercept(options: InterceptOptions): Promise<() => void> {
  const { network, name, from, to, port, encryption } = options
  const listener = await network
    .transport(name, encryption)
    .listen(`${name}:${port}`, (link) => void passOn(options, link))
  network.intercept(from, to, name)
  return () => {
    network.letPass(name)
    void listener.close()
    network.killHost(name)
  }
}

async function passOn(
  { network, name, from, to, address, encryption, passed }: InterceptOptions,
  near: Link,
): Promise<void> {
  try {
    const far = await network.transport(name, encryption).dial(address, { timeoutMs: dialMs })
    join(near, far, (frame) => passed({ from, to, frame }))
    join(far, near, (frame) => passed({ from: to, to: from, frame }))
  } catch {
    near.close()
  }
}

function join(one: Link, other: Link, passed: (frame: Uint8Array) => void): void {
  one.start({
    frame(bytes) {
      passed(bytes)
      other.send(bytes)
    },
    close: (error) => other.close(error),
  })
}
