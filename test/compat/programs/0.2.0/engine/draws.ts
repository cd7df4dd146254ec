/** Draws: one under a key that was given up, one under the present key, and a new one, which needs the members' shares. */
import { strictEqual } from 'node:assert'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isNitroError } from 'nitrostate'
import type { Node } from 'nitrostate'
import { verifyDraw } from 'nitrostate/draws'
import { hex, print, printVarying, until } from './output.ts'
import type { Context, Subject } from './subject.ts'

/** What the organiser of a lottery would publish. */
interface Published {
  readonly name: string
  readonly key: string
  readonly value: string
  readonly proof: string
}

function published(directory: string): Published[] {
  const path = join(directory, 'draws.json')
  return existsSync(path) ? (JSON.parse(readFileSync(path, 'utf8')) as Published[]) : []
}

async function publish({ node, directory }: Context, name: string): Promise<Published> {
  const key = await node.draws.key()
  const { value, proof } = await node.draws.draw(name)
  const draw = { name, key, value: hex(value), proof: hex(proof) }
  writeFileSync(join(directory, 'draws.json'), JSON.stringify([...published(directory), draw]))
  return draw
}

/** On a busy machine the call ends before the members have dealt the new key, and they go on dealing. */
async function replaceKey(node: Node, former: string): Promise<void> {
  try {
    await node.admin.newDrawKey()
  } catch (error) {
    if (!isNitroError(error, 'Unavailable') || error.executed !== 'maybe') throw error
  }
  await until('there is a new key of draws', async () => (await node.draws.key()) !== former)
}

export const draws: Subject = {
  async write(context) {
    const { key } = await publish(context, 'lottery/former-key')
    await replaceKey(context.node, key)
    await publish(context, 'lottery/present-key')
  },

  async read({ node, directory }) {
    for (const { name, key, value, proof } of published(directory)) {
      const draw = await node.draws.draw(name)
      const isSame = hex(draw.value) === value && hex(draw.proof) === proof
      print(name, { isSame, verifies: verifyDraw(key, name, draw) })
    }
  },

  async extend(context) {
    const before = published(context.directory).at(-1)
    const { name, key, value } = await publish(context, 'lottery/later')
    // A backup has no shares, so a restored cluster makes a new key.
    strictEqual(key === before?.key, !context.isRestored, 'whether the key of draws has stayed')
    if (!context.isRestored) printVarying(name, value)
  },
}
