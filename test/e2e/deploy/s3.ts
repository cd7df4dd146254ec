/** Gives the emulated pods rclone and an S3 server on loopback, and reads back what they have shipped. */
import { join } from 'node:path'
import { freePorts, until } from '../harness/index.ts'
import { asOwner } from './pods.ts'
import type { Pod, Pods } from './pods.ts'
import { RunningProcess, output } from './processes.ts'

/** Makes the bucket `my-bucket` and the Secret `nitrostate-s3`, as the manual names them. */
export async function startS3({ image, secrets }: Pods) {
  await image.add('rclone')
  const home = image.volume('s3')
  image.volume('s3/buckets/my-bucket')
  const address = `127.0.0.1:${(await freePorts(1))[0]}`
  const serve = ['rclone', 'serve', 's3', join(home, 'buckets'), '--addr', address, '--auth-key', 'test,password']
  const server = new RunningProcess(image.launch(serve, { HOME: home }), join(home, 'log'))
  await server.until('the S3 server listens', () => server.log.includes(address))
  const variables = {
    RCLONE_S3_PROVIDER: 'Rclone',
    RCLONE_S3_REGION: 'test',
    RCLONE_S3_ACCESS_KEY_ID: 'test',
    RCLONE_S3_SECRET_ACCESS_KEY: 'password',
    RCLONE_S3_ENDPOINT: `http://${address}`,
    AWS_EC2_METADATA_DISABLED: 'true',
  }
  secrets.set('nitrostate-s3', variables)
  const keyFile = join(home, 'backup.key')
  const [publicKey] = /age1\S+/.exec(await image.ok(`snapshot key ${keyFile}`))
  return {
    keyFile,
    publicKey,
    /** Waits until all earlier writes are shipped. */
    async shipped(pod: Pod) {
      const nowMs = Date.now()
      const isShipped = async () => {
        const [status] = [JSON.parse(await pod.exec(`nitrostate status -o json ${asOwner}`))].flat()
        return status.backup.shipped.timeMs > nowMs
      }
      await until('a newer point is shipped', isShipped, { timeoutMs: 180_000, everyMs: 2_000 })
    },
    /** Fetches the archive, and merges it into a backup. Returns its path. */
    async merge(folder: string) {
      await output(image.launch(['rclone', 'copy', `:s3:my-bucket/${folder}`, `${home}/archive`], variables))
      await image.ok(`snapshot merge ${home}/archive ${home}/backup.snap --key-file ${keyFile}`)
      return `${home}/backup.snap`
    },
  }
}
