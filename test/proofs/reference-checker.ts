/** A checker of receipts that follows docs/reference/receipts.md, and shares no code with the product. */
import assert from 'node:assert'
import { createHash, createPublicKey, verify } from 'node:crypto'

const hash = (...parts) => createHash('sha256').update(Buffer.concat(parts)).digest()
const string = (text) => Buffer.from([text.length, ...Buffer.from(text)])
const faultyOf = (members) => Math.floor((members.size - 1) / 3)

function mustBeSigned(key, signature, ...parts) {
  const jwk = { kty: 'OKP', crv: 'Ed25519', x: key.subarray(0, 32).toString('base64url') }
  assert(verify(null, Buffer.concat(parts), createPublicKey({ key: jwk, format: 'jwk' }), signature))
}

function readerOf(bytes) {
  let at = 0
  const from = {
    left: () => bytes.length - at,
    raw: (count) => (assert(count <= from.left()), bytes.subarray(at, (at += count))),
    u8: () => from.raw(1)[0],
    uint: (byte = from.u8()) => (byte < 128 ? byte : byte - 128 + 128 * from.uint()),
    blob: () => from.raw(from.uint()),
    list: (read, count = from.uint()) => Array.from({ length: count }, read),
    /** What `read` returns, and the bytes that it has read. */
    span: (read, start = at) => [read(), bytes.subarray(start, at)],
  }
  return from
}

function blockOf(bytes) {
  const from = readerOf(bytes)
  const [, epoch, , parent] = [
    from.u8(),
    from.uint(),
    from.raw(16),
    from.raw(32),
    from.raw(24),
    from.raw(32 * from.u8()),
  ]
  return { epoch, parent, change: from.blob(), hash: hash(bytes) }
}

function applyChange(cluster, epoch, bytes) {
  const from = readerOf(bytes)
  const [{ isFirst, joining, leaving, next }, text] = from.span(() => {
    const change = { isFirst: String(from.blob()).endsWith('1'), next: [] }
    assert(from.raw(32).equals(cluster.id) && from.uint() === epoch)
    change.leaving = from.list(() => String(from.blob()))
    change.joining = from.list(() => [String(from.blob()), from.raw(16), from.blob(), from.raw(64)])
    if (from.left() > 64) from.list(() => [from.blob(), from.blob()])
    if (change.isFirst) return change
    change.next = from.list(() => (from.blob(), from.raw(32).toString('hex')))
    if (from.u8() === 2) from.uint()
    from.u8()
    from.list(from.blob)
    return change
  })
  const signatures = isFirst
    ? [[cluster.operators[0], from.raw(64)]]
    : from.list(() => [from.raw(32).toString('hex'), from.raw(64)])
  for (const [key, signature] of signatures) mustBeSigned(Buffer.from(key, 'hex'), signature, text)
  assert(3 * signatures.filter(([key]) => cluster.operators.includes(key)).length > 2 * cluster.operators.length)
  if (next.length > 0) cluster.operators = next
  for (const [id, { name }] of cluster.members) if (leaving.includes(name)) cluster.members.delete(id)
  for (const [name, , , keys] of joining) cluster.members.set(++cluster.lastId, { name, keys })
}

function endEpoch(cluster, epoch, from) {
  const [first, certificate] = [blockOf(from.blob()), readerOf(from.blob())]
  const blocks = [first, ...from.list(() => blockOf(from.blob()))]
  assert(first.epoch === epoch && blocks.slice(1).every(({ parent }, at) => parent.equals(blocks[at].hash)))
  const [isRight, subject] = certificate.span(
    () =>
      certificate.u8() === 2 &&
      certificate.uint() === epoch &&
      certificate.raw(40).subarray(8).equals(blocks.at(-1).hash),
  )
  const votes = certificate.list(() => [certificate.raw(16), certificate.uint(), certificate.raw(64)], certificate.u8())
  assert(isRight && votes.length >= cluster.members.size - faultyOf(cluster.members))
  for (const [times, signer, signature] of votes)
    mustBeSigned(
      cluster.members.get(signer).keys,
      signature,
      string('nitrostate simplex 1'),
      cluster.id,
      subject,
      times,
    )
  applyChange(cluster, epoch, first.change)
}

function clusterOf(from, id, epoch) {
  assert(from.u8() === 2)
  const [list, founders] = from.span(() => from.list(() => [String(from.blob()), from.raw(16), from.raw(64)]))
  assert(hash(string('nitrostate founding list'), founders).equals(id))
  const operators = list.at(-1)[0] === '~operator' ? [list.pop()[2].toString('hex', 0, 32)] : []
  const members = new Map(list.map(([name, , keys], at) => [at + 1, { name, keys }]))
  const cluster = { id, operators, members, lastId: members.size }
  assert(from.uint() === epoch)
  for (let ended = 0; ended < epoch; ended++) endEpoch(cluster, ended, from)
  return cluster
}

function rootOf(leaf, position, size, from) {
  if (size === 1) return leaf
  const split = 2 ** Math.ceil(Math.log2(size) - 1)
  if (position < split) return hash(Buffer.of(1), rootOf(leaf, position, split, from), from.raw(32))
  const right = rootOf(leaf, position - split, size - split, from)
  return hash(Buffer.of(1), from.raw(32), right)
}

/** Throws unless the signatures and hashes of a receipt are right. It leaves out the rules about order. */
export function checkByReference(receipt: Uint8Array, clusterId: Uint8Array) {
  const from = readerOf(Buffer.from(receipt))
  assert(String(from.raw(4)) === 'NSRC' && from.u8() === 1)
  const history = readerOf(from.blob())
  const [[epoch, index, , , leaves, root], head] = from.span(() => [...from.list(() => from.uint(), 5), from.raw(32)])
  const signatures = from.list(() => [from.uint(), from.raw(64)])
  const [[user], leaf] = from.span(() => [String(from.blob()), from.raw(64), from.blob(), from.u8(), from.blob()])
  assert(rootOf(hash(Buffer.of(0), leaf), from.uint(), leaves, from).equals(root) && from.left() === 0)
  const { id, members } = clusterOf(history, Buffer.from(clusterId), epoch)
  assert(signatures.length > faultyOf(members))
  for (const [signer, signature] of signatures)
    mustBeSigned(members.get(signer).keys, signature, string('nitrostate receipt 1'), id, head)
  return { epoch, index, user, signers: signatures.map(([signer]) => members.get(signer).name) }
}
