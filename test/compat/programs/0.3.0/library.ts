/** Uses the additions of 0.3.0 that store nothing: `library.js run DIRECTORY`. */
import { adapters } from './library/adapters.ts'
import { configFiles } from './library/config-files.ts'
import { thread } from './library/thread.ts'
import { tracedCall } from './library/traced-call.ts'
import { virtualCluster } from './library/virtual-cluster.ts'

process.chdir(process.argv[3] ?? '')
for (const use of [thread, configFiles, adapters, virtualCluster, tracedCall]) await use()
