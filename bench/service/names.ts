/** The libraries that the RPC benchmark compares, in the order of its table. */
export const peerNames = ['nitrostate', 'moleculer', 'grpc-js', 'connect', 'http'] as const

export type PeerName = (typeof peerNames)[number]

/** Describes each library's setup, which uses its fastest options. */
export const setups: Readonly<Record<PeerName, string>> = {
  nitrostate: 'own frames, MessagePack, one link; the instance is found by name in a fixed list',
  moleculer: 'TCP transporter with static peers, JSON; no logs, metrics, tracing, or internal services',
  'grpc-js': 'insecure channel, one HTTP/2 connection, proto-loader',
  connect: 'Connect protocol, binary, on one HTTP/2 connection, without compression',
  http: 'node:http with keep-alive, JSON, one connection a caller',
}
